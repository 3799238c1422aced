// RedisCalls: a Redis client with a pool of connections, on hiredis. Each call has a connection to
// itself while it lasts, so a slow one holds up no other. One thread of its own does all I/O. Any
// thread may make calls.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace rift::chaos::live {

using RedisCommand = std::vector<std::string>;

struct RedisReply {
  enum class Kind : std::uint8_t { null, integer, text, error, array };
  Kind kind = Kind::null;
  std::int64_t number = 0;
  std::string text{};
  std::vector<RedisReply> items{};
};
using RedisReplies = std::vector<RedisReply>;  // one for each command

struct RedisCall {
  std::string address;
  // A new connection sends these first, and waits for their replies. Must not be empty.
  std::vector<RedisCommand> greeting{{"PING"}};
  std::vector<RedisCommand> commands{};  // sent together
  Duration timeout = std::chrono::seconds(5);
};

class RedisCalls {
 public:
  static Result<std::unique_ptr<RedisCalls>> create();
  virtual ~RedisCalls() = default;  // drops the calls that are still open

  // Errors: unreachable, if the commands were not sent; else timeout or disconnected.
  using Done = std::function<void(Result<RedisReplies>)>;
  virtual void send(RedisCall call, Done done) = 0;  // `done` runs on the thread of this object
};

}  // namespace rift::chaos::live
