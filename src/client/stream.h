// One Pipe stream to one address. It is opened when there is something to send, and opened again
// after a failure once there is something to send again. Nothing is sent before the node has
// accepted the stream. Requests that arrive during a write leave together as the next batch.
//
// The stream knows exactly what was sent. A request that was not is answered with `unreachable`
// (not done). One that was sent before the stream broke is answered with `disconnected` (unknown),
// or with `not_ready` (not done) if a stopping node says that it did not take it. Polling thread
// only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/time.h"
#include "caller/line.h"
#include "caller/operation.h"
#include "client/channel.h"
#include "client/silence.h"
#include "rpc/loop.h"

namespace grpc {
class Channel;
}

namespace rift::client {

using rpc::Event;
using rpc::Loop;
using rpc::Tag;

// The node has announced a large answer.
struct AnnouncedAnswer {
  NodeId from;
  RequestId id;
  std::size_t bytes = 0;  // including the answers that come before it
};

class Stream {
 public:
  struct Listener {
    // Called by expire() and renew(), and by the loop.
    std::function<void(std::vector<Response>)> deliver;
    std::function<void(const AnnouncedAnswer&)> announce;
  };
  // If the node does not accept the stream within `patience`, waiting requests are answered with
  // `unreachable`: another node may be faster. `listener` must outlive the stream.
  Stream(Loop& loop, const Dialer& dialer, std::string address, std::shared_ptr<grpc::Channel> channel,
         Duration patience, const Listener& listener);
  ~Stream();

  // From the next connection on, a node of another cluster is not accepted: it may have taken over
  // the address.
  void expect(const ClusterId& cluster) { cluster_ = cluster; }
  // Queues the request until flush().
  void send(caller::Send one, Time now);
  void flush();
  // Delivers nothing more for this request. The node learns of it at the next flush().
  void cancel(RequestId id);
  // Answers requests that could not be sent in time.
  void expire(Time now);
  // Whether a request is waiting or unanswered.
  bool is_awaited() const { return !waiting_.empty() || !sent_.empty(); }
  // Judges whether the node has gone silent, by the state of the small connection to it.
  Verdict judge(bool is_connected, Time now) { return silence_.look(is_connected, line_.bytes(), now); }
  bool is_open() const;
  // Ends the stream as if the connection had broken. The next one uses this channel.
  void renew(std::shared_ptr<grpc::Channel> channel);
  // Cancels the stream and delivers nothing more. Drain the completion queue before destroying this
  // object.
  void close();

 private:
  struct Call;  // one run of the stream
  struct Waiting {
    caller::Send send;
    Time since;
  };
  struct Sent {
    NodeId node;
    std::size_t bytes = 0;          // as weight_in_flight() counts them
    std::size_t request_bytes = 0;  // as line_ counts them; 0 for a watch
    std::uint64_t batch = 0;        // the position of its batch in the stream
    Time at;
  };

  void start();
  void write();
  void note_sent(const caller::Send& one, std::uint64_t batch);
  void forget(std::unordered_map<std::uint64_t, Sent>::iterator sent);
  void read();
  void break_off();
  void refuse_waiting(const std::string& why);
  Response refusal(RequestId id, Code code, const std::string& why) const;
  void destroy_if_ended();
  void started(bool ok);
  void accepted(bool ok);
  bool is_accepted() const;
  void wrote(bool ok);
  void received(bool ok);

  Loop& loop_;
  const Dialer& dialer_;
  const std::string address_;  // for messages
  std::shared_ptr<grpc::Channel> channel_;
  const Duration patience_;
  const Listener& listener_;
  std::unique_ptr<Call> call_;
  std::deque<Waiting> waiting_;
  std::vector<std::uint64_t> cancels_;            // still to be sent
  std::unordered_map<std::uint64_t, Sent> sent_;  // by request id, until the last answer
  std::size_t sent_bytes_ = 0;
  caller::Line line_;
  Silence silence_;
  bool is_closed_ = false;
  ClusterId cluster_;  // zero: any
  Tag<Stream> started_{this, &Stream::started};
  Tag<Stream> accepted_{this, &Stream::accepted};
  Tag<Stream> wrote_{this, &Stream::wrote};
  Tag<Stream> received_{this, &Stream::received};
};

}  // namespace rift::client
