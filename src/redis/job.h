// What a client gets one reply for: a command that works on keys, or all commands of a MULTI.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "redis/command.h"

namespace rift::redis {

// The result of one run of a job.
struct JobRun {
  std::string reply{};
  Effects effects{};
  bool must_wait = false;  // a blocking command has found nothing
  // It has exceeded a limit, and left the draft half changed. The job remembers this: run it again
  // on a new draft.
  bool was_stopped = false;
};

struct Job {
  std::vector<Invocation> invocations{};
  bool is_exec = false;
  std::map<Bytes, Revision> watched{};  // EXEC does nothing if one of these has another revision
  Protocol protocol = Protocol::resp2;
  Level level = Level::unspecified;
  Time deadline{};
  std::uint64_t session = 0;
  std::function<void(std::string reply)> done{};
  Services services{};

  // Of all invocations together; see add().
  std::vector<Bytes> keys{};  // may repeat; a script may use more
  bool writes = false;
  bool reads = false;
  bool reads_ttl = false;
  std::set<const char*> scripts{};  // their sources, which EVALSHA shares
  std::size_t bytes = 0;

  // From earlier runs.
  std::string refusal{};               // why the whole job was stopped
  std::size_t scripts_end = SIZE_MAX;  // scripts from this invocation on are stopped
  std::string script_limit{};

  void add(Invocation invocation);
  void watch(std::map<Bytes, Revision> revisions);
  bool blocks() const { return !is_exec && !invocations.empty() && (invocations[0].flags & Command::blocks) != 0; }
  // `ready_key` is for a blocked command, which then ignores its other keys.
  JobRun run(Draft& draft, Rng& random, WallTime now, const Bytes& ready_key = {});
  void finish(const Reply& reply) const { done(encode(reply, protocol)); }
  // Call it once the changes of the run are committed.
  void finish(JobRun result) const;
};

}  // namespace rift::redis
