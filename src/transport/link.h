// Link: the connection on which this node sends one lane to one peer. It dials, sends the hello,
// waits until the peer accepts, then sends the frames of its queue. Only echoes come back: the peer
// sends its own frames on links that it dials. A broken link redials forever. The control lane's
// link also detects a silent or dead peer. Created by Transport; lives on the polling thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/log.h"
#include "rpc/loop.h"
#include "rpc/node_tls.h"
#include "transport/channel.h"
#include "transport/delivery.h"
#include "transport/lane_queue.h"

namespace rift::transport {

class Link {
 public:
  struct Options {
    NodeId peer;
    env::Lane lane = env::Lane::control;
    std::string address;
    std::shared_ptr<grpc::ChannelCredentials> tls{};  // null: plain text
    std::shared_ptr<rpc::NodeTls> certificates{};     // set with `tls`
    std::shared_ptr<LaneQueue> queue;
    std::shared_ptr<Delivery> delivery;
    rpc::Loop& loop;
    Log& log;
    std::function<Bytes()> hello;     // returns the current hello
    std::function<void()> on_silent;  // nothing arrives from the peer: reconnect all its lanes
    std::function<void()> on_up;      // the control lane is up: hurry the others
    std::function<void()> on_closed;  // close() has finished: destroy the link
  };
  static std::unique_ptr<Link> open(Options options);
  virtual ~Link() = default;

  virtual void pump() = 0;       // sends frames; call it when LaneQueue::push() has returned `wake`
  virtual void reconnect() = 0;  // drops the connection and dials a new one
  virtual void hurry() = 0;      // ends a pause between two attempts to connect
  virtual void close() = 0;      // calls on_closed when it has finished
};

}  // namespace rift::transport
