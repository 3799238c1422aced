// What a client gets one reply for: a command that works on keys, or all commands of a MULTI.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "redis/command.h"

namespace rift::redis {

struct Job {
  std::vector<Invocation> invocations{};
  bool is_exec = false;
  std::map<Bytes, Revision> watched{};  // EXEC does nothing if one of these has another revision
  Protocol protocol = Protocol::resp2;
  Level level = Level::unspecified;
  Time deadline{};
  std::uint64_t session = 0;
  std::function<void(std::string reply)> done{};

  // Of all invocations together; see add().
  std::vector<Bytes> keys{};  // may repeat
  bool writes = false;
  bool reads = false;
  bool reads_ttl = false;
  bool has_script = false;
  std::size_t bytes = 0;

  void add(Invocation invocation);
  void watch(std::map<Bytes, Revision> revisions);
  // Returns the encoded reply. The draft must hold all keys, unless `reads` is false.
  std::string run(Draft& draft, Rng& random, WallTime now) const;
  void finish(const Reply& reply) const { done(encode(reply, protocol)); }
};

}  // namespace rift::redis
