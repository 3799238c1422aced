// What the sessions of one node share. The Gateway owns it.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "access/gate.h"
#include "redis/claims.h"
#include "redis/cp_queue.h"
#include "redis/hot_keys.h"
#include "redis/script_cache.h"
#include "redis/walks.h"

namespace rift::redis {

class Session;
using SessionId = std::uint64_t;

struct Shared {
  Shared(NodeId self, std::uint64_t seed, access::Gate::Options access)
      : node(self), random(seed), gate(std::move(access)) {}

  const NodeId node;
  Rng random;
  access::Gate gate;
  StoreCalls store;
  std::map<CpQueue::Options, CpQueue> queues;
  HotKeys hot_keys;
  PageCache pages;
  Claims claims;
  Cursors cursors{random};
  Walks walks{store, cursors};
  ScriptCache scripts;
  std::shared_ptr<const topology::Catalog> catalog;  // null: the node is in no cluster yet
  std::vector<NodeId> older_members;                 // they cannot apply our txns
  bool has_bulk = false;                             // all members know bulk requests

  // The subscribers of each channel, and of each pattern.
  using Subscribers = std::map<Bytes, std::set<Session*>>;
  Subscribers by_channel;
  Subscribers by_pattern;
  std::vector<Publication> published;  // here, and yet to be sent to the other nodes

  std::vector<SessionId> awake;  // sessions that have something to do
  std::map<SessionId, Session*> sessions;
  std::uint64_t commands = 0;
};

}  // namespace rift::redis
