// Executes one command on the State and returns its result, which must depend on these two alone:
// every replica has to get the same, whatever release it runs. The Applier calls it on the shard's
// thread, after is_executable() has accepted the command and the dedup window has found it new.
#pragma once

#include <string_view>

#include "cp/apply/state.h"

namespace rift::cp {

// The result of one command. For resolve, `outcome` is that of the operation that it asks about.
struct Applied {
  Code code = Code::ok;
  Outcome outcome = Outcome::done;
  bool found = false;         // failed condition, delete: the key had a value; increment: true
  bool duplicate = false;     // answered from the dedup window
  bool seen_omitted = false;  // a replayed answer whose values were too large to keep
  Bytes value{};              // failed condition: the value seen; increment: the new value
  Version version{};
  Boxed<Results> results{};  // of txn, del_range and compact
  // Text for people, from a string literal; empty if the code says enough. It goes only into the
  // reply, neither to disk nor into the state hash, so releases may differ in it.
  std::string_view why{};
};

Applied refused(Code code, Outcome outcome, std::string_view why = {});
Applied refused_for_intent(Turn& turn);  // a transaction has locked one of the keys
// Nothing has changed; the answer carries the value that the condition met.
Applied condition_failed(const std::optional<wire::CpValue>& old, std::string_view why = {});

// Checks everything about a command that a client controls. The log may hold entries that an
// older version checked less strictly, so proposing is not the only place to check. What this
// accepts must not change: replicas of two releases apply the same log.
bool is_executable(const wire::Command& command);

// Precondition: the condition is not of kind `none`, for which this returns false.
bool holds(const Condition& condition, const std::optional<wire::CpValue>& old);
// Only lock, unlock and expire write a key that is a lock.
inline bool is_locked(const std::optional<wire::CpValue>& value) { return is_live(value) && value->lock; }
constexpr std::string_view why_locked =
    "the key is a lock; it cannot be changed until its holder releases it or its lease expires";

// An absent key counts as 0. Nothing: the value is no number.
std::optional<std::int64_t> number_of(const std::optional<wire::CpValue>& value);
// Returns the new number. Nothing: the value is no number, or the sum does not fit.
std::optional<std::int64_t> incremented(const std::optional<wire::CpValue>& old, std::int64_t delta);
std::string_view why_not_incremented(const std::optional<wire::CpValue>& old);

Result<Applied> execute(const wire::Command& command, State& state, Turn& turn);
Result<Applied> execute_txn(const Operands& operands, State& state, Turn& turn);
Result<Applied> execute_bulk(const Operands& operands, State& state, Turn& turn);
// These two write nothing. The items of try_steps() have wire::pending_revision where they were
// written. After a failure, they end before the step that has failed.
Result<Applied> try_steps(const std::vector<Step>& steps, State& state, Turn& turn);
Result<Applied> try_bulk(const Operands& operands, State& state, Turn& turn);
Result<Applied> execute_put_rows(const wire::Command& command, State& state, Turn& turn);
Result<Applied> execute_del_range(const wire::Command& command, State& state, Turn& turn);
Result<Applied> execute_lock(const wire::Command& command, State& state, Turn& turn);
Result<Applied> execute_unlock(const wire::Command& command, State& state, Turn& turn);
// Deletes the keys that have expired at the entry's log time, all in one revision. Until then they
// count as live, for reads and for all other commands.
Result<Applied> execute_expire(State& state, Turn& turn);
Applied execute_compact(const wire::Command& command, State& state);

}  // namespace rift::cp
