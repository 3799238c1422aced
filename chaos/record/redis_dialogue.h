// Follows both directions of one Redis connection, and reports its operations. It pairs replies
// with commands, and mirrors the state of the node's redis::Session: keyspace, consistency level,
// transaction and subscriptions. No I/O; one thread.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <set>
#include <span>

#include "chaos/record/redis_operations.h"
#include "chaos/record/reply_reader.h"

namespace rift::chaos::record {

class RedisDialogue {
 public:
  using Sink = std::function<void(history::Operation)>;
  // `databases` holds the keyspaces by their number, and must outlive this object.
  RedisDialogue(std::span<const topology::KeyspaceSpec> databases, Sink sink)
      : databases_(databases), sink_(std::move(sink)) {}

  // A handshake that fails before its SELECT counts as a failed request to this database.
  void expect_database(std::size_t number) { expected_database_ = number; }

  // Call these before passing the bytes on. After an error, drop the bytes and the connection.
  Result<void> from_client(ByteView bytes, Time now);
  Result<void> from_server(ByteView bytes, Time now);
  // The client has stopped waiting, so the outcomes of its pending commands are unknown.
  void end(Time now);

 private:
  struct Sent {
    redis::Words words;
    Time at;
  };
  struct State {
    std::size_t database = 0;
    std::string user = "default";
    Level level = Level::unspecified;
    Duration max_staleness{};
    std::optional<std::vector<Sent>> queued;       // since MULTI
    std::array<std::set<Bytes>, 2> subscriptions;  // channels, patterns
    bool is_resp2_subscriber = false;              // then messages arrive as arrays
  };
  bool completes_command(const redis::Reply& reply);
  void complete(const redis::Reply& reply, Time now);
  void execute(const std::vector<Sent>& queued, const redis::Reply& reply, Time now);
  void follow_settings(const std::string& name, const redis::Words& words);
  void follow_level(const std::string& word);
  void follow_hello(const redis::Words& words);
  bool log_in(ByteView user, ByteView password);
  void report(const Sent& sent, const redis::Reply& reply, Time now);

  std::span<const topology::KeyspaceSpec> databases_;
  Sink sink_;
  redis::Parser commands_;
  ReplyReader replies_;
  std::deque<Sent> pending_;
  std::size_t pending_bytes_ = 0;
  std::size_t confirmations_ = 0;  // of the first pending command, if it (un)subscribes
  std::uint64_t reported_ = 0;
  std::optional<std::size_t> expected_database_;  // until the first SELECT
  State state_;
};

}  // namespace rift::chaos::record
