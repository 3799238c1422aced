#include "chaos/storm/loads/sim_watcher.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::chaos::storm {

// The sink inside a node. Its answers travel back as delayed events, in order.
class SimWatcher::Sink final : public ReplySink {
 public:
  Sink(SimWatcher& watcher, NodeId node, std::uint64_t life, sim::Fuse& fuse)
      : watcher_(watcher), node_(node), life_(life), fuse_(fuse) {}
  void deliver(std::vector<Response> responses) override {
    if (!fuse_.step()) return;
    Link& link = watcher_.links_[node_];
    link.last_arrival = std::max(link.last_arrival, watcher_.world_.now() + watcher_.delay());
    for (Response& response : responses) {
      watcher_.world_.at(link.last_arrival,
                         [watcher = &watcher_, node = node_, life = life_, response = std::move(response)]() mutable {
                           watcher->answer(node, life, std::move(response));
                         });
    }
  }

 private:
  SimWatcher& watcher_;
  NodeId node_;
  std::uint64_t life_;
  sim::Fuse& fuse_;
};

SimWatcher::SimWatcher(sim::World& world, sim::SimClient::Nodes& nodes, SinkId sink, caller::WatchRange range)
    : world_(world), nodes_(nodes), sink_(sink), watch_({}, std::move(range), world.random().fork()) {}

void SimWatcher::node_down(NodeId node) {
  const auto it = links_.find(node);
  if (it == links_.end()) return;
  for (const RequestId id : std::exchange(it->second.open, {}))
    watch_.receive(refuse(id, Code::disconnected, "the connection to the node was lost"), world_.now());
  pump();
}

void SimWatcher::stop() {
  watch_.stop();
  pump();
}

void SimWatcher::pump() {
  for (caller::WatchBatch& batch : watch_.take_batches()) take(std::move(batch));
  for (const caller::WatchCancel& one : watch_.take_cancels()) cancel(one);
  for (caller::Send& one : watch_.take_sends()) send(std::move(one));
  if (watch_.take_map_request()) fetch_map();
  if (watch_.ended()) MARK(&world_.recorder(), "sim.watch_ended");
  arm();
}

void SimWatcher::take(caller::WatchBatch batch) {
  std::vector<Event>& events = events_[batch.partition];
  for (Event& event : batch.events) {
    // Every revision is a change of some key, and all keys are watched, so no revision may be
    // missing.
    const Revision last = events.empty() ? Revision() : events.back().revision;
    if (event.revision != last && event.revision != next(last)) {
      failures_.push_back(fmt::format(
          "partition {}: a watcher received revision {} directly after {}, but revisions must be consecutive",
          batch.partition.value(), event.revision.value(), last.value()));
    }
    events.push_back(std::move(event));
  }
  const Revision last = events.empty() ? Revision() : events.back().revision;
  if (last != batch.revision) {
    failures_.push_back(fmt::format(
        "partition {}: a watcher was told that it had all events up to revision {}, but its last event has revision {}",
        batch.partition.value(), batch.revision.value(), last.value()));
  }
}

void SimWatcher::arm() {
  const auto wake = watch_.wake_at();
  if (!wake) return;
  world_.at(std::max(*wake, world_.now()), [this, timer = ++timer_] {
    if (timer != timer_) return;
    watch_.tick(world_.now());
    pump();
  });
}

void SimWatcher::send(caller::Send one) {
  sim::SimNode& node = *nodes_.at(one.node);
  const RequestId id = one.request.id;
  if (!node.is_up()) {
    world_.after(delay(), [this, id] {
      watch_.receive(refuse(id, Code::unreachable, "connection refused"), world_.now());
      pump();
    });
    return;
  }
  Link& link = links_[one.node];
  const std::uint64_t life = node.life();
  if (link.life != life) {
    link.life = life;
    link.open.clear();
    node.executor().post([this, target = one.node, life] {
      sim::SimNode& up = *nodes_.at(target);
      up.requests().attach(sink_, std::make_unique<Sink>(*this, target, life, up.fuse()));
    });
  }
  link.open.insert(id);
  world_.after(delay(), [this, target = one.node, life, request = std::move(one.request)]() mutable {
    sim::SimNode& up = *nodes_.at(target);
    if (!up.is_up() || up.life() != life) return;  // node_down() has answered it
    up.executor().post([this, target, request = std::move(request)]() mutable {
      std::vector<Request> batch;
      batch.push_back(std::move(request));
      nodes_.at(target)->requests().submit(sink_, std::move(batch));
    });
  });
}

void SimWatcher::cancel(const caller::WatchCancel& cancel) {
  Link& link = links_[cancel.node];
  link.open.erase(cancel.id);
  sim::SimNode& node = *nodes_.at(cancel.node);
  if (!node.is_up() || node.life() != link.life) return;
  node.executor().post(
      [this, target = cancel.node, id = cancel.id] { nodes_.at(target)->requests().cancel(sink_, {id}); });
}

void SimWatcher::answer(NodeId node, std::uint64_t life, Response response) {
  Link& link = links_[node];
  if (link.life != life || !link.open.contains(response.id)) return;  // the connection has closed
  if (!response.more) link.open.erase(response.id);
  world_.trace("watch", response.id.value(), to_string(response.code));
  watch_.receive(std::move(response), world_.now());
  pump();
}

void SimWatcher::fetch_map() {
  for (auto& [id, node] : nodes_) {
    if (!node->is_up()) continue;
    node->executor().post([this, id = id] {
      nodes_.at(id)->admin().catalog([this](Result<topology::Catalog> catalog) {
        std::shared_ptr<const topology::Catalog> map;
        if (catalog) map = std::make_shared<const topology::Catalog>(std::move(*catalog));
        world_.after(delay(), [this, map] {
          if (map) watch_.observe(map, world_.now());
          pump();
        });
      });
    });
    return;
  }
}

namespace {

// A watch may end as compacted only if the next revision that it needs is no longer in the history.
void judge_compacted(const SimWatcher& watcher, std::vector<std::string>& failures) {
  const Revision compacted = watcher.ended()->results ? watcher.ended()->results->compacted : Revision();
  const auto position = watcher.position();
  const bool is_behind =
      std::any_of(position.begin(), position.end(), [&](const auto& at) { return at.second < compacted; });
  if (is_behind || (position.empty() && compacted > Revision())) return;
  failures.push_back(
      fmt::format("a watch was wrongly canceled with the error 'compacted': history was compacted up to revision {}, "
                  "and the watch needed only later revisions",
                  compacted.value()));
}

// Whether the watch was told this write. The events of a partition ascend by revision.
bool is_told(const SimWatcher& watcher, PartitionId partition, const run::Answered& write) {
  const auto found = watcher.events().find(partition);
  if (found == watcher.events().end()) return false;
  const std::vector<Event>& events = found->second;
  const Revision revision = write.version.modify_revision;
  const auto first = std::lower_bound(events.begin(), events.end(), revision,
                                      [](const Event& event, Revision wanted) { return event.revision < wanted; });
  return std::any_of(first, events.end(),
                     [&](const Event& event) { return event.revision == revision && event.key.view() == write.key; });
}

// Every acknowledged write must be among the events. A watch that has ended must have been told
// those up to its position.
void judge_events(const SimWatcher& watcher, std::size_t number, const topology::Keyspace& keyspace,
                  const std::vector<run::Answered>& answers, std::vector<std::string>& failures) {
  const auto position = watcher.position();
  for (const run::Answered& answer : answers) {
    if (answer.keyspace != keyspace.name || !answer.is_write()) continue;
    const PartitionId partition = topology::place(keyspace, answer.key).id;
    const Revision revision = answer.version.modify_revision;
    const auto at = position.find(partition);
    if (watcher.ended() && (at == position.end() || at->second < revision)) continue;
    if (is_told(watcher, partition, answer)) continue;
    failures.push_back(fmt::format(
        "{}: the write of {} in partition {} at revision {} was acknowledged, but watcher {} did not receive it",
        keyspace.name, answer.key, partition.value(), revision.value(), number));
    return;
  }
}

}  // namespace

void judge_watchers(const std::vector<std::unique_ptr<SimWatcher>>& watchers, const topology::Keyspace& keyspace,
                    const std::vector<run::Answered>& answers, std::vector<std::string>& failures) {
  for (std::size_t i = 0; i < watchers.size(); ++i) {
    const SimWatcher& watcher = *watchers[i];
    failures.insert(failures.end(), watcher.failures().begin(), watcher.failures().end());
    const auto& end = watcher.ended();
    if (end && end->code != Code::compacted)
      failures.push_back(fmt::format("a watch ended: {}: {}", to_string(end->code), end->why));
    if (end) judge_compacted(watcher, failures);
    for (const auto& [partition, events] : watcher.events()) {
      const auto others = watchers.front()->events().find(partition);
      if (others == watchers.front()->events().end()) continue;
      const auto both = static_cast<std::ptrdiff_t>(std::min(events.size(), others->second.size()));
      if (!std::equal(events.begin(), events.begin() + both, others->second.begin()))
        failures.push_back(fmt::format("partition {}: two watchers received different events", partition.value()));
    }
    judge_events(watcher, i + 1, keyspace, answers, failures);
  }
}

}  // namespace rift::chaos::storm
