// The commands that work on keys. Each is a function of a Draft, and knows nothing of connections
// or of the store. A command that fails has changed nothing. One file holds those of each type.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "redis/draft.h"
#include "redis/parser.h"
#include "redis/reply.h"
#include "redis/words.h"

namespace rift::redis {

struct Context {
  Draft& draft;
  Rng& random;
  WallTime now{};
  Duration& script_time_left;  // for all scripts of a job
};

// One run of a command.
struct Call : Context {
  const Words& words;
  const Bytes& key() const { return words[1]; }
  std::span<const Bytes> from(std::size_t position) const { return std::span(words).subspan(position); }
};

struct Command {
  enum Flag : std::uint8_t {
    reads = 0,
    writes = 1,
    reads_ttl = 2,
    is_blind = 4,  // it need not read its keys
    blocks = 8,    // its last word says how long it waits for a reply that is not null
  };
  // Which words are keys. `counted`: word 2 says how many follow.
  enum class Keys : std::uint8_t { first, none, all, all_but_last, every_other, two, counted };

  std::string_view name;
  int arity = 0;  // the number of words; if negative, the least number
  Result<Reply> (*run)(const Call&) = nullptr;
  int flags = reads;
  Keys keys = Keys::first;
};

// A command with valid keys and the right number of words.
struct Invocation {
  const Command* command = nullptr;
  Words words{};
  std::vector<Bytes> keys{};
  int flags = 0;  // those of the command, adjusted to its options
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
std::span<const Command> script_commands();

// What INCR, DECR, INCRBY or DECRBY adds.
Result<std::int64_t> delta_of(const Words& words);
// The time until the end that `word` names. `unit` is ex, px, exat or pxat. Zero: it is past.
Result<Duration> to_ttl(const Call& call, ByteView unit, ByteView word);
// The reply of HSCAN, SSCAN and ZSCAN, which return all elements at once.
inline Reply last_page(std::vector<Reply> found) {
  return Reply::array({Reply::bulk("0"), Reply::array(std::move(found))});
}

}  // namespace rift::redis
