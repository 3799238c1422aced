// The clusters of the tests of routing and forwarding.
#pragma once

#include <gmock/gmock.h>

#include "base/limits.h"
#include "cp/write/proposals.h"
#include "tests/kit/node_ids.h"
#include "tests/unit/node/node_world.h"

namespace rift::node {

// n1 alone, which serves keyspaces of both modes itself.
struct Alone : NodeWorld {
  Alone() {
    topology::Catalog catalog = first_catalog(1);
    add(catalog, "bank", Mode::cp, {{n1}});
    add(catalog, "carts", Mode::ap, {{n1}});
    found(catalog);
    map = catalog;
  }
  topology::Catalog map;
};

// n1 with two keyspaces that only other nodes own, and a cp keyspace "all" on n1, n2 and n3. The
// test plays the others: n2 and n3, or more of them.
struct WithOthers : NodeWorld {
  explicit WithOthers(const std::vector<NodeId>& others = {n2, n3}) {
    map = first_catalog(static_cast<std::uint32_t>(others.size()) + 1);
    add(map, "bank", Mode::cp, {others});
    add(map, "carts", Mode::ap, {others});
    add(map, "all", Mode::cp, {{n1, n2, n3}});
    for (const NodeId other : others) play(other);
    found(map);
  }
  Request forwarded(NodeId to, Request request) {
    const std::size_t before = forwards_to(to).size();
    last = submit(std::move(request));
    settle();
    const auto forwards = forwards_to(to);
    EXPECT_EQ(forwards.size(), before + 1);
    return forwards.empty() ? Request() : forwards.back();
  }
  void answer(NodeId from, RequestId id, Code code = Code::ok, NodeId leader = NodeId()) {
    Response response = refuse(id, code, "as the test says");
    response.receipt.leader = leader;
    response.receipt.served_by = from;
    say(from, PartitionId(), wire::ForwardReply{.response = std::move(response)});
    settle();
  }
  // Tells n1 that n2 is the leader of "all".
  void hear_leader() { say(n2, partition_of(map, "all"), wire::encode_message(raft::Heartbeat{.term = Term(1000)})); }

  topology::Catalog map;
  RequestId last;
};

// --- served here ---------------------------------------------------------------------------------

}  // namespace rift::node
