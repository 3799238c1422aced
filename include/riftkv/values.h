// The values that calls return: outcomes, codes, items, versions, receipts and errors.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace riftkv {

namespace detail {
struct Access;  // lets the library make the values that programs can only read
struct Core;    // the connections of one client
}  // namespace detail

using Duration = std::chrono::nanoseconds;

enum class Outcome : std::uint8_t {
  done,      // it took effect
  not_done,  // it had no effect, and never will
  unknown,   // it may have taken effect, now or later. Writes only
};

// The consistency level: how many replicas must acknowledge a read or write.
enum class Level : std::uint8_t {
  unspecified,  // the keyspace's default
  one,
  majority,
  all,
  any,             // ap writes: one durable write is enough, even on a fallback replica
  local_majority,  // ap: a majority of the replicas in the client's region
  each_majority,   // ap: a majority of the replicas in every region
  // Cassandra's names.
  quorum = majority,
  local_quorum = local_majority,
  each_quorum = each_majority,
};

// Why a call was not done, or is unknown. docs/reference/errors.md explains each.
enum class Code : std::uint8_t {
  ok = 0,
  invalid = 1,
  too_large = 2,
  unknown_keyspace = 3,
  unsupported = 4,
  condition_failed = 5,
  not_leader = 6,
  no_leader = 7,
  level_unreachable = 8,
  overloaded = 9,
  disk_full = 10,
  wrong_node = 11,
  not_ready = 12,
  already_exists = 13,
  refused = 14,
  superseded_entry = 15,
  compacted = 16,
  clock_skewed = 17,
  token_not_met = 18,
  denied = 19,
  dedup_expired = 20,
  timeout = 30,
  leadership_lost = 31,
  level_missed = 32,
  disconnected = 33,
  corruption = 40,
  io = 41,
  unreachable = 50,
  in_callback = 60,  // a callback has made a call that would wait for its own thread
  no_value = 61,     // the program has asked an item for a value that it does not have
};

std::string_view to_string(Outcome outcome);
std::string_view to_string(Level level);
// Takes the name of a level in any letter case, such as "one" or "LOCAL_QUORUM".
std::optional<Level> parse_level(std::string_view name);
std::string_view to_string(Code code);

// Identifies the write that produced a value. Treat it as opaque.
class Version {
 public:
  // cp: grows with every change of the key. For display; conditions take the whole version.
  std::uint64_t revision() const { return parts_[0]; }
  friend bool operator==(const Version&, const Version&) = default;

 private:
  friend struct detail::Access;
  std::array<std::uint64_t, 5> parts_{};
};

// The causal context: identifies the siblings returned by one read. Its bytes may be stored, or
// given to another process.
class Context {
 public:
  Context() = default;
  explicit Context(std::string bytes) : bytes_(std::move(bytes)) {}
  const std::string& bytes() const { return bytes_; }
  friend bool operator==(const Context&, const Context&) = default;

 private:
  std::string bytes_;
};

// The result of reading a key.
class Item {
 public:
  const std::string& key() const { return key_; }
  bool found() const { return found_; }
  // Throws Failure if the key was absent, if only keys were read, or if the key holds a set or
  // several siblings.
  const std::string& value() const;
  // Returns `absent` if the key was absent.
  std::string value_or(std::string_view absent) const;
  // The value as add() reads it: a decimal number, and 0 if absent. Throws Failure for other
  // values.
  std::int64_t number() const;
  const Version& version() const { return version_; }
  // The siblings, the oldest first, or the elements of a set, sorted. Any other key has one value,
  // or none if it was absent. Throws Failure if only keys were read.
  std::vector<std::string> values() const;
  // For Keyspace::replace() and discard(). Empty unless the keyspace keeps siblings.
  const Context& context() const { return context_; }

 private:
  friend struct detail::Access;
  std::string key_;
  bool found_ = false;
  std::optional<std::string> value_;
  Version version_;
  std::vector<std::string> values_;  // instead of value_: a set, or several siblings
  Context context_;
};

// How a request was served. Nodes are given by number: 3 is n3, and 0 is none.
struct Receipt {
  Level asked = Level::unspecified;
  Level reached = Level::unspecified;
  std::vector<std::uint32_t> acknowledged_by{};
  std::uint32_t served_by = 0;
  std::uint32_t leader = 0;
  std::optional<Duration> staleness_bound{};  // of a read, if a bound is known
  std::uint32_t hints_left = 0;               // ap: replicas with a pending hint
  bool superseded = false;                    // ap: a newer write had won already
  bool duplicate = false;                     // an earlier attempt had taken effect
  bool degraded = false;                      // served below the requested level
  std::uint32_t attempts = 0;                 // including the first one
  std::string region{};                       // of served_by; empty if the cluster has no regions
};

struct Error {
  Outcome outcome = Outcome::not_done;
  Code code = Code::invalid;
  std::string why{};
  std::string hint{};  // what to try; may be empty
  // condition_failed: the compared keys as they were found; empty if too many or too large.
  std::vector<Item> current{};
  struct Pair {
    std::size_t index = 0;
    Outcome outcome = Outcome::not_done;
    Code code = Code::invalid;
  };
  std::vector<Pair> unwritten{};  // put_all: the pairs that were not acknowledged, in order

  // One human-readable line: "not_done (no_leader): why; hint".
  std::string message() const;
};

// Thrown when a program accesses a missing result or value. The calls themselves
// throw nothing, so a program that looks at is_done() and found() first never sees it.
class Failure : public std::runtime_error {
 public:
  explicit Failure(Error error) : std::runtime_error(error.message()), error_(std::move(error)) {}
  const Error& error() const { return error_; }

 private:
  Error error_;
};

namespace detail {
[[noreturn]] void raise(Error error);
}

}  // namespace riftkv
