#include "chaos/storm/faults/keyspace_changes.h"

#include <utility>
#include <vector>

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;

constexpr const char* temporary_keyspace = "passing";

}  // namespace

void KeyspaceChanges::toggle_temporary() {
  if (is_temporary_changing_) return;
  is_temporary_changing_ = true;
  if (has_temporary_) {
    drop(temporary_keyspace, [this] {
      tools_.note("keyspace_dropped");
      has_temporary_ = false;
      is_temporary_changing_ = false;
    });
    return;
  }
  create({.name = temporary_keyspace, .mode = Mode::cp, .copies = 3, .partitions = 2}, [this] {
    tools_.note("keyspace_created");
    has_temporary_ = true;
    is_temporary_changing_ = false;
    tools_.prober.put(temporary_keyspace, NodeId(1), "passing" + std::to_string(++temporary_keyspaces_), [](bool) {});
  });
}

// Drops the keyspace and creates it again under the same name. If the cluster map's group can spare
// them, a majority of the old owners is cut off meanwhile. They hear of neither change, and their
// clients go on.
bool KeyspaceChanges::recreate() {
  const auto keyspace = cluster_.keyspace(tools_.options.reborn_keyspace);
  if (is_recreating_ || !keyspace || keyspace->partitions.empty()) return false;
  is_recreating_ = true;
  tools_.note("rebirth");
  const auto& owners = keyspace->partitions.front().owners;
  const auto copies = static_cast<std::uint32_t>(owners.size());
  const std::size_t majority = topology::majority(copies);
  if (tools_.targets.initial_nodes() > 2 * majority && tools_.random().chance(0.7))
    cut_off(std::span(owners).first(majority));
  const topology::KeyspaceSpec spec{.name = keyspace->name, .mode = keyspace->mode, .copies = copies, .partitions = 1};
  // An attempt to drop that a cut-off node still repeats may hit the new keyspace. The judge of its
  // load allows for that.
  drop(spec.name, [this, spec] {
    create(spec, [this] {
      tools_.note("reborn");
      is_recreating_ = false;
    });
  });
  return true;
}

void KeyspaceChanges::cut_off(std::span<const NodeId> members) {
  tools_.note("rebirth_behind_a_cut");
  for (const NodeId id : members) tools_.membership.mark_cut_off(id);
  std::vector<std::vector<NodeId>> groups(2);
  for (const NodeId id : cluster_.ids()) groups[tools_.membership.is_cut_off(id) ? 1 : 0].push_back(id);
  cluster_.heal();
  cluster_.split(groups);
  tools_.cuts.heal_later(milliseconds(2500), milliseconds(3500));
  tools_.after(milliseconds(3500), [this] { tools_.membership.clear_cut_off(); });
}

void KeyspaceChanges::create(const topology::KeyspaceSpec& spec, std::function<void()> then) {
  const auto verb = [spec](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.create_keyspace(spec, std::move(done));
  };
  tools_.membership.administrator().change(verb, std::move(then));
}

void KeyspaceChanges::drop(const std::string& name, std::function<void()> then) {
  const auto verb = [name](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.drop_keyspace(name, [done = std::move(done)](Result<topology::Catalog> result) {
      // An earlier attempt that seemed to fail has succeeded.
      if (!result && result.error().code == Code::unknown_keyspace) result = topology::Catalog();
      done(std::move(result));
    });
  };
  tools_.membership.administrator().change(verb, std::move(then));
}

}  // namespace rift::chaos::storm
