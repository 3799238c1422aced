// What a client gets one reply for: a command that works on keys, or all commands of a MULTI.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "redis/command.h"
#include "redis/outbox.h"

namespace rift::redis {

// The result of one run of a job.
struct JobRun {
  EncodedReply reply{};
  std::size_t encoded_bytes = 0;  // also those of a reply that was given up
  Effects effects{};
  bool must_wait = false;  // a blocking command has found nothing
  // It has exceeded a limit, and left the draft half changed. The job remembers this: run it again
  // on a new draft.
  bool was_stopped = false;
};

// What WATCH has read of a key.
struct WatchedKey {
  Revision modified{};  // zero: the key had no record, not even a tombstone
  Revision read_at{};   // of its partition
};

struct Job {
  std::vector<Invocation> invocations{};
  bool is_exec = false;
  std::map<Bytes, WatchedKey> watched{};  // EXEC does nothing if one of these may have changed
  Protocol protocol = Protocol::resp2;
  Level level = Level::unspecified;
  Time deadline{};
  std::uint64_t session = 0;
  ReplyBudget* budget = nullptr;                    // null only without invocations
  std::shared_ptr<const bool> is_client_dropped{};  // by this node, so no reply can reach it
  std::function<void(EncodedReply reply)> done{};
  Services services{};

  // Of all invocations together; see add().
  std::vector<Bytes> keys{};  // may repeat; a script may use more
  bool writes = false;
  bool reads = false;
  bool reads_ttl = false;
  std::set<const char*> scripts{};  // their sources, which EVALSHA shares
  std::size_t bytes = 0;
  std::size_t source_bytes = 0;  // of `bytes`

  std::string refusal{};  // the error with which an earlier run was stopped
  // See Holds.
  struct Hold {
    Time next_trial{};
    Time paused_until{};
    bool runs_alone = false;
    bool has_more_time = false;
    bool keeps_losing = false;  // see Contests; it shares no group with other jobs
  } hold{};

  void add(Invocation invocation);
  void watch(std::map<Bytes, WatchedKey> read);
  bool blocks() const { return !is_exec && !invocations.empty() && (invocations[0].flags & Command::blocks) != 0; }
  // A job whose reply cannot be delivered whole is stopped, because it may remove what it returns.
  // `ready_key` is for a blocked command, which then ignores its other keys. A run that only
  // prefetches gives no reply, and leaves the job as it was.
  JobRun run(Draft& draft, Rng& random, WallTime now, const Bytes& ready_key = {});
  // The error for a job that has exceeded a fixed limit.
  std::string stopped(const std::string& why) const;
  void finish(const Reply& reply) const { done(EncodedReply(encode(reply, protocol))); }
  // Call it once the changes of the run are committed.
  void finish(JobRun result) const;
};

}  // namespace rift::redis
