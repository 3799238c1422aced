#include "bench/bench_cluster.h"

#include <algorithm>
#include <thread>

#include <grpcpp/grpcpp.h>

#include "admin/members.h"
#include "base/steady.h"
#include "client/admin.h"
#include "client/client.h"
#include "etcd/rpc.grpc.pb.h"
#include "topology/owners.h"
#include "topology/regions.h"

namespace rift::bench {
namespace {

constexpr Duration settle_limit = std::chrono::seconds(15);

bool is_of(const topology::Keyspace& keyspace, PartitionId id) {
  return std::any_of(keyspace.partitions.begin(), keyspace.partitions.end(), [&](const auto& p) { return p.id == id; });
}

// Unary calls are not repeated, so a node with an older map would refuse them.
Result<void> await_map_everywhere(const topology::Catalog& catalog) {
  const Time give_up = steady_now() + settle_limit;
  for (const auto& [node, member] : catalog.members) {
    AdminClient admin(member.client_address);
    while (TRY(admin.status()).status.epoch < catalog.epoch) {
      if (steady_now() > give_up) return fail(Code::not_ready, to_string(node) + " does not know the keyspace yet");
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  }
  return {};
}

// The node in the clients' region that takes unary calls, a replica if possible. Empty if the calls
// belong to the leader, or the cluster has no regions.
std::string address_in_region(const BenchOptions& options, const topology::Catalog& catalog,
                              const topology::Partition& partition) {
  const bool needs_leader = options.mode == Mode::cp && (options.verb == Verb::put || options.level == Level::all);
  if (needs_leader || !topology::has_regions(catalog)) return {};
  std::string region = options.region;
  if (region.empty()) {
    const auto first = AdminClient(options.endpoints.front()).identity();
    if (first) region = topology::region_of(catalog, first->identity.node);
  }
  for (const auto& nodes : {partition.owners, topology::active_members(catalog)}) {
    const std::vector<NodeId> own = topology::by_region(catalog, nodes)[region];
    if (!own.empty() && !region.empty()) return catalog.member(own.front())->client_address;
  }
  return {};
}

}  // namespace

Result<void> prepare_keyspace(const BenchOptions& options) {
  AdminClient admin(options.endpoints.front(), settle_limit);
  const topology::KeyspaceSpec spec{.name = options.keyspace, .mode = options.mode};
  auto catalog = admin.create_keyspace(spec);
  const bool is_new = catalog.has_value();
  if (!catalog && catalog.error().code == Code::already_exists) catalog = admin.catalog();
  if (!catalog) return Failed(catalog.error());
  const topology::Keyspace* keyspace = catalog->find(options.keyspace);
  if (keyspace != nullptr && keyspace->mode != options.mode) {
    return fail(Code::invalid,
                "keyspace " + options.keyspace + " already exists with mode " + std::string(to_string(keyspace->mode)));
  }
  TRY(await_map_everywhere(*catalog));
  const auto client =
      TRY(Client::connect({.endpoints = options.endpoints, .deadline = settle_limit, .region = options.region}));
  const Answer first = client->put(options.keyspace, "bench/start", "x");
  if (!first.is_done()) return fail(first.code, "the keyspace does not accept writes: " + first.why);
  // Leadership would move to the first owner by itself, in the middle of the run. It still does if
  // this transfer fails.
  if (is_new && keyspace != nullptr && options.mode == Mode::cp)
    (void)admin::Members(options.endpoints).transfer(options.keyspace, keyspace->partitions.front().owners.front());
  return {};
}

Result<ClusterState> read_rift_state(const BenchOptions& options) {
  ClusterState state;
  const auto catalog = TRY(AdminClient(options.endpoints.front()).catalog());
  const topology::Keyspace* keyspace = catalog.find(options.keyspace);
  if (keyspace == nullptr) return fail(Code::unknown_keyspace, "there is no keyspace '" + options.keyspace + "'");
  const topology::Partition& first = keyspace->partitions.front();
  std::map<PartitionId, std::uint64_t> terms;
  for (const auto& [node, member] : catalog.members) {
    const auto reply = TRY(AdminClient(member.client_address).status());
    for (const auto& [name, count] : reply.status.counters.by_name()) state.counters[name] += count;
    for (const ReplicaStatus& replica : reply.status.replicas) {
      if (!is_of(*keyspace, replica.partition)) continue;
      terms[replica.partition] = std::max(terms[replica.partition], replica.term.value());
      if (replica.partition == first.id && replica.role == ReplicaRole::leader) state.leader = member.client_address;
    }
  }
  for (const auto& [partition, term] : terms) state.term += term;
  if (const std::string own = address_in_region(options, catalog, first); !own.empty()) state.leader = own;
  if (state.leader.empty() && !first.owners.empty()) {
    const topology::Member* owner = catalog.member(first.owners.front());
    if (owner != nullptr) state.leader = owner->client_address;
  }
  if (state.leader.empty()) return fail(Code::no_leader, "no leader for " + options.keyspace);
  return state;
}

Result<ClusterState> read_etcd_state(const BenchOptions& options) {
  ClusterState state;
  for (const std::string& endpoint : options.endpoints) {
    const auto stub =
        etcdserverpb::Maintenance::NewStub(grpc::CreateChannel(endpoint, grpc::InsecureChannelCredentials()));
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(5));
    etcdserverpb::StatusResponse answer;
    const grpc::Status status = stub->Status(&context, etcdserverpb::StatusRequest(), &answer);
    if (!status.ok()) return fail(Code::unreachable, "etcd at " + endpoint + ": " + status.error_message());
    state.term = std::max(state.term, answer.raft_term());
    if (answer.leader() != 0 && answer.leader() == answer.header().member_id()) state.leader = endpoint;
  }
  if (state.leader.empty()) return fail(Code::no_leader, "none of the etcd endpoints is the leader");
  return state;
}

}  // namespace rift::bench
