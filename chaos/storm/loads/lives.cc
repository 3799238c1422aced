#include "chaos/storm/loads/lives.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "chaos/run/sim_store.h"
#include "history/record.h"

namespace rift::chaos::storm {
namespace {

constexpr std::uint64_t first_life_sink = 710'000;  // one per client, above those of ObjectLoad

}  // namespace

void RecreatedKeyspaceLoad::start(Time end) {
  end_ = end;
  if (const auto keyspace = cluster_.keyspace(options_.keyspace)) mode_ = keyspace->mode;
  for (const NodeId id : cluster_.ids()) {
    auto client = std::make_unique<Client>();
    client->node = id;
    sim::SimClient::Options options{.sink = SinkId(first_life_sink + id.value()), .pinned = id, .caller = {}};
    client->client = std::make_unique<sim::SimClient>(cluster_.world(), cluster_.nodes(), options);
    clients_.push_back(std::move(client));
  }
  for (auto& client : clients_) act_again(*client);
}

void RecreatedKeyspaceLoad::node_down(NodeId node) {
  for (auto& client : clients_) client->client->node_down(node);
}

void RecreatedKeyspaceLoad::act_again(Client& client) {
  const Duration pause = cluster_.world().random().between(options_.period / 2, options_.period * 3 / 2);
  cluster_.world().after(pause, [this, &client] {
    if (cluster_.world().now() >= end_) return;
    act(client);
    act_again(client);
  });
}

void RecreatedKeyspaceLoad::act(Client& client) {
  Rng& random = cluster_.world().random();
  if (client.client->map() == nullptr || random.chance(0.2)) {
    if (auto map = cluster_.catalog())
      client.client->observe(std::make_shared<const topology::Catalog>(std::move(*map)));
  }
  random.chance(0.8) ? put(client) : read_older(client);
}

PartitionId RecreatedKeyspaceLoad::known_to(const Client& client) const {
  const auto& map = client.client->map();
  const topology::Keyspace* keyspace = map == nullptr ? nullptr : map->find(options_.keyspace);
  return keyspace == nullptr ? PartitionId() : keyspace->partitions.front().id;
}

caller::Operation RecreatedKeyspaceLoad::operation(Verb verb, const std::string& key) const {
  caller::Operation made;
  made.keyspace = options_.keyspace;
  made.verb = verb;
  made.key = Bytes(key);
  made.deadline = options_.timeout;
  return made;
}

void RecreatedKeyspaceLoad::put(Client& client) {
  const std::string key = fmt::format("{}.{}", to_string(client.node), ++client.writes);
  caller::Operation made = operation(Verb::put, key);
  made.value = Bytes(key);
  const PartitionId incarnation = known_to(client);
  ++open_;
  client.client->submit(std::move(made), [this, &client, key, incarnation](const caller::Completion& completion) {
    --open_;
    const Response& response = completion.response;
    if (response.outcome != Outcome::done || incarnation == PartitionId() || known_to(client) != incarnation) return;
    written_.push_back({.key = key, .incarnation = incarnation, .version = response.version, .through = client.node});
  });
}

// Reads a key that was written only in another incarnation than the one that the client's map
// names. It must not be found.
void RecreatedKeyspaceLoad::read_older(Client& client) {
  const PartitionId incarnation = known_to(client);
  if (written_.empty() || incarnation == PartitionId()) return;
  const Written old = written_[cluster_.world().random().below(written_.size())];
  if (old.incarnation == incarnation) return;
  ++open_;
  client.client->submit(
      operation(Verb::get, old.key), [this, &client, old, incarnation](const caller::Completion& completion) {
        --open_;
        const Response& response = completion.response;
        if (response.outcome != Outcome::done || !response.found || known_to(client) != incarnation) return;
        ghosts_.push_back(
            fmt::format("{} was written to partition {}, but {} returned it for partition {}, after the keyspace was "
                        "dropped and created again",
                        old.key, old.incarnation.value(), to_string(client.node), incarnation.value()));
      });
}

void RecreatedKeyspaceLoad::judge(std::vector<std::string>& failures) {
  if (!ghosts_.empty()) failures.push_back(options_.keyspace + ": " + ghosts_.front());
  if (mode_ == Mode::cp) judge_revisions(failures);
  const auto keyspace = cluster_.keyspace(options_.keyspace);
  if (!keyspace) return;  // a drop whose answer was lost has taken effect late
  const topology::Partition& partition = keyspace->partitions.front();
  for (const NodeId owner : partition.owners) judge_copy(partition, owner, failures);
}

void RecreatedKeyspaceLoad::judge_copy(const topology::Partition& partition, NodeId owner,
                                       std::vector<std::string>& failures) {
  const auto keys = cluster_.inspect(owner, options_.keyspace);
  if (!keys) {
    failures.push_back(fmt::format("{}: the replica on {} cannot be inspected", options_.keyspace, to_string(owner)));
    return;
  }
  std::set<std::string> held;
  for (const InspectedKey& key : *keys) held.insert(key.key);
  const auto is_lost = [&](const Written& write) {
    return write.incarnation == partition.id && !held.contains(write.key);
  };
  const auto lost = std::find_if(written_.begin(), written_.end(), is_lost);
  if (lost == written_.end()) return;
  failures.push_back(fmt::format(
      "{}: {} acknowledged writes to partition {} are missing on {}: the first is {} at version {}, through {}",
      options_.keyspace, std::count_if(written_.begin(), written_.end(), is_lost), partition.id.value(),
      to_string(owner), lost->key, history::version_text(lost->version), to_string(lost->through)));
}

// The revisions of each incarnation must be above those of all earlier ones, because versions and
// fences depend on them.
void RecreatedKeyspaceLoad::judge_revisions(std::vector<std::string>& failures) const {
  // Partition ids grow with each incarnation.
  std::map<PartitionId, std::pair<Revision, Revision>> spans;
  for (const Written& write : written_) {
    const Revision revision = write.version.modify_revision;
    const auto [it, is_new] = spans.emplace(write.incarnation, std::pair(revision, revision));
    it->second.first = std::min(it->second.first, revision);
    it->second.second = std::max(it->second.second, revision);
  }
  Revision highest;
  for (const auto& [incarnation, span] : spans) {
    if (span.first <= highest) {
      failures.push_back(
          fmt::format("{}: the recreated keyspace reuses a revision: partition {} has revision {}, but the dropped "
                      "keyspace had reached {}",
                      options_.keyspace, incarnation.value(), span.first.value(), highest.value()));
      return;
    }
    highest = std::max(highest, span.second);
  }
}

}  // namespace rift::chaos::storm
