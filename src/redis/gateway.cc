#include "redis/gateway.h"

#include <utility>

namespace rift::redis {

SessionId Gateway::open(std::string host) {
  ++last_id_;
  sessions_[last_id_] = std::make_shared<Session>(last_id_, shared_);
  sessions_[last_id_]->meet({.host = std::move(host)});
  return last_id_;
}

void Gateway::on_map(std::shared_ptr<const topology::Catalog> catalog, std::vector<NodeId> older_members,
                     bool has_bulk) {
  shared_.has_bulk = has_bulk;
  shared_.catalog = std::move(catalog);
  shared_.gate.on_map(shared_.catalog);
  shared_.older_members = std::move(older_members);
  std::erase_if(shared_.queues, [this](const auto& it) {
    return it.second.is_idle() && shared_.catalog->partition(it.first.partition) == nullptr;
  });
}

void Gateway::on_responses(std::vector<Response> responses, const Now& now) {
  shared_.store.set_now(now);
  for (Response& response : responses) shared_.store.on_response(std::move(response));
}

void Gateway::on_publication(const Publication& publication, const Now& now) {
  if (publication.channel.view() != Claims::channel) return Session::deliver(shared_, publication);
  shared_.store.set_now(now);
  if (const auto message = CensusMessage::decode(publication.message)) return shared_.census.receive(*message);
  shared_.claims.receive(publication.message, now.steady);
}

// The sessions go first, so that all their jobs can share a group. A queue may answer at once.
Gateway::Output Gateway::advance(const Now& now) {
  shared_.store.set_now(now);
  shared_.store.run_timers();
  Output output;
  do {
    for (const SessionId id : std::exchange(shared_.awake, {})) {
      const auto found = sessions_.find(id);
      if (found == sessions_.end()) continue;
      found->second->advance();
      output.changed.push_back(id);
    }
    for (auto& [options, queue] : shared_.queues) queue.advance();
    shared_.hot_keys.send(shared_.store, shared_.random, *shared_.replies.budget);
    shared_.census.advance();
  } while (!shared_.awake.empty());
  // Clients choose these bounds freely, so their queues would pile up.
  std::erase_if(shared_.queues,
                [](const auto& it) { return it.first.max_staleness > Duration::zero() && it.second.is_idle(); });
  output.requests = shared_.store.take_requests();
  output.publications = std::exchange(shared_.published, {});
  output.wake_at = std::min(shared_.store.next_timer(), shared_.census.next_wake());
  for (const auto& [options, queue] : shared_.queues)
    output.wake_at = std::min(output.wake_at, std::max(queue.next_wake(), now.steady));
  output.cancelled = shared_.store.take_cancelled();
  return output;
}

void Gateway::check_invariants() const {
  ASSERT(shared_.awake.empty());
  ASSERT(shared_.sessions.size() == sessions_.size());
  std::size_t subscriptions = 0;
  for (const auto& [id, session] : shared_.sessions) {
    ASSERT(sessions_.at(id).get() == session);
    session->check_invariants();
    subscriptions += session->subscriptions();
  }
  for (const Shared::Subscribers* subscribers : {&shared_.by_channel, &shared_.by_pattern}) {
    for (const auto& [name, sessions] : *subscribers) {
      ASSERT(!sessions.empty());
      subscriptions -= sessions.size();
    }
  }
  ASSERT(subscriptions == 0);
  for (const auto& [options, queue] : shared_.queues) queue.check_invariants();
}

}  // namespace rift::redis
