// The options of a client and of its calls. Write only those that you mean: {.ttl = 10s}.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "riftkv/values.h"

namespace riftkv {

// A short text that needs no memory of its own. The options of calls hold nothing else, because
// GCC 12 corrupts a std::string in options that are written inside a co_await expression.
template <std::size_t bytes_max>
class Text {
 public:
  Text() = default;
  template <std::convertible_to<std::string_view> From>
  Text(const From& text) : size_(std::string_view(text).copy(bytes_.data(), bytes_.size())) {}
  std::string_view view() const { return {bytes_.data(), size_}; }
  bool is_too_long() const { return size_ > bytes_max; }  // then the call is refused

 private:
  std::array<char, bytes_max + 1> bytes_{};
  std::size_t size_ = 0;
};

// How a call is sent again after a refusal or silence. Whatever this says, a write takes effect at
// most once.
struct Retry {
  std::uint32_t attempts_max = 0;  // the first one included; 0: until the deadline
  // The wait before the second attempt. It doubles up to the maximum, and is shortened at random.
  // A new leader or cluster map ends it.
  Duration back_off_min = std::chrono::milliseconds(10);
  Duration back_off_max = std::chrono::seconds(1);
};

struct ClientOptions {
  // Any nodes, as "host:port"; the client discovers the others. If empty: RIFT_ENDPOINTS, or else
  // the local cluster.
  std::vector<std::string> endpoints{};
  // Talk to the only endpoint, whichever node leads or owns a key. For experiments with a split.
  bool pinned = false;
  Duration deadline = std::chrono::seconds(5);  // of connecting, and of calls that set none
  Retry retry{};
  // A read returns nothing older than what this client has read or written, whichever node answers.
  // In ap that holds for get() of the 4,096 keys used last, and may end with token_not_met.
  bool read_own = false;
  // ap: the client picks one node, and asks it for every key that it owns. That saves most of the
  // nodes' work. If false, all such clients ask the same owner of a key while that one answers.
  bool prefers_one_node = true;
  // For a closed cluster. If empty, they come from RIFT_TLS, and RIFT_TOKEN or RIFT_TOKEN_FILE.
  std::string tls{};  // a folder with ca.crt; with tls.crt and tls.key, no token is needed
  std::string token{};
};

// Here and below, a deadline of 0 is that of the client. A request gets a minute at most.
struct ReadOptions {
  Level level = Level::unspecified;
  Duration deadline{};
  std::optional<Retry> retry{};
};

struct WriteOptions {
  Level level = Level::unspecified;
  Duration deadline{};
  std::optional<Retry> retry{};
  Duration ttl{};  // put, cas, add: the key is deleted after this time; 0: never
  // cp: if the outcome is unknown after the client's deadline, or after half of this call's, ask
  // the cluster for it until the call's deadline. That is a minute unless it is set.
  bool sure = false;
  // cp: writes with the same id and key take effect once, even from another process, and all get
  // the answer of the first. An id is remembered for an hour, and for two minutes at least.
  // ap counters: add() with the same id and key counts once within two minutes.
  Text<256> request_id{};
};

struct ScanOptions {
  Level level = Level::unspecified;
  Duration deadline{};  // for each page
  std::optional<Retry> retry{};
  bool keys_only = false;
  std::uint32_t page_keys = 0;  // 0: 1,000, which is the most
};

struct WatchOptions {
  Text<2048> position{};  // go on from here, as an earlier watch has told it; empty: from now
  Duration deadline{};    // for the beginning
};

struct LockOptions {
  Text<256> holder{};  // unique among all that take the lock; empty: a random name
  Duration lease = std::chrono::seconds(10);
  Duration wait{};  // for another holder to let go; 0: try once
};

// Keys in the order of their bytes.
class Range {
 public:
  static Range all();
  static Range prefix(std::string_view prefix);
  static Range between(std::string_view first, std::string_view end);  // `end` is not included
  static Range from(std::string_view first);
  static Range key(std::string_view key);

 private:
  friend struct detail::Access;
  enum class Kind : std::uint8_t { all, part, key };
  Range(Kind kind, std::string first, std::string end) : kind_(kind), first_(std::move(first)), end_(std::move(end)) {}

  Kind kind_;
  std::string first_;
  std::string end_;  // empty: the end of the keyspace
};

}  // namespace riftkv
