#include "redis/job.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "redis/limits.h"

namespace rift::redis {
namespace {

std::map<Bytes, Draft::Entry> copy_written_keys(const std::vector<Invocation>& invocations, Draft& draft) {
  std::map<Bytes, Draft::Entry> copies;
  for (const Invocation& invocation : invocations) {
    if ((invocation.flags & Command::writes) == 0) continue;
    for (const Bytes& key : invocation.keys) copies.try_emplace(key, draft.at(key));
  }
  return copies;
}

// The rollback needs a copy of each written collection. So short jobs without scans skip the limit.
std::string run_with_time_limit(const Job& job, const Context& context, std::string reply) {
  auto before = copy_written_keys(job.invocations, context.draft);
  const auto deadline = std::chrono::steady_clock::now() + multi_time_max;
  for (const Invocation& invocation : job.invocations) {
    if (std::chrono::steady_clock::now() > deadline) {
      for (auto& [key, entry] : before) context.draft.at(key) = std::move(entry);
      return encode(Reply::error(fmt::format(
                        "ERR the transaction was stopped and has changed nothing: it exceeded the time limit of {} ms",
                        to_milliseconds(multi_time_max))),
                    job.protocol);
    }
    encode(run(invocation, context), job.protocol, reply);
  }
  return reply;
}

}  // namespace

void Job::add(Invocation invocation) {
  keys.insert(keys.end(), invocation.keys.begin(), invocation.keys.end());
  writes = writes || (invocation.flags & Command::writes) != 0;
  reads = reads || (!invocation.keys.empty() && (invocation.flags & Command::is_blind) == 0);
  reads_ttl = reads_ttl || (invocation.flags & Command::reads_ttl) != 0;
  has_script = has_script || invocation.command->name == "eval";
  bytes += bytes_of(invocation.words);
  invocations.push_back(std::move(invocation));
}

void Job::watch(std::map<Bytes, Revision> revisions) {
  watched = std::move(revisions);
  for (const auto& [key, revision] : watched) keys.push_back(key);
  reads = reads || !watched.empty();
}

std::string Job::run(Draft& draft, Rng& random, WallTime now) const {
  for (const auto& [key, revision] : watched) {
    const Draft::Entry& entry = draft.at(key);
    if (entry.is_changed || entry.revision != revision) return encode(Reply::null_array(), protocol);
  }
  Duration script_time_left = script_time_max;
  const Context context{.draft = draft, .random = random, .now = now, .script_time_left = script_time_left};
  std::string reply = is_exec ? fmt::format("*{}\r\n", invocations.size()) : "";
  const auto matches_patterns = [](const Invocation& one) { return one.command->name.ends_with("scan"); };
  if (invocations.size() > untimed_commands_max || (is_exec && std::ranges::any_of(invocations, matches_patterns)))
    return run_with_time_limit(*this, context, std::move(reply));
  for (const Invocation& invocation : invocations) encode(redis::run(invocation, context), protocol, reply);
  return reply;
}

}  // namespace rift::redis
