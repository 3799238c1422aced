#include "redis/job.h"

#include <algorithm>

#include <fmt/format.h>

#include "redis/cpu_budget.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

bool has_changed(const std::map<Bytes, Revision>& watched, Draft& draft) {
  return std::ranges::any_of(watched, [&](const auto& key) {
    const Draft::Entry& entry = draft.at(key.first);
    return entry.is_changed || entry.read == nullptr || entry.read->version.modify_revision != key.second;
  });
}

Reply stopped_script(const std::string& limit) {
  return Reply::error("ERR the script was stopped and has changed nothing: it exceeded the limit of " + limit);
}

}  // namespace

void Job::add(Invocation invocation) {
  const bool is_script = (invocation.flags & Command::is_script) != 0;
  keys.insert(keys.end(), invocation.keys.begin(), invocation.keys.end());
  writes = writes || (invocation.flags & Command::writes) != 0;
  reads = reads || (invocation.command->keys != Command::Keys::none && (invocation.flags & Command::is_blind) == 0);
  reads_ttl = reads_ttl || (invocation.flags & Command::reads_ttl) != 0;
  bytes += bytes_of(invocation.words);
  if (is_script && !scripts.insert(invocation.words[1].data()).second) bytes -= invocation.words[1].size();
  invocations.push_back(std::move(invocation));
}

void Job::watch(std::map<Bytes, Revision> revisions) {
  watched = std::move(revisions);
  for (const auto& [key, revision] : watched) keys.push_back(key);
  reads = reads || !watched.empty();
}

JobRun Job::run(Draft& draft, Rng& random, WallTime now, const Bytes& ready_key) {
  if (!refusal.empty()) return {.reply = encode(Reply::error(refusal), protocol)};
  if (const auto reply = blocks() && services.why_not_wait ? services.why_not_wait() : std::nullopt)
    return {.reply = encode(*reply, protocol)};
  if (has_changed(watched, draft)) return {.reply = encode(Reply::null_array(), protocol)};
  JobRun result{.reply = is_exec ? fmt::format("*{}\r\n", invocations.size()) : ""};
  const Context context{draft, random, now, services, result.effects, ready_key};
  // A run with misses proves nothing.
  const auto stop = [&](const std::string& why) {
    if (draft.snapshot().misses() == 0)
      refusal =
          fmt::format("ERR the {} was stopped and has changed nothing: {}", is_exec ? "transaction" : "command", why);
    return JobRun{.was_stopped = true};
  };
  Boxed<CpuBudget> budget;
  if (invocations.size() > untimed_commands_max) budget = CpuBudget(multi_time_max);
  for (std::size_t i = 0; i < invocations.size(); ++i) {
    if (budget && budget->is_spent())
      return stop(fmt::format("it exceeded the time limit of {} ms", to_milliseconds(multi_time_max)));
    const int flags = invocations[i].flags;
    const bool is_stopped = i >= scripts_end && (flags & Command::is_script) != 0;
    const Reply reply = is_stopped ? stopped_script(script_limit) : redis::run(invocations[i], context);
    if (!draft.visit(0))
      return stop(fmt::format("it needs more than {} rows or {} bytes; work on fewer elements at a time",
                              visited_rows_max, visited_rows_max * bytes_per_visit));
    if (!result.effects.script_limit.empty()) {
      script_limit = result.effects.script_limit;
      if (draft.snapshot().misses() == 0) scripts_end = i;
      return {.was_stopped = true};
    }
    // Elements that were popped must reach the client.
    if (!encode(reply, protocol, result.reply) && (flags & Command::writes) != 0)
      return stop(fmt::format("its reply exceeds {} bytes", reply_bytes_max));
    result.must_wait = blocks() && result.effects.wait && reply.kind <= Reply::Kind::null_array;
  }
  return result;
}

void Job::finish(JobRun result) const {
  done(std::move(result.reply));
  for (const Publication& publication : result.effects.publications) services.publish(publication);
}

}  // namespace rift::redis
