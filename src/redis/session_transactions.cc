// Session: MULTI, EXEC and WATCH.
#include <fmt/format.h>

#include "redis/ap_jobs.h"
#include "redis/limits.h"
#include "redis/session.h"

namespace rift::redis {
namespace {

// The reads of one WATCH command.
struct WatchReads {
  std::size_t open = 0;
  std::function<void(const Reply&)> done{};
  std::map<Bytes, WatchedKey> keys{};
  std::optional<Reply> error{};

  void take(const Response& response) {
    --open;
    if (response.outcome != Outcome::done) {
      error = error_of(response);
      return;
    }
    for (const Item& item : response.results->items)
      keys[Bytes(item.key.view())] = {.modified = item.version.modify_revision, .read_at = response.results->revision};
  }
};

}  // namespace

// In ap, MULTI itself is accepted and its commands are refused. Clients send them without waiting
// for its reply, and after a refused MULTI each would run alone.
Result<void> Session::enqueue(const std::string& name, const Words& words) {
  const auto fixed = [](Reply reply) {
    return Invocation{.command = find_command("ping"), .fixed_reply = std::move(reply)};
  };
  if (name == "unwatch" && words.size() > 1) return arity_error(name);
  auto found = name == "unwatch" ? fixed(Reply::ok()) : to_invocation(name, words);
  if (!found && found.error().detail.starts_with("NOSCRIPT")) found = fixed(Reply::error(found.error().detail));
  Invocation invocation = TRY(std::move(found));
  const topology::Keyspace& chosen = *TRY(keyspace());
  if (chosen.mode == Mode::ap) return Failed(needs_agreement("multi", chosen));
  Job& job = *transaction_.queued;
  if (job.invocations.size() == queued_commands_max || job.bytes + bytes_of(invocation.words) > command_bytes_max)
    return error(
        fmt::format("a MULTI can have at most {} commands and {} bytes", queued_commands_max, command_bytes_max));
  job.add(std::move(invocation));
  return {};
}

Session::Answer Session::multi(const Words&) {
  if (transaction_.queued) return error("MULTI calls can not be nested");
  transaction_.queued.emplace().is_exec = true;
  return Reply::ok();
}

Session::Answer Session::exec(const Words&) {
  if (!transaction_.queued) return error("EXEC without MULTI");
  Transaction ended = std::exchange(transaction_, {});
  if (ended.has_failed) return fail(Code::invalid, "EXECABORT Transaction discarded because of previous errors.");
  if (!ended.watched.empty() && ended.watched_in != TRY(keyspace())->id) return Reply::null_array();
  ended.queued->watch(std::move(ended.watched));
  TRY(begin_job(std::move(*ended.queued)));  // the session is idle, so the job need not wait
  return std::nullopt;
}

Session::Answer Session::discard(const Words&) {
  if (!transaction_.queued) return error("DISCARD without MULTI");
  transaction_ = {};
  return Reply::ok();
}

// If WATCH fails, the next EXEC does too: a client may have sent both at once.
Session::Answer Session::watch(const Words& words) {
  if (transaction_.queued) return error("WATCH inside MULTI is not allowed");
  const bool had_failed = std::exchange(transaction_.has_failed, true);
  const topology::Keyspace& chosen = *TRY(keyspace());
  if (chosen.mode == Mode::ap) return Failed(needs_agreement("watch", chosen));
  if (!transaction_.watched.empty() && transaction_.watched_in != chosen.id)
    return error("this connection is already watching keys in another keyspace");
  if (transaction_.watched.size() + words.size() - 1 > limits::txn_operations_max)
    return error(fmt::format("at most {} keys can be watched", limits::txn_operations_max));
  transaction_.watched_in = chosen.id;
  // Each partition has its own revisions, and a read of several reports none.
  std::map<PartitionId, std::vector<Bytes>> parts;
  for (const Bytes& key : std::span(words).subspan(1)) parts[topology::place(chosen, key).id].push_back(key);
  const auto reads = std::make_shared<WatchReads>(WatchReads{.open = parts.size(), .done = reserve_alone()});
  const auto on_read = [weak = weak_from_this(), reads, had_failed](const Response& response) {
    reads->take(response);
    if (reads->open > 0) return;
    const auto self = weak.lock();
    if (!self || reads->error) return reads->done(reads->error.value_or(Reply::ok()));
    self->transaction_.watched.merge(reads->keys);
    self->transaction_.has_failed = had_failed;
    reads->done(Reply::ok());
  };
  for (const auto& [partition, keys] : parts)
    shared_.store.send(read_request(chosen.name, keys, Level::majority), shared_.store.now().steady + command_budget,
                       on_read);
  return std::nullopt;
}

Session::Answer Session::unwatch(const Words&) {
  transaction_ = {};
  return Reply::ok();
}

}  // namespace rift::redis
