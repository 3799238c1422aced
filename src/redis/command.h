// The commands that work on keys. Each is a function of a Draft, and knows nothing of connections
// or of the store. A command that fails has changed nothing. One file holds those of each type.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "redis/cursors.h"
#include "redis/draft.h"
#include "redis/parser.h"
#include "redis/reply.h"
#include "redis/words.h"

namespace rift::redis {

struct Publication {
  Bytes channel;
  Bytes message;
  NodeId to{};  // none: all other nodes
};

struct ScriptRuntime;

// What the session lends to a job, as far as its commands need it.
struct Services {
  Cursors* cursors = nullptr;
  ScriptRuntime* scripts = nullptr;
  bool needs_new_interpreter = false;
  KeyspaceId keyspace{};
  std::function<bool(const Bytes& key)> is_in_partition{};  // empty: none is chosen yet
  // Checks a PUBLISH, and returns the number of its receivers.
  std::function<Result<std::size_t>(const Publication&)> count_receivers{};
  std::function<void(const Publication&)> publish{};
  // The reply that ends a wait, if the client has gone or has lost its role.
  std::function<std::optional<Reply>()> why_not_wait{};
};

// What one run of a job leaves beside its replies and changes.
struct Effects {
  std::vector<Publication> publications{};
  std::size_t published_bytes = 0;
  std::optional<Duration> wait{};  // the timeout of a blocking command; zero: none
  Words words_while_waiting{};     // empty: the same
  Duration script_time_left = script_time_max;
  std::string excess{};  // which limit a command has exceeded; that stops the job
  bool has_filled_interpreter = false;
  bool has_written = false;
  bool has_lost_reply = false;  // an error stands for a part of what a script has returned
};

struct Command;

// A command with valid keys and the right number of words.
struct Invocation {
  const Command* command = nullptr;
  Words words{};
  std::vector<Bytes> keys{};
  int flags = 0;               // those of the command, adjusted to its options
  Boxed<Reply> fixed_reply{};  // in a MULTI: the command does not run
};

struct Context {
  Draft& draft;
  Rng& random;
  WallTime now{};
  const Services& services;
  Effects& effects;
  const Bytes& ready_key;               // see Job::run()
  std::span<const Invocation> later{};  // of the same MULTI
  bool is_in_script = false;
};

// One run of a command.
struct Call : Context {
  const Words& words;
  const Bytes& key() const { return words[1]; }
  std::span<const Bytes> from(std::size_t position) const { return std::span(words).subspan(position); }
  std::string name() const;  // in lower case
  Result<Elements> open(Type type) const { return draft.open(key(), type); }
  bool may_take_from(const Bytes& source) const { return ready_key.empty() || ready_key == source; }
};

struct Command {
  enum Flag : std::uint8_t {
    reads = 0,
    writes = 1,
    reads_ttl = 2,
    is_blind = 4,  // it need not read its keys
    blocks = 8,    // it may set Effects::wait, and wait for a reply that is not null
    is_script = 16,
  };
  // Which words are keys. `counted`: word 2 says how many follow. `counted_first`: word 1 does.
  // `target`: word 1, and those that word 2 counts.
  enum class Keys : std::uint8_t {
    first,
    none,
    all,
    all_but_last,
    every_other,
    two,
    counted,
    counted_first,
    target,
    streams
  };

  std::string_view name;
  int arity = 0;  // the number of words; if negative, the least number
  Result<Reply> (*run)(const Call&) = nullptr;
  int flags = reads;
  Keys keys = Keys::first;
};

const Command* find_command(ByteView lower_case_name);
std::vector<const Command*> all_commands();
bool fits_arity(int arity, std::size_t words);
Result<Invocation> invocation_of(const Command& command, Words words);
Reply run(const Invocation& invocation, const Context& context);

// For find_command().
std::span<const Command> string_commands();
std::span<const Command> key_commands();
std::span<const Command> hash_commands();
std::span<const Command> set_commands();
std::span<const Command> list_commands();
std::span<const Command> sorted_set_commands();
std::span<const Command> sorted_range_commands();
std::span<const Command> combining_commands();
std::span<const Command> stream_commands();
std::span<const Command> script_commands();

// What INCR, DECR, INCRBY or DECRBY adds.
Result<std::int64_t> delta_of(const Words& words);
// The time until the end that `word` names. `unit` is ex, px, exat or pxat. Zero: it is past.
Result<Duration> to_ttl(const Call& call, ByteView unit, ByteView word);

}  // namespace rift::redis
