#include "node/admin/joiner.h"

#include <utility>

#include <fmt/format.h>

#include "topology/verify.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {
namespace {

constexpr Duration claim_patience = std::chrono::seconds(10);  // members dial much more often

}  // namespace

Joiner::Joiner(const Context& context, const Parts& parts, NodeIdentity identity)
    : env_(context.env),
      loop_(context.loop),
      map_(context.map),
      roster_(parts.roster),
      replicas_(parts.replicas),
      identity_(std::move(identity)) {}

void Joiner::found(topology::Catalog first, Admin::Done<void> done) {
  if (auto checked = check_founding(first); !checked) return done(std::move(checked));
  // Compare inside the job: a second call may come before the first one is stored or durable.
  loop_.run([this, first = std::move(first), done = std::move(done)](Turn& turn) {
    if (auto written = write_founding(first, turn); !written) return done(std::move(written));
    apply_when_durable(first, done);
  });
}

Result<void> Joiner::check_founding(const topology::Catalog& first) const {
  const topology::Member* self = first.member(identity_.node);
  if (self == nullptr) return fail(Code::invalid, to_string(identity_.node) + " is not one of the initial members");
  if (self->disk != identity_.disk)
    return fail(Code::invalid, "the bootstrap record lists this node with a different data directory");
  if (first.find(topology::system_keyspace_name) == nullptr)
    return fail(Code::invalid, "the bootstrap record lacks the keyspace _system");
  if (const auto sound = topology::verify(first); !sound)
    return fail(Code::invalid, "the bootstrap record is invalid: " + sound.error().detail);
  return {};
}

// Writes the identity, the founding record and the bootstrap records of `_system` in one batch: a
// crash leaves all of them or none. An invalid founding record leaves none either.
Result<void> Joiner::write_founding(const topology::Catalog& first, Turn& turn) {
  const Bytes record = wire::encode(first);
  const auto stored = TRY(turn.get(env::Table::meta, wire::node_meta_key("founding")));
  if (stored && *stored == record) return {};  // the call was repeated
  if (stored || !identity_.cluster.is_zero()) return Failed(already_a_member());
  const topology::Keyspace& system = *first.find(topology::system_keyspace_name);
  if (system.partitions.size() != 1) return fail(Code::invalid, "the keyspace _system must have exactly one partition");
  TRY(bootstrap(replicas_.seed(system, system.partitions.front()), &first, turn));
  enter_cluster(first.cluster, turn);
  turn.put(env::Table::meta, wire::node_meta_key("founding"), record);
  LOG_INFO(env_.log, "node.founded", "cluster={} members={}", to_string(first.cluster), first.members.size());
  return {};
}

// Stores the identity and the map in one batch, durable before the answer. From then on this node
// refuses every other cluster. It takes newer maps only from its own replica of `_system` or from
// peers that have applied them, never from the caller. A newer map given here only adds nodes to
// listen to (Roster::listen_to_members_of()).
void Joiner::join(topology::Catalog catalog, Admin::Done<void> done) {
  if (auto checked = check_joining(catalog); !checked) return done(std::move(checked));
  // Compare inside the job: a second call may come before the first one is stored or durable.
  loop_.run([this, catalog = std::move(catalog), done = std::move(done)](Turn& turn) {
    const bool is_member = !identity_.cluster.is_zero();
    if (is_member && identity_.cluster != catalog.cluster) return done(Failed(already_a_member()));
    if (map_.catalog() && catalog.epoch > map_.catalog()->epoch) return roster_.listen_to_members_of(catalog, done);
    if (is_member) return loop_.when_durable([done] { done({}); });  // the call was repeated
    write_joining(catalog, turn);
    apply_when_durable(catalog, done);
  });
}

Result<void> Joiner::check_joining(const topology::Catalog& catalog) const {
  if (const auto sound = topology::verify(catalog); catalog.cluster.is_zero() || !sound)
    return fail(Code::invalid, "the cluster map does not belong to a bootstrapped cluster" +
                                   (sound ? std::string() : ": " + sound.error().detail));
  const topology::Member* self = catalog.member(identity_.node);
  if (self == nullptr) return fail(Code::invalid, "the cluster map does not list " + to_string(identity_.node));
  if (self->disk != identity_.disk)
    return fail(Code::invalid, fmt::format("{0} is already a member, with a different data directory; if that "
                                           "data is lost, run `rift members replace {0}`",
                                           to_string(identity_.node)));
  return {};
}

void Joiner::write_joining(const topology::Catalog& catalog, Turn& turn) {
  enter_cluster(catalog.cluster, turn);
  const wire::MapPush map{.revision = 0, .catalog = wire::encode(catalog)};  // 0: not known yet
  MapFollower::store_pulled(wire::encode_message(map), turn);
  LOG_INFO(env_.log, "node.joined", "cluster={} members={}", to_string(catalog.cluster), catalog.members.size());
}

void Joiner::enter_cluster(const ClusterId& cluster, Turn& turn) {
  identity_.cluster = cluster;
  env::WriteBatch identity;
  put_identity(identity_, identity);
  turn.put(env::Table::meta, identity.at(0).key, identity.value_at(0));
}

void Joiner::apply_when_durable(const topology::Catalog& catalog, const Admin::Done<void>& done) {
  loop_.when_durable([this, catalog, done] {
    map_.offer(catalog);
    done({});
  });
}

Error Joiner::already_a_member() const {
  return {Code::already_exists, "this node belongs to cluster " + to_string(identity_.cluster) + " already"};
}

void Joiner::note_hello(const wire::Hello& hello) {
  if (!identity_.cluster.is_zero() || hello.cluster.is_zero()) return;
  claim_ = Claim{.cluster = hello.cluster, .by = hello.node, .at = loop_.now().steady};
}

std::optional<std::string> Joiner::why_claimed() const {
  if (!claim_ || loop_.now().steady - claim_->at > claim_patience) return std::nullopt;
  return fmt::format(
      "not bootstrapped, but {0} of cluster {1} expects this node to be member {2}. If its old data is lost, run `rift "
      "members replace {2}`; if it was being added, repeat `rift members add`",
      to_string(claim_->by), to_string(claim_->cluster), to_string(identity_.node));
}

void Joiner::check_invariants() const {
  if (map_.catalog()) ASSERT(map_.catalog()->cluster == identity_.cluster);
}

}  // namespace rift::node
