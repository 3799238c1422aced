// Keys that end: locks with a lease, keys with a time to live, and deleted keys.
#include <fmt/core.h>

#include "chaos/load/workload.h"
#include "history/record.h"

namespace rift::chaos::load {
namespace {

constexpr Duration lease = std::chrono::seconds(2);
constexpr Duration time_to_live = std::chrono::seconds(2);
constexpr std::uint64_t locks_max = 4;
constexpr std::size_t own_max = 4;  // deleted keys that a client remembers
constexpr std::size_t sessions_max = 64;

std::string remember(Client& client, std::string key) {
  if (client.own.size() == own_max) client.own.erase(client.own.begin());
  client.own.push_back(key);
  return key;
}

}  // namespace

// A client that holds a lock lets it go with its next operation. An ap keyspace has no locks: there
// a client takes an absent key for a free lock, and writes its name into it. A Redis client asks
// for the lock all the same, and is refused.
Action draw_lock(const Clients& clients, Client& client) {
  const std::string key = fmt::format("lock:{}", client.rng.below(std::min<std::uint64_t>(clients.keys, locks_max)));
  const bool is_ordered = clients.mode == Mode::cp || clients.speak_redis;
  if (!client.own.empty()) {
    const std::string held = client.own.front();
    const std::string holder = client.own.back();
    client.own.clear();
    caller::Operation request = request_of(clients, is_ordered ? Verb::unlock : Verb::del, held);
    if (is_ordered) request.value = Bytes(holder);
    Action action = single(clients, client, std::move(request));
    action.record.kind = history::Kind::unlock;
    action.record.value = holder;
    return action;
  }
  const std::string holder = fmt::format("c{}.{}", client.id, client.sequence);
  caller::Operation request = request_of(clients, is_ordered ? Verb::lock : Verb::get, key);
  if (is_ordered) request.value = Bytes(holder), request.operands.ensure().ttl = lease;
  Action action = single(clients, client, std::move(request));
  action.record.kind = history::Kind::lock;
  action.record.value = holder;
  action.record.ttl = lease;
  const auto has_read = std::make_shared<bool>(is_ordered);
  action.next = [clients, &client, key, holder, has_read, is_ordered](
                    const Response& response, history::Operation& record) -> std::optional<caller::Operation> {
    history::note_outcome(record, response);
    const bool is_taken = !*has_read && response.found;
    if (is_taken || (!*has_read && record.outcome != Outcome::done)) {
      record.outcome = Outcome::not_done;
      if (is_taken) record.code = Code::condition_failed;
      return std::nullopt;
    }
    if (*has_read) {
      if (record.outcome == Outcome::done) client.own = {key, holder};
      record.revision = is_ordered && record.outcome == Outcome::done ? response.version.create_revision.value() : 0;
      return std::nullopt;
    }
    *has_read = true;
    caller::Operation write = request_of(clients, Verb::put, key);
    write.value = Bytes(holder);
    write.operands.ensure().ttl = lease;
    return write;
  };
  return action;
}

// A new session takes the place of a random one. So a client reads sessions of every age: some just
// before their end, and some long after it.
Action draw_session(const Clients& clients, Client& client) {
  const bool is_read = !client.rng.chance(clients.write_share) && !client.own.empty();
  const std::size_t which = client.rng.below(sessions_max);
  if (is_read) return single(clients, client, request_of(clients, Verb::get, client.own[which % client.own.size()]));
  const std::string key = fmt::format("session:{}.{}", client.id, client.sequence);
  (client.own.size() < sessions_max ? client.own.emplace_back() : client.own[which]) = key;
  caller::Operation request = request_of(clients, Verb::put, key);
  request.value = Bytes(key);
  request.operands.ensure().ttl = time_to_live;
  return single(clients, client, std::move(request));
}

// Each key is written once, deleted once, and never written again.
Action draw_deletion(const Clients& clients, Client& client) {
  const std::size_t which = client.rng.below(own_max);
  const std::uint64_t turn = client.sequence % 3;
  if (turn == 1 || client.own.empty()) {
    const std::string key = remember(client, fmt::format("gone:{}.{}", client.id, client.sequence));
    caller::Operation request = request_of(clients, Verb::put, key);
    request.value = Bytes(key);
    return single(clients, client, std::move(request));
  }
  if (turn == 2) return single(clients, client, request_of(clients, Verb::del, client.own.back()));
  return single(clients, client, request_of(clients, Verb::get, client.own[which % client.own.size()]));
}

}  // namespace rift::chaos::load
