// What the sessions of one node share. The Gateway owns it.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "access/gate.h"
#include "redis/census.h"
#include "redis/claims.h"
#include "redis/cp_queue.h"
#include "redis/hot_keys.h"
#include "redis/lua/interpreter.h"
#include "redis/script_cache.h"
#include "redis/walks.h"

namespace rift::redis {

class Session;
using SessionId = std::uint64_t;

struct ReplyOptions {
  std::shared_ptr<ReplyBudget> budget = std::make_shared<ReplyBudget>();
  // Called on the thread that sweeps the budget. It must post Session::drop_if_too_slow().
  std::function<void(SessionId)> on_slow = [](SessionId) {};
};

struct Shared {
  Shared(NodeId self, std::uint64_t seed, access::Gate::Options access, ReplyOptions reply_options)
      : node(self), random(seed), gate(std::move(access)), replies(std::move(reply_options)) {}

  const NodeId node;
  Rng random;
  access::Gate gate;
  const ReplyOptions replies;
  StoreCalls store;
  HotKeys hot_keys;
  PageCache pages;
  Claims claims;
  Cursors cursors{random};
  Walks walks{store, cursors, *replies.budget};
  ScriptCache scripts;
  ScriptRuntime script_runtime;
  std::size_t prefetchers = 0;
  std::shared_ptr<const topology::Catalog> catalog;  // null: the node is in no cluster yet
  std::vector<NodeId> older_members;                 // they cannot apply our txns
  bool has_bulk = false;                             // all members know bulk requests

  // The subscribers of each channel, and of each pattern.
  using Subscribers = std::map<Bytes, std::set<Session*>>;
  Subscribers by_channel;
  Subscribers by_pattern;
  std::vector<Publication> published;  // here, and yet to be sent to the other nodes
  Census census{*this};

  std::vector<SessionId> awake;  // sessions that have something to do
  std::map<SessionId, Session*> sessions;
  std::uint64_t commands = 0;

  // Destroyed first: a suspended run uses the other members while it ends.
  std::map<CpQueue::Options, CpQueue> queues;
};

}  // namespace rift::redis
