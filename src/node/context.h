// The services that most parts of a Node use. It only carries references to their constructors:
// each part keeps those that it needs, as const if it only reads. All of them outlive the part.
#pragma once

#include "node/env.h"
#include "node/loop/shard_loop.h"
#include "node/map/map_follower.h"
#include "node/routing/router.h"

namespace rift::node {

struct Context {
  Env& env;
  const Options& options;
  ShardLoop& loop;
  MapFollower& map;
  Router& router;
};

}  // namespace rift::node
