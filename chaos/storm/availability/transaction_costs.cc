#include "chaos/storm/availability/transaction_costs.h"

#include <fmt/format.h>

#include "chaos/storm/availability/scars.h"
#include "chaos/storm/availability/sim_calls.h"

namespace rift::chaos::storm {
namespace {

using namespace std::chrono_literals;

// The limits of the manual, which must not follow the product's constants.
constexpr std::size_t one_record_bytes_max = 512;
constexpr std::size_t all_records_bytes_max = std::size_t{1024} * 1024;

constexpr std::uint32_t wide_partitions = 10;
constexpr std::size_t narrow_partitions = 4;
constexpr int transactions_at_once = 200;
constexpr int rounds_to_fill = 20;

class CostCheck {
 public:
  CostCheck(sim::Cluster& cluster, Audit& audit, NodeId through, topology::Keyspace wide)
      : cluster_(cluster), audit_(audit), through_(through), wide_(std::move(wide)) {}

  Result<void> check_one_record() {
    TRY(commit(Verb::put, 0));
    return demand_at_most(one_record_bytes_max, "after one transaction on all partitions");
  }

  Result<void> check_deletes() {
    for (int i = 1; i <= 8; ++i) TRY(commit(Verb::put, i));
    const std::size_t before = largest_records();
    for (int i = 1; i <= 8; ++i) TRY(commit(Verb::del, i));
    return demand_at_most(before + one_record_bytes_max, "after deletes");
  }

  // A backup's pause makes the transaction wait, as a lock does.
  Result<void> check_patience() {
    const DumpRequest pause{
        .keyspace = wide_.name, .partition = {}, .action = DumpAction::pause, .holder = 1, .pause = 3s};
    TRY(SimCalls(cluster_).call<DumpPage>(sim::SimNetwork::address_of(through_),
                                          [&](Admin& admin, auto done) { admin.dump(pause, std::move(done)); }));
    const std::uint32_t copies = audit_.complete(through_, transaction(Verb::put, 0, wide_partitions)).attempts;
    if (copies == 1) return {};
    return fail(Code::invalid, fmt::format("a client sent {} copies of a transaction that only had to wait", copies));
  }

  Result<void> check_limit() {
    for (int round = 0; round < rounds_to_fill; ++round) {
      int open = transactions_at_once;
      for (int i = 0; i < transactions_at_once; ++i)
        audit_.send(through_, transaction(Verb::put, i, narrow_partitions), [&](const Response&) { --open; });
      ASSERT(cluster_.wait([&] { return open == 0; }, 2 * limits::request_budget_default));
    }
    if (largest_records() < all_records_bytes_max - one_record_bytes_max)
      return fail(Code::invalid, "the commit records have not reached their limit");
    return demand_at_most(all_records_bytes_max, "after many transactions");
  }

  Result<void> check_full_disks() {
    for (const auto& [id, node] : cluster_.nodes()) node->disk().press(env::Pressure::disk_full);
    cluster_.world().run_for(3s);
    auto checked = demand_at_most(0, "on full disks");
    for (const auto& [id, node] : cluster_.nodes()) node->disk().press(env::Pressure::none);
    return checked;
  }

 private:
  // A record names the first key of each writer, so long keys make large records.
  caller::Operation transaction(Verb verb, int number, std::size_t partitions) {
    caller::Operation operation{.keyspace = wide_.name, .verb = Verb::txn};
    for (const topology::Partition& partition : std::span(wide_.partitions).first(partitions)) {
      const Bytes& key = audit_.key_in(wide_, partition.id, fmt::format("{:064}", number));
      operation.operands.ensure().then_steps.push_back({.verb = verb, .key = key});
    }
    operation.key = operation.operands->then_steps.front().key;
    return operation;
  }

  Result<void> commit(Verb verb, int number) {
    const Response response = audit_.ask(through_, transaction(verb, number, wide_partitions));
    if (response.outcome == Outcome::done) return {};
    return fail(response.code, "a transaction on a healthy cluster failed: " + response.why);
  }

  // Followers apply a commit a little later than their leader.
  std::size_t largest_records() {
    cluster_.world().run_for(500ms);
    std::size_t largest = 0;
    for (const topology::Partition& partition : wide_.partitions) {
      for (const NodeId owner : partition.owners)
        largest = std::max(largest, commit_record_bytes(cluster_.node(owner).disk(), partition.id));
    }
    return largest;
  }

  Result<void> demand_at_most(std::size_t limit, const std::string& when) {
    const std::size_t bytes = largest_records();
    if (bytes <= limit) return {};
    return fail(Code::invalid,
                fmt::format("{}, a replica has {} bytes of commit records; the limit is {}", when, bytes, limit));
  }

  sim::Cluster& cluster_;
  Audit& audit_;
  NodeId through_;
  topology::Keyspace wide_;
};

}  // namespace

Result<void> check_transaction_costs(sim::Cluster& cluster, Audit& audit, NodeId through, bool fills_records) {
  const topology::KeyspaceSpec spec{.name = "wide", .mode = Mode::cp, .copies = 3, .partitions = wide_partitions};
  const topology::Catalog map =
      TRY(SimCalls(cluster).call<topology::Catalog>(sim::SimNetwork::address_of(through), [&](Admin& admin, auto done) {
        admin.create_keyspace(spec, std::move(done));
      }));
  cluster.world().run_for(2s);
  CostCheck check(cluster, audit, through, *map.find(spec.name));
  TRY(check.check_one_record());
  TRY(check.check_deletes());
  TRY(check.check_patience());
  if (fills_records) TRY(check.check_limit());
  return check.check_full_disks();
}

}  // namespace rift::chaos::storm
