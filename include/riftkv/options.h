// The options of a client and of its calls. Set only those that you need: {.ttl = 10s}.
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

// A short string stored inline. Call options use it because GCC 12 corrupts a std::string in
// options that are written inside a co_await expression.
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

// The retry policy for refusals and timeouts. With any policy, a write takes effect at most once.
struct Retry {
  std::uint32_t attempts_max = 0;  // the first one included; 0: until the deadline
  // The wait before the second attempt. It doubles up to the maximum, with jitter.
  // A new leader or cluster map ends it.
  Duration back_off_min = std::chrono::milliseconds(10);
  Duration back_off_max = std::chrono::seconds(1);
};

struct ClientOptions {
  // Any nodes, as "host:port"; the client discovers the others. If empty: RIFT_ENDPOINTS, or else
  // the local cluster.
  std::vector<std::string> endpoints{};
  // Talk only to the single given endpoint. For network partition experiments.
  bool pinned = false;
  Duration deadline = std::chrono::seconds(5);  // for connecting, and the default for calls
  Retry retry{};
  // A read returns nothing older than what this client has read or written, whichever node answers.
  // In ap that holds for get() of the 4,096 most recently used keys, and may end with
  // token_not_met.
  bool read_own = false;
  // ap: the client uses one node as coordinator for every key that this node replicates. That saves
  // most of the nodes' work. If false, all such clients ask the same replica of a key while it is
  // reachable.
  bool prefers_one_node = true;
  // For a secured cluster. If empty, they come from RIFT_TLS, and RIFT_TOKEN or RIFT_TOKEN_FILE.
  std::string tls{};  // a directory with ca.crt; with tls.crt and tls.key, no token is needed
  std::string token{};
  // The client prefers the replicas of this region, and sends requests at local_majority nowhere
  // else. If empty: RIFT_REGION, or else the region of the first endpoint that answers.
  std::string region{};
};

// Here and below, a deadline of 0 means the client's default. A request gets a minute at most.
struct ReadOptions {
  Level level = Level::unspecified;
  Duration deadline{};
  std::optional<Retry> retry{};
  // cp, instead of a level: the result may lack the writes of this much time, and no older ones. A
  // replica that can prove this answers alone. 0: the level decides.
  Duration max_staleness{};
};

struct WriteOptions {
  Level level = Level::unspecified;
  Duration deadline{};
  std::optional<Retry> retry{};
  Duration ttl{};  // put, cas, add: the key is deleted after this time; 0: never
  // cp: if the outcome is unknown after the client's deadline, or after half of this call's, ask
  // the cluster for it until the call's deadline. That defaults to a minute.
  bool sure = false;
  // cp: writes with the same id and key take effect once, even from another process, and all get
  // the first response. An id is remembered for an hour (under load, at least two minutes).
  // ap counters: add() with the same id and key counts once within two minutes.
  Text<256> request_id{};
};

struct ScanOptions {
  Level level = Level::unspecified;
  Duration deadline{};  // for each page
  std::optional<Retry> retry{};
  bool keys_only = false;
  std::uint32_t page_keys = 0;  // 0: the maximum, 1,000
  Duration max_staleness{};     // for each page; see ReadOptions
};

struct WatchOptions {
  Text<2048> position{};  // resume from the position of an earlier watch; empty: from now
  Duration deadline{};    // for starting the watch
};

struct LockOptions {
  Text<256> holder{};  // unique among the lock's clients; empty: a random name
  Duration lease = std::chrono::seconds(10);
  Duration wait{};  // for another holder to release it; 0: try once
};

// A range of keys, in byte order.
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
