#include "redis/job.h"

#include <fmt/format.h>

#include "redis/cpu_budget.h"
#include "redis/limits.h"
#include "redis/size_check.h"

namespace rift::redis {
namespace {

bool may_have_changed(const Bytes& key, const WatchedKey& watched, Draft& draft) {
  const Draft::Entry& entry = draft.at(key);
  if (entry.is_changed || entry.read == nullptr) return true;
  const Revision modified = entry.read->version.modify_revision;
  if (modified != Revision()) return modified != watched.modified;
  // The key may have come and gone, and compaction may have erased its tombstone.
  const Snapshot& snapshot = draft.snapshot();
  return watched.modified != Revision() || snapshot.parts().at(snapshot.partition_of(key)).compacted > watched.read_at;
}

// The reply of a job that need not run.
std::optional<Reply> reply_without_run(const Job& job, Draft& draft) {
  if (!job.refusal.empty()) return Reply::error(job.refusal);
  if (job.is_client_dropped && *job.is_client_dropped) return Reply::error(no_room_error());
  if (auto reply = job.blocks() && job.services.why_not_wait ? job.services.why_not_wait() : std::nullopt) return reply;
  for (const auto& [key, watched] : job.watched) {
    if (may_have_changed(key, watched, draft)) return Reply::null_array();
  }
  return std::nullopt;
}

std::size_t text_bytes(const Reply& reply) {
  std::size_t bytes = reply.text.size();
  for (const Reply& element : reply.elements) bytes += text_bytes(element);
  return bytes;
}

// Appends the replies to `out`, and returns whether the job must wait. Errors: too_large, which
// names the limit, and overloaded.
Result<bool> run_invocations(const Job& job, Context context, std::string& out) {
  Boxed<CpuBudget> time;
  if (job.invocations.size() > untimed_commands_max) time = context.draft.cpu_budget(multi_time_max);
  bool must_wait = false;
  for (std::size_t i = 0; i < job.invocations.size(); ++i) {
    if (time && time->is_spent())
      return fail(Code::too_large, fmt::format("it exceeded the time limit of {} ms", to_milliseconds(multi_time_max)));
    context.later = std::span(job.invocations).subspan(i + 1);
    const Reply reply = run(job.invocations[i], context);
    if (!context.draft.visit(0))
      return fail(Code::too_large,
                  fmt::format("it needs more than {} rows or {} bytes; work on fewer elements at a time",
                              visited_rows_max, visited_rows_max * bytes_per_visit));
    if (!context.effects.excess.empty()) return fail(Code::too_large, context.effects.excess);
    // A flood of refused reads must not cost a copy each.
    const std::size_t bytes_min = out.size() + text_bytes(reply);
    if (bytes_min <= reply_bytes_max && bytes_min > job.budget->room()) return fail(Code::overloaded, "");
    if (!encode(reply, job.protocol, out)) return fail(Code::too_large, reply_excess());
    must_wait = job.blocks() && context.effects.wait && reply.kind <= Reply::Kind::null_array;
  }
  if (context.effects.has_written && context.effects.has_lost_reply)
    return fail(Code::too_large, "a script cannot return a big_number, a verbatim_string, or tables nested so deeply");
  if (out.size() > job.budget->room()) return fail(Code::overloaded, "");
  return must_wait;
}

}  // namespace

void Job::add(Invocation invocation) {
  const bool is_script = (invocation.flags & Command::is_script) != 0;
  keys.insert(keys.end(), invocation.keys.begin(), invocation.keys.end());
  writes = writes || (invocation.flags & Command::writes) != 0;
  reads = reads || (invocation.command->keys != Command::Keys::none && (invocation.flags & Command::is_blind) == 0);
  reads_ttl = reads_ttl || (invocation.flags & Command::reads_ttl) != 0;
  bytes += bytes_of(invocation.words);
  if (is_script) {
    const Bytes& source = invocation.words[1];
    scripts.insert(source.data()).second ? source_bytes += source.size() : bytes -= source.size();
  }
  invocations.push_back(std::move(invocation));
}

void Job::watch(std::map<Bytes, WatchedKey> read) {
  watched = std::move(read);
  for (const auto& [key, revisions] : watched) keys.push_back(key);
  reads = reads || !watched.empty();
}

JobRun Job::run(Draft& draft, Rng& random, WallTime now, const Bytes& ready_key) {
  if (const auto reply = reply_without_run(*this, draft)) return {.reply = EncodedReply(encode(*reply, protocol))};
  if (!is_exec && invocations.empty()) return {};
  ASSERT(budget != nullptr);
  JobRun result;
  std::string out = is_exec ? fmt::format("*{}\r\n", invocations.size()) : "";
  const auto must_wait = run_invocations(*this, {draft, random, now, services, result.effects, ready_key}, out);
  result.encoded_bytes = out.size();
  if (draft.only_prefetches()) {
    result.must_wait = must_wait && *must_wait;
    result.was_stopped = !must_wait;
    return result;
  }
  if (must_wait) {
    result.must_wait = *must_wait;
    result.reply = {std::move(out), *budget};
    return result;
  }
  // What earlier scripts have left in an interpreter must not make this job fail.
  if (result.effects.has_filled_interpreter && !std::exchange(services.needs_new_interpreter, true))
    return {.was_stopped = true};
  const bool lacks_room = must_wait.error().code == Code::overloaded;
  const std::string why = lacks_room ? no_room_error() : stopped(must_wait.error().detail);
  // A run with misses proves nothing.
  if (draft.snapshot().misses() == 0) refusal = why;
  if (!refusal.empty() && lacks_room) budget->count_refusal();
  return {.reply = EncodedReply(encode(Reply::error(why), protocol)),
          .encoded_bytes = out.capacity(),
          .was_stopped = writes || !scripts.empty()};
}

std::string Job::stopped(const std::string& why) const {
  const char* kind = is_exec ? "transaction" : scripts.empty() ? "command" : "script";
  return fmt::format("ERR the {} was stopped and has changed nothing: {}", kind, why);
}

void Job::finish(JobRun result) const {
  ASSERT(!result.was_stopped);
  done(std::move(result.reply));
  for (const Publication& publication : result.effects.publications) services.publish(publication);
}

}  // namespace rift::redis
