#include "chaos/sim/administrator.h"

namespace rift::chaos::sim {
namespace {

using topology::MemberChange;

constexpr Duration retry_delay = std::chrono::milliseconds(100);
constexpr Duration answer_timeout = std::chrono::milliseconds(3000);

}  // namespace

void Administrator::change(Verb verb, Then then) {
  ++open_;
  attempt(std::make_shared<Pending>(Pending{.verb = std::move(verb), .then = std::move(then)}));
}

void Administrator::attempt(const std::shared_ptr<Pending>& pending) {
  if (pending->is_done) return;
  const std::uint64_t number = ++pending->attempts;
  const auto retry = [this, pending, number] {
    if (pending->attempts == number) attempt(pending);
  };
  auto nodes = candidates_();
  std::erase_if(nodes, [this](NodeId id) { return !cluster_.node(id).is_up() || !cluster_.node(id).is_ready(); });
  if (nodes.empty()) return after(retry_delay, retry);
  after(answer_timeout, retry);
  SimNode& asked = cluster_.node(nodes[cluster_.world().random().below(nodes.size())]);
  asked.executor().post([this, pending, retry, &asked] {
    // The node was paused, and another one has carried out the verb since. To repeat it now could
    // undo later changes.
    if (pending->is_done) return;
    pending->verb(asked.admin(), [this, pending, retry](const Result<topology::Catalog>& result) {
      // An earlier attempt, whose answer was lost, may have succeeded.
      if (result || result.error().code == Code::already_exists) return end(pending);
      last_refusal_ = result.error().detail;
      after(retry_delay, retry);
    });
  });
}

void Administrator::end(const std::shared_ptr<Pending>& pending) {
  if (pending->is_done) return;
  pending->is_done = true;
  --open_;
  if (pending->then) pending->then();
}

void Administrator::change_members(const MemberChange& wanted, Then then) {
  change([wanted](Admin& admin, Admin::Done<topology::Catalog> done) { admin.change_members(wanted, std::move(done)); },
         std::move(then));
}

void Administrator::set_copies(const std::string& keyspace, std::uint32_t copies, Then then) {
  const topology::KeyspaceAlteration spec{.name = keyspace, .read = {}, .write = {}, .copies = copies};
  change([spec](Admin& admin, Admin::Done<topology::Catalog> done) { admin.alter_keyspace(spec, std::move(done)); },
         std::move(then));
}

void Administrator::bring_in(MemberChange::Kind kind, NodeId id, Then then) {
  SimNode& node = cluster_.node(id);
  if (!node.is_up() || !node.is_ready()) {
    ++open_;
    return after(retry_delay, [this, kind, id, then = std::move(then)] {
      --open_;
      bring_in(kind, id, then);
    });
  }
  MemberChange request{.kind = kind};
  request.member.node = id;
  request.member.client_address = SimNetwork::address_of(id);
  request.member.peer_address = SimNetwork::address_of(id);
  // Answers before it returns.
  node.admin().identity([&request](const Result<NodeIdentity>& identity) {
    request.member.disk = MUST(identity).disk;
    request.member.region = identity->region;
  });
  change_members(request, [this, id, then = std::move(then)] {
    ++open_;
    join(id, std::make_shared<Pending>(Pending{.verb = {}, .then = then}));
  });
}

void Administrator::join(NodeId id, const std::shared_ptr<Pending>& pending) {
  if (pending->is_done) return;
  const std::uint64_t number = ++pending->attempts;
  const auto retry = [this, id, pending, number] {
    if (pending->attempts == number) join(id, pending);
  };
  SimNode& node = cluster_.node(id);
  const auto map = cluster_.catalog();
  if (!node.is_up() || !node.is_ready() || !map || map->member(id) == nullptr) return after(retry_delay, retry);
  after(answer_timeout, retry);
  node.executor().post([this, &node, map = *map, pending, retry] {
    node.admin().join(map, [this, pending, retry](const Result<void>& result) {
      if (result) return end(pending);  // possibly not the latest attempt
      after(retry_delay, retry);
    });
  });
}

void Administrator::remove(NodeId id, Then then) {
  change_members({.kind = MemberChange::Kind::remove, .node = id}, std::move(then));
}

void Administrator::forget(NodeId id, Then then) {
  const auto verb = [this, id](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.change_members({.kind = MemberChange::Kind::forget, .node = id},
                         [this, id, done = std::move(done)](Result<topology::Catalog> result) {
                           // An earlier attempt, whose answer was lost, may have deleted the node.
                           auto map = cluster_.catalog();
                           if (!result && map && map->member(id) == nullptr) result = std::move(*map);
                           done(std::move(result));
                         });
  };
  change(verb, std::move(then));
}

}  // namespace rift::chaos::sim
