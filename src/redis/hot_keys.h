// The plain GETs and SETs that a round has begun on ap keyspaces. Those for the same key share one
// job, so a hot key costs the store one read and one write in a round. That changes no promise: the
// read begins after all its GETs have arrived, and each SET is overwritten by the next, so the last
// one stands for all.
#pragma once

#include <functional>
#include <string>
#include <unordered_map>
#include <vector>

#include "redis/job.h"
#include "redis/store_calls.h"
#include "topology/catalog.h"

namespace rift::redis {

class HotKeys {
 public:
  using Done = std::function<void(EncodedReply reply)>;
  // What the commands of one job have in common, beside their key.
  struct Kind {
    const topology::Keyspace* keyspace = nullptr;  // must live until send()
    Level level = Level::unspecified;
    Protocol protocol = Protocol::resp2;
    bool writes = false;
    friend bool operator==(const Kind&, const Kind&) = default;
  };

  // Whether the words are a GET or SET without options, which no limit refuses.
  static bool is_plain(const Words& words);
  // The keyspace must be ap with lww, and the words plain.
  void add(const Kind& kind, const Words& words, Done done);
  // Ends the round.
  void send(StoreCalls& store, Rng& random, ReplyBudget& budget);
  std::uint64_t round() const { return round_; }  // from 1

 private:
  struct Group {
    Kind kind;
    Words words;  // of the last command
    std::vector<Done> waiting{};
  };

  std::vector<Group> groups_;
  std::unordered_multimap<ByteView, std::size_t> by_key_;  // positions in groups_
  std::uint64_t round_ = 1;
};

}  // namespace rift::redis
