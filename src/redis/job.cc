#include "redis/job.h"

#include <fmt/format.h>

#include "redis/limits.h"

namespace rift::redis {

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
  for (const Invocation& invocation : invocations) encode(redis::run(invocation, context), protocol, reply);
  return reply;
}

}  // namespace rift::redis
