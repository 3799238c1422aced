// A message between simulated nodes as the page shows it, and its words. Pure functions.
#pragma once

#include <string>

#include "chaos/fault/fault.h"
#include "topology/catalog.h"
#include "wire/ap_messages.h"
#include "wire/cp_messages.h"
#include "wire/node_messages.h"

namespace rift::chaos::lab {

// People can hide all but the notable messages.
enum class Layer : std::uint8_t { notable, load, heartbeat };

struct Gist {
  Layer layer = Layer::heartbeat;
  std::string_view kind = "heartbeat";  // one of those in page/types.js
  std::string_view label{};
  std::string words{};  // a sentence
};

struct Message {
  std::uint64_t id = 0;  // 0: a step of a trail that is on no link between nodes
  fault::Link link{};    // NodeId() is the client
  Time sent{};
  Time ends{};  // when it arrives, or is dropped
  bool is_dropped = false;
  const topology::Keyspace* keyspace = nullptr;    // null: it is for the node itself
  const topology::Partition* partition = nullptr;  // of that keyspace, between its replicas
  Gist gist{};
  std::size_t count = 1;  // of messages with this label that travel together
};

Gist gist_of(const wire::CpMessage& message, fault::Link link);
Gist gist_of(const wire::ApMessage& message, fault::Link link);
Gist gist_of(const wire::NodeMessage& message, fault::Link link);
// A request with Verb::two_phase to this partition, and the reply to it.
Gist gist_of_phase(const Request& request, const std::string& partition, fault::Link link);
Gist gist_of_reply(const Request& request, const Response& reply, const std::string& partition, fault::Link link);
std::string_view phase_in(const raft::Entry& entry);  // "prepare"; empty: no step of a transaction
std::string in_words(const raft::Entry& entry);       // "put my-cart"
std::string in_words(const Message& message);

}  // namespace rift::chaos::lab
