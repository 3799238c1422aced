// The interface between a Server and its parts, one for each kind of call. The
// functions of Calls run on the polling thread, except start(), which is called before the thread
// exists.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "access/gate.h"
#include "base/log.h"
#include "kv/admin.h"
#include "kv/reply_budget.h"
#include "kv/request_handler.h"
#include "rpc/accepted_sockets.h"
#include "rpc/expiry_watch.h"
#include "rpc/loop.h"

namespace grpc {
class ServerBuilder;
class ServerCompletionQueue;
class Service;
}  // namespace grpc

namespace rift::api {

using rpc::Event;
using rpc::Loop;
using rpc::Mailbox;
using rpc::Tag;

// What the servers of a node hold together, so that each limit is for the whole node. Bytes and
// pages are checked first and counted then, so each server may pass their limits by one call.
struct Usage {
  std::atomic<std::size_t> unary_bytes{0};  // of requests
  std::atomic<std::size_t> pages{0};        // of keys, which administrative calls are reading
  std::atomic<std::size_t> pipes{0};
  std::atomic<std::size_t> watches{0};
  std::atomic<std::size_t> health_watches{0};
  std::atomic<std::size_t> reflections{0};
};

struct Context {
  Loop* loop = nullptr;
  grpc::ServerCompletionQueue* queue = nullptr;  // the queue of `loop`
  RequestHandler* front = nullptr;               // the node, which takes the clients' requests
  PostAdmin post_admin;                          // calls the node's Admin on the shard's thread
  Log* log = nullptr;
  access::Gate* gate = nullptr;
  std::shared_ptr<ReplyBudget> answers;  // shared by all ports
  rpc::AcceptedSockets* sockets = nullptr;
  rpc::ExpiryWatch* expiry = nullptr;  // null without TLS
  Usage* usage = nullptr;
  std::uint64_t sink_offset = 0;  // keeps the sinks of this server apart from another's
  // Used by the polling thread only. Zero: the node belongs to no cluster, or it is not known
  // yet.
  std::shared_ptr<ClusterId> cluster = std::make_shared<ClusterId>();
};

class Calls {
 public:
  virtual ~Calls() = default;
  virtual void start() = 0;
  // Called after each drain of the completion queue: submits the collected requests, and destroys
  // the calls that have ended.
  virtual void flush() {}
  // The node is stopping. Refuses new requests as `not_ready`; open ones may still be answered.
  virtual void drain() {}
  // Whether no request waits for an answer. Server does not wait for calls that keep this default.
  virtual bool is_drained() const { return true; }
  // Accepts no more calls and ends the open ones without an answer.
  virtual void stop() = 0;
};

constexpr const char* why_stopping = "this node is stopping";

// `kv` is a RawKv, which these three share.
std::unique_ptr<Calls> make_unary_calls(const Context& context, grpc::Service& kv);
std::unique_ptr<Calls> make_pipe_calls(const Context& context, grpc::Service& kv);
std::unique_ptr<Calls> make_watch_calls(const Context& context, grpc::Service& kv);

class Services : public Calls {
 public:
  virtual grpc::Service& service() = 0;
};

struct Addresses {
  std::string client;
  std::string peer;
};
// `addresses` is read at each call, because Api::set_addresses() may change it. It must outlive the
// services.
std::unique_ptr<Services> make_admin_calls(const Context& context, const Addresses& addresses);

// Registers itself for all methods that no other service has.
std::unique_ptr<Calls> make_reflection_calls(const Context& context, grpc::ServerBuilder& builder);

class Health : public Services {
 public:
  virtual void set_ready(bool ready) = 0;
};
std::unique_ptr<Health> make_health_calls(const Context& context);

// Takes the replies of a round on the shard's thread, and passes them to `receive` on the polling
// thread. Each reply occupies its part of the memory for answers (ReplyBudget) until it is sent.
class PostingSink final : public ReplySink {
 public:
  using Receive = std::function<void(std::vector<AdmittedAnswer>)>;
  PostingSink(const Context& context, Receive receive)
      : mailbox_(context.loop->mailbox()), room_(context.answers), receive_(std::move(receive)) {}
  void deliver(std::vector<Response> responses) override {
    std::vector<AdmittedAnswer> answers;
    answers.reserve(responses.size());
    for (Response& response : responses) answers.push_back(room_->admit(std::move(response)));
    mailbox_->post([receive = receive_, answers = std::move(answers)]() mutable { receive(std::move(answers)); });
  }

 private:
  std::shared_ptr<Mailbox> mailbox_;
  std::shared_ptr<ReplyBudget> room_;
  Receive receive_;
};

}  // namespace rift::api
