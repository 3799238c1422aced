#include "chaos/storm/availability/audit.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "topology/owners.h"

namespace rift::chaos::storm {
namespace {

using model::Access;
using model::Duty;

constexpr Duration load_period = std::chrono::milliseconds(60);
// A forbidden request gets one attempt of this length. Its node must answer before the end.
constexpr Duration refusal_deadline = std::chrono::seconds(2);
constexpr Duration unlock_time = std::chrono::seconds(1);
constexpr std::size_t sample_size = 6;
constexpr std::uint64_t first_audit_sink = 650'000;  // no other client uses these

struct RequestKind {
  Verb verb;
  Access access;
  bool is_on_each_partition = false;
};
// Health is compared with the first two, so these go to each partition.
constexpr RequestKind ap_kinds[] = {{Verb::get, Access::read, true},
                                    {Verb::del, Access::erase, true},
                                    {Verb::put, Access::put},
                                    {Verb::multi_get, Access::read}};
constexpr RequestKind cp_kinds[] = {
    {Verb::get, Access::read, true}, {Verb::del, Access::erase, true}, {Verb::put, Access::put},
    {Verb::multi_get, Access::read}, {Verb::scan, Access::read},       {Verb::cas, Access::put},
    {Verb::increment, Access::put},  {Verb::txn, Access::erase},       {Verb::txn, Access::put}};

std::vector<Level> levels_of(Mode mode) {
  if (mode == Mode::cp) return {Level::one, Level::majority, Level::all};
  return {Level::any, Level::one, Level::local_majority, Level::majority, Level::each_majority, Level::all};
}

// A transaction that only reads still writes to the log, as a delete does.
caller::Operation operation_of(const RequestKind& kind, const std::vector<Bytes>& keys) {
  caller::Operation operation{.verb = kind.verb, .key = keys.front()};
  if (kind.verb == Verb::put || kind.verb == Verb::cas) operation.value = Bytes("1");
  if (kind.verb == Verb::cas) operation.condition.kind = Condition::Kind::absent;
  if (kind.verb == Verb::increment) operation.operands.ensure().delta = 1;
  if (kind.verb == Verb::scan) operation.operands.ensure().range_end = Bytes(keys.front().to_string() + '\0');
  if (kind.verb != Verb::txn && kind.verb != Verb::multi_get) return operation;
  for (const Bytes& key : keys)
    operation.operands.ensure().then_steps.push_back(
        {.verb = kind.access == Access::put ? Verb::put : Verb::get, .key = key});
  return operation;
}

bool is_served(const Response& response, Level level) {
  if (response.code == Code::condition_failed) return true;
  return response.outcome == Outcome::done && !response.receipt.degraded &&
         (level != Level::all || response.receipt.reached == Level::all);
}

}  // namespace

sim::SimClient& Audit::client_of(NodeId id, Duty duty) {
  const bool retries = duty != Duty::must_not;
  auto& client = clients_[{id, duty}];
  if (client == nullptr) {
    const sim::SimClient::Options options{.sink = SinkId(first_audit_sink + clients_.size()),
                                          .pinned = id,
                                          .caller = {.deduplicate = retries, .retry = retries}};
    client = std::make_unique<sim::SimClient>(run_.world, cluster_.nodes(), options);
  }
  return *client;
}

void Audit::node_down(NodeId id) {
  for (const auto& [pin, client] : clients_) client->node_down(id);
}

void Audit::send(NodeId through, caller::Operation operation, const std::function<void(const Response&)>& done) {
  ++run_.result.operations;
  client_of(through, Duty::may).submit(std::move(operation), [done](const caller::Completion& end) {
    done(end.response);
  });
}

caller::Completion Audit::complete(NodeId through, caller::Operation operation) {
  std::optional<caller::Completion> answer;
  ++run_.result.operations;
  client_of(through, Duty::may).submit(std::move(operation), [&](caller::Completion end) { answer = std::move(end); });
  ASSERT(cluster_.wait([&] { return answer.has_value(); }, 2 * limits::request_budget_default));
  return std::move(*answer);
}

const Bytes& Audit::key_in(const topology::Keyspace& keyspace, PartitionId partition, const std::string& stem) {
  Bytes& key = keys_[{partition, stem}];
  for (int i = 0; key.empty() || topology::place(keyspace, key).id != partition; ++i)
    key = Bytes(fmt::format("{}/{}", stem, i));
  return key;
}

void Audit::start_load() {
  is_loading_ = true;
  load_again();
}

// Its transactions only read, so none may leave a lock when a fault strikes.
void Audit::load_again() {
  if (!is_loading_) return;
  run_.world.after(load_period, [this] { load_again(); });
  Rng& random = run_.world.random();
  const topology::Catalog map = situation_.map();
  const std::vector<NodeId> members = topology::active_members(map);
  const NodeId id = members[random.below(members.size())];
  const auto& [name, keyspace] =
      *std::next(map.keyspaces.begin(), 1 + static_cast<std::ptrdiff_t>(random.below(map.keyspaces.size() - 1)));
  if (!cluster_.node(id).is_up()) return;
  const bool spans = keyspace.mode == Mode::cp && keyspace.partitions.size() > 1 && random.chance(0.7);
  const RequestKind kind = spans ? RequestKind{Verb::txn, Access::erase} : ap_kinds[random.below(3)];
  std::vector<Bytes> keys;
  for (const topology::Partition& partition : keyspace.partitions)
    keys.push_back(key_in(keyspace, partition.id, spans ? "shared" : "load"));
  std::swap(keys.front(), keys[random.below(keys.size())]);
  caller::Operation operation = operation_of(kind, keys);
  operation.keyspace = name;
  if (spans) operation.retry = caller::RetryPolicy{.attempts_max = 1};
  send(id, std::move(operation), [this, id, name = name, kind, sent = run_.world.now()](const Response& response) {
    if (sent < watched_since_) return;
    if (response.outcome == Outcome::done || kind.verb == Verb::txn || response.code == Code::disk_full) return;
    if (kind.access == Access::put && !situation_.faults(situation_.map()).full.empty()) return;
    load_failures_.try_emplace(
        {id, name}, fmt::format("a {} got {}: {}", name_of(kind.verb), to_string(response.code), response.why));
  });
}

void Audit::watch_load() {
  watched_since_ = run_.world.now();
  load_failures_.clear();
  excused_.clear();
}

void Audit::check_service_kept(const Service& before, const Service& after) {
  if (excused_.contains(NodeId())) return;
  for (const auto& [id, name] : before) {
    if (excused_.contains(id) || !maps_.contains(id) || !topology::is_active(maps_.at(id), id)) continue;
    const auto failed = load_failures_.find({id, name});
    if (failed != load_failures_.end() || !after.contains({id, name}))
      fail(fmt::format("{} served {} at its default levels before, but {}", to_string(id), name,
                       failed != load_failures_.end() ? failed->second : "no longer does"));
  }
}

// Two of the sample are the members that the faults hit hardest.
void Audit::choose_sample() {
  if (run_.options.nodes == 0) return;
  const model::Faults faults = situation_.faults(situation_.map());
  std::map<NodeId, std::size_t> hits;
  for (const auto& [from, to] : faults.cuts) ++hits[from], ++hits[to];
  for (const auto* nodes : {&faults.hanging, &faults.full}) {
    for (const NodeId id : *nodes) hits[id] += limits::members_max;
  }
  std::vector<NodeId> others = situation_.running_members();
  for (std::size_t i = 0; i < sample_size && !others.empty(); ++i) {
    const NodeId hardest = std::ranges::max(others, {}, [&](NodeId id) { return hits[id]; });
    std::erase(others, i < 2 ? hardest : NodeId(others[run_.world.random().below(others.size())]));
  }
  unsampled_ = {others.begin(), others.end()};
}

Audit::Service Audit::run(const std::string& when, const health::Survey& survey) {
  when_ = when;
  run_.world.tell("outages: audit " + when);
  probes_.clear();
  maps_ = situation_.own_maps();
  for (const auto& [id, map] : maps_) {
    const auto shared = std::make_shared<const topology::Catalog>(map);
    for (const Duty duty : {Duty::must_not, Duty::may, Duty::must}) client_of(id, duty).observe(shared);
    const model::Faults faults = situation_.faults_and_distrust(map, maps_);
    for (const auto& [name, keyspace] : map.keyspaces) {
      if (keyspace.id != topology::system_keyspace) add_probes(id, keyspace, faults);
    }
  }
  for (Probe& probe : probes_) send_probe(probe);
  ASSERT(cluster_.wait([this] { return open_ == 0; }, 2 * limits::request_budget_default));
  check_status(survey);
  Service service = check_readiness();
  check_locks(survey);
  return service;
}

void Audit::add_probes(NodeId id, const topology::Keyspace& keyspace, const model::Faults& faults) {
  const auto add = [&](const RequestKind& kind, Level level, const std::vector<PartitionId>& partitions,
                       Duration staleness) {
    const std::string stem =
        fmt::format("{}/{}{}/{}", to_string(id), name_of(kind.verb), static_cast<int>(kind.access), to_string(level));
    std::vector<Bytes> keys;
    keys.reserve(partitions.size());
    for (const PartitionId partition : partitions) keys.push_back(key_in(keyspace, partition, stem));
    Probe probe{.ask = {id, level, kind.access}, .operation = operation_of(kind, keys), .partitions = partitions};
    probe.operation.keyspace = keyspace.name;
    probe.operation.level = staleness == Duration::zero() ? level : Level::unspecified;
    probe.operation.max_staleness = staleness;
    if (kind.verb == Verb::scan) probe.operation.partition = partitions.front();
    add_probe(maps_.at(id), faults, std::move(probe));
  };
  if (unsampled_.contains(id)) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (!holds(partition.owners, id)) continue;
      for (const RequestKind& kind : std::span(ap_kinds).first(2)) {
        add(kind, Level::majority, {partition.id}, {});
        if (keyspace.read == Level::local_majority) add(kind, Level::local_majority, {partition.id}, {});
      }
    }
    return;
  }
  std::vector<PartitionId> all;
  for (const topology::Partition& partition : keyspace.partitions) all.push_back(partition.id);
  const auto any = [&] { return std::vector{all[run_.world.random().below(all.size())]}; };
  const auto kinds =
      keyspace.mode == Mode::cp ? std::span<const RequestKind>(cp_kinds) : std::span<const RequestKind>(ap_kinds);
  for (const Level level : levels_of(keyspace.mode)) {
    for (const RequestKind& kind : kinds) {
      if (level == Level::any && kind.access == Access::read) continue;
      if (!kind.is_on_each_partition) add(kind, level, kind.verb == Verb::txn ? all : any(), {});
      for (const PartitionId partition : kind.is_on_each_partition ? all : std::vector<PartitionId>())
        add(kind, level, {partition}, {});
    }
  }
  keyspace.mode == Mode::cp ? add(cp_kinds[0], Level::one, any(), std::chrono::hours(1))
                            : add({Verb::scan, Access::read}, Level::one, any(), {});
}

void Audit::add_probe(const topology::Catalog& map, const model::Faults& faults, Probe probe) {
  const topology::Keyspace& keyspace = *map.find(probe.operation.keyspace);
  probe.duty = Duty::must;
  for (const PartitionId partition : probe.partitions)
    probe.duty =
        std::min(probe.duty, duty_of(faults, situation_.replicas(keyspace, *map.partition(partition)), probe.ask));
  // The manual promises nothing of a leaving member, nor of a new disk before its clock check.
  const auto is_heard = [&](const auto& member) { return model::are_linked(faults, probe.ask.through, member.first); };
  const auto is_new = [&](const auto& member) {
    return is_heard(member) && member.second.first_partition > probe.partitions.front();
  };
  const bool awaits_clock = keyspace.mode == Mode::ap && probe.ask.access != Access::read &&
                            std::ranges::any_of(map.members, is_new) &&
                            2 * std::ranges::count_if(map.members, is_heard) <= std::ssize(map.members);
  if (awaits_clock || !topology::is_active(map, probe.ask.through)) probe.duty = std::min(probe.duty, Duty::may);
  // A former cp replica that is cut off from its group may never learn of its removal, and goes on
  // answering reads at ONE. The model cannot tell whether it has learned.
  const topology::Partition* earlier = situation_.before().partition(probe.partitions.front());
  const auto is_near = [&](NodeId node) {
    return model::are_linked(faults, probe.ask.through, node) && map.members.contains(node);
  };
  if (keyspace.mode == Mode::cp && probe.ask.level == Level::one && probe.ask.access == Access::read &&
      earlier != nullptr && std::ranges::any_of(earlier->owners, is_near))
    probe.duty = std::max(probe.duty, Duty::may);
  probes_.push_back(std::move(probe));
}

void Audit::send_probe(Probe& probe) {
  const bool is_forbidden = probe.duty == Duty::must_not;
  if (is_forbidden) probe.operation.deadline = refusal_deadline;
  ++open_;
  ++run_.result.operations;
  ++run_.result.marks[probe.duty == Duty::must ? "sim.must_be_served"
                      : is_forbidden           ? "sim.must_be_refused"
                                               : "sim.may_be_served"];
  const Time end = run_.world.now() + refusal_deadline;
  client_of(probe.ask.through, probe.duty)
      .submit(probe.operation, [this, &probe, is_forbidden, end](const caller::Completion& done) {
        --open_;
        const Response& response = done.response;
        probe.is_served = is_served(response, probe.ask.level);
        const bool is_late =
            is_forbidden && run_.world.now() >= end && situation_.faults(maps_.at(probe.ask.through)).hanging.empty();
        if (!is_late && (probe.duty == Duty::may || probe.is_served != is_forbidden)) return;
        fail(fmt::format("a {} in {} (partition {}) at {}{} through {} {}: {} {}", name_of(probe.operation.verb),
                         probe.operation.keyspace, probe.partitions.front().value(), to_string(probe.ask.level),
                         probe.operation.max_staleness > Duration::zero() ? " with max_staleness" : "",
                         to_string(probe.ask.through),
                         is_late        ? "must fail in time, but its node did not answer"
                         : is_forbidden ? "must fail, but got"
                                        : "must be served, but got",
                         to_string(response.code), response.why));
      });
}

// A writing transaction that the model leaves open may lose its home partition, and rightly keep
// its locks. The load's own intents live for less than a second.
void Audit::check_locks(const health::Survey& survey) {
  const auto may_be_stuck = [](const Probe& it) {
    return it.operation.verb == Verb::txn && it.ask.access == Access::put && it.duty == Duty::may && !it.is_served;
  };
  if (std::ranges::any_of(probes_, may_be_stuck)) return;
  run_.world.run_for(unlock_time);
  for (const health::Group& group : survey.groups) {
    const auto is_owed = [&](const Probe& it) {
      return it.operation.verb == Verb::del && it.partitions.front() == group.partition && it.duty == Duty::must;
    };
    if (group.mode == Mode::ap || std::ranges::none_of(probes_, is_owed)) continue;
    for (const auto& [id, map] : maps_) {
      for (const ReplicaStatus& replica : cluster_.status(id).replicas) {
        if (replica.partition == group.partition && replica.role == ReplicaRole::leader &&
            replica[Counter::intents_stuck] > 0)
          fail(fmt::format("{} is healthy, but a transaction has left keys locked there", group.name));
      }
    }
  }
}

}  // namespace rift::chaos::storm
