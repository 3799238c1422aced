#include "chaos/storm/loads/lease_load.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint64_t first_lease_sink = 730'000;  // one per client, above those of Trials
constexpr Duration lease_period = milliseconds(50);
constexpr std::size_t keys_at_once = 64;
// Only the part in braces decides the partition.
constexpr std::string_view lease_prefix = "{lease}";
constexpr Duration gone_within = seconds(10);

}  // namespace

void LeaseLoad::start(Time end) {
  end_ = end;
  for (const NodeId id : cluster_.ids()) {
    clients_.push_back(std::make_unique<sim::SimClient>(
        cluster_.world(), cluster_.nodes(),
        sim::SimClient::Options{.sink = SinkId(first_lease_sink + id.value()), .pinned = id, .caller = {}}));
  }
  write_again();
}

void LeaseLoad::node_down(NodeId node) {
  for (auto& client : clients_) client->node_down(node);
}

void LeaseLoad::write_again() {
  cluster_.world().after(lease_period, [this] {
    if (cluster_.world().now() >= end_) return;
    write();
    write_again();
  });
}

void LeaseLoad::write() {
  caller::Operation made;
  made.keyspace = keyspace_;
  made.verb = Verb::txn;
  made.key = Bytes(lease_prefix);
  made.deadline = seconds(1);
  for (std::size_t i = 0; i < keys_at_once; ++i) {
    Step step{.verb = Verb::put, .key = Bytes(fmt::format("{}{}", lease_prefix, ++keys_)), .value = Bytes("v")};
    step.ttl = cluster_.world().random().between(Duration(milliseconds(200)), Duration(seconds(1)));
    made.operands.ensure().then_steps.push_back(std::move(step));
  }
  ++open_;
  clients_[cluster_.world().random().below(clients_.size())]->submit(std::move(made),
                                                                     [this](const caller::Completion&) { --open_; });
}

std::size_t LeaseLoad::count_left() {
  std::size_t left = 0;
  for (const NodeId id : cluster_.ids()) {
    for (const InspectedKey& key : cluster_.inspect(id, keyspace_).value_or(std::vector<InspectedKey>()))
      left += key.key.starts_with(lease_prefix) && !key.deleted ? 1 : 0;
  }
  return left;
}

void LeaseLoad::judge(std::vector<std::string>& failures) {
  if (!cluster_.wait([this] { return count_left() == 0; }, gone_within))
    failures.push_back(fmt::format(
        "{}: {} records, counted over all replicas, still exist long after their TTL ({} keys were written)", keyspace_,
        count_left(), keys_));
}

}  // namespace rift::chaos::storm
