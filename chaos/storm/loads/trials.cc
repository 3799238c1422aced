#include "chaos/storm/loads/trials.h"

#include <algorithm>
#include <limits>
#include <set>

#include <fmt/format.h>

#include "base/assert.h"
#include "causal/version.h"
#include "wire/keys.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint64_t first_trial_sink = 720'000;  // one per client, above those in lives.cc
constexpr Duration trial_patience = seconds(5);

// An election takes a few syncs, and candidates that split the votes try again.
constexpr int syncs_until_a_leader = 20;
constexpr Duration leader_stays = seconds(10);

constexpr int writes_after_unknown = 400;
constexpr int tries_to_be_unknown = 10;
constexpr std::size_t writes_at_once = 8;
// One outcome takes about 13 bytes. A few dozen may be kept for a client that might still ask.
constexpr std::size_t dedup_row_bytes_max = 2048;

constexpr std::size_t far_keys_max = 4;
constexpr Duration short_ttl = milliseconds(500);
constexpr Duration expiry_time = seconds(2);

caller::Operation operation_on(const std::string& keyspace, Verb verb, const std::string& key) {
  caller::Operation made;
  made.keyspace = keyspace;
  made.verb = verb;
  made.key = Bytes(key);
  if (verb == Verb::put) made.value = Bytes("v");
  made.deadline = trial_patience;
  return made;
}

}  // namespace

sim::SimClient& Trials::client_of(NodeId node) {
  const SinkId sink(first_trial_sink + clients_.size());
  clients_.push_back(std::make_unique<sim::SimClient>(
      cluster_.world(), cluster_.nodes(), sim::SimClient::Options{.sink = sink, .pinned = node, .caller = {}}));
  return *clients_.back();
}

std::optional<Response> Trials::ask(NodeId node, caller::Operation operation) {
  const auto answer = std::make_shared<std::optional<Response>>();
  client_of(node).submit(std::move(operation),
                         [answer](const caller::Completion& completion) { *answer = completion.response; });
  cluster_.wait([&] { return answer->has_value(); }, 2 * trial_patience);
  return *answer;
}

Term Trials::term_of(const std::string& keyspace) {
  Term term;
  const PartitionId partition = cluster_.keyspace(keyspace)->partitions.front().id;
  for (const NodeId id : cluster_.ids()) {
    for (const ReplicaStatus& replica : cluster_.status(id).replicas) {
      if (replica.partition == partition) term = std::max(term, replica.term);
    }
  }
  return term;
}

bool Trials::leads(NodeId node, const std::string& keyspace) {
  const PartitionId partition = cluster_.keyspace(keyspace)->partitions.front().id;
  const auto replicas = cluster_.status(node).replicas;
  return std::any_of(replicas.begin(), replicas.end(),
                     [&](const auto& it) { return it.partition == partition && it.role == ReplicaRole::leader; });
}

void Trials::slow_syncs(const std::string& keyspace, std::vector<std::string>& failures) {
  const Duration sync = seconds(1 + cluster_.world().random().below(2));
  const auto leader = cluster_.leader_of(keyspace);
  if (!leader) return;  // another judge reports that
  const Term before = term_of(keyspace);
  for (const NodeId id : cluster_.ids()) cluster_.node(id).disk().stall(sync);
  cluster_.node(*leader).crash(sim::SimDisk::Crash::kill);
  on_down_(*leader);
  cluster_.world().run_for(seconds(1));  // until the others notice
  MUST(cluster_.restart(*leader));
  // For a while the other nodes may still follow the old leader.
  const auto is_led = [&] {
    const auto now = cluster_.leader_of(keyspace);
    return now && leads(*now, keyspace) && term_of(keyspace) > before;
  };
  // A rival whose votes arrived late may replace the first leader, and the leadership may be
  // transferred once to the preferred leader.
  bool stays = false;
  const Time until = cluster_.world().now() + syncs_until_a_leader * sync;
  while (!stays && cluster_.wait(is_led, std::max(Duration::zero(), until - cluster_.world().now()))) {
    const Term elected = term_of(keyspace);
    stays = !cluster_.wait([&] { return term_of(keyspace) > next(elected); }, leader_stays);
    if (cluster_.world().now() > until) break;
  }
  if (!stays) {
    failures.push_back(
        fmt::format("{}: no leader lasted {:.0f} s during a wait of {:.0f} s, while each disk sync took {:.0f} s (Raft "
                    "terms {} to {})",
                    keyspace, to_seconds(leader_stays), to_seconds(syncs_until_a_leader * sync), to_seconds(sync),
                    before.value(), term_of(keyspace).value()));
  }
  for (const NodeId id : cluster_.ids()) cluster_.node(id).disk().stall(Duration(0));
}

std::map<ClientId, std::size_t> Trials::dedup_row_sizes(PartitionId partition) {
  constexpr std::size_t all = std::numeric_limits<std::size_t>::max();
  std::map<ClientId, std::size_t> sizes;
  for (auto& [id, node] : cluster_.nodes()) {
    for (const env::KeyValue& row :
         MUST(node->disk().scan(env::Table::state_cp, wire::partition_range(partition), all, all))) {
      if (const auto client = wire::parse_cp_dedup_key(row.key))
        sizes[*client] = std::max(sizes[*client], row.value.size());
    }
  }
  return sizes;
}

void Trials::forgotten_outcome(const std::string& keyspace, std::vector<std::string>& failures) {
  const auto leader = cluster_.leader_of(keyspace);
  if (!leader) return;  // another judge reports that
  const PartitionId partition = topology::place(*cluster_.keyspace(keyspace), "{restless}1").id;
  // The rows of other clients may be larger, because they keep what transactions have read.
  const auto others = dedup_row_sizes(partition);
  sim::SimClient& client = client_of(*leader);
  const auto open = std::make_shared<std::size_t>(0);
  int sent = 0;
  const auto put = [&](Duration deadline) {
    // Only the part in braces decides the partition, so all keys are in one.
    caller::Operation made = operation_on(keyspace, Verb::put, "{restless}" + std::to_string(++sent));
    made.deadline = deadline;
    ++*open;
    auto outcome = std::make_shared<Outcome>(Outcome::not_done);
    client.submit(std::move(made), [open, outcome](const caller::Completion& completion) {
      --*open;
      *outcome = completion.response.outcome;
    });
    return outcome;
  };
  const auto are_answered = [&] { return *open == 0; };
  put(trial_patience);  // opens the client's dedup window
  cluster_.wait(are_answered, 2 * trial_patience);
  bool is_unknown = false;
  for (int tries = 0; tries < tries_to_be_unknown && !is_unknown; ++tries) {
    cluster_.node(*leader).pause(milliseconds(30));
    const auto outcome = put(milliseconds(10));
    cluster_.wait(are_answered, 2 * trial_patience);
    is_unknown = *outcome == Outcome::unknown;
  }
  if (!is_unknown) failures.push_back(keyspace + ": the test could not provoke a write with an UNKNOWN outcome");
  while (sent < writes_after_unknown) {
    while (*open < writes_at_once) put(trial_patience);
    if (!cluster_.wait([&] { return *open < writes_at_once / 2; }, 2 * trial_patience)) break;
  }
  cluster_.wait(are_answered, 2 * trial_patience);
  std::size_t bytes = 0;
  for (const auto& [id, size] : dedup_row_sizes(partition)) {
    if (!others.contains(id)) bytes = std::max(bytes, size);
  }
  if (bytes == 0) failures.push_back(keyspace + ": the test did not find the deduplication record of its client");
  if (bytes <= dedup_row_bytes_max) return;
  failures.push_back(
      fmt::format("{}: after one UNKNOWN write and {} others, the deduplication record of one client has {} bytes; "
                  "expected less than {}",
                  keyspace, sent, bytes, dedup_row_bytes_max));
}

void Trials::short_lived_writes(const std::string& keyspace, std::vector<std::string>& failures) {
  const WallTime now(sim::wall_begin +
                     std::chrono::duration_cast<milliseconds>(cluster_.world().now().time_since_epoch()));
  std::set<std::string> far;
  for (const NodeId id : cluster_.ids()) {
    for (const InspectedKey& key : cluster_.inspect(id, keyspace).value_or(std::vector<InspectedKey>())) {
      const bool is_far = causal::Hlc(key.version.hlc).wall() > now + std::chrono::hours(1);
      if (is_far && far.size() < far_keys_max) far.insert(key.key);
    }
  }
  if (!far.empty()) MARK(&cluster_.world().recorder(), "sim.brief_write_over_a_far_version");
  for (const std::string& key : far) {
    // Tries each owner, like a client. Only owners whose own stamps are far ahead may refuse, so at
    // least one must accept.
    std::optional<Response> written;
    NodeId owner;
    for (const NodeId node : cluster_.owners(keyspace, key)) {
      caller::Operation write = operation_on(keyspace, Verb::put, key);
      write.operands.ensure().ttl = short_ttl;
      owner = node;
      written = ask(owner, std::move(write));
      if (!written || written->code != Code::clock_skewed) break;
    }
    if (!written || written->outcome != Outcome::done) {
      failures.push_back(fmt::format("{}: {} has a timestamp in the far future and cannot be overwritten: {}", keyspace,
                                     key, written ? written->why : "no answer"));
      continue;
    }
    cluster_.world().run_for(expiry_time);
    const auto read = ask(owner, operation_on(keyspace, Verb::get, key));
    if (read && read->outcome == Outcome::done && !read->found) continue;
    failures.push_back(fmt::format(
        "{}: {} has a timestamp in the far future, was overwritten with a TTL of {:.1f} s, and is {} {:.0f} s later",
        keyspace, key, to_seconds(short_ttl), read && read->found ? "still there" : "not readable",
        to_seconds(expiry_time)));
  }
}

}  // namespace rift::chaos::storm
