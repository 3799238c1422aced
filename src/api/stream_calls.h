// The common part of the streaming methods. StreamCalls accepts the calls of one method, gives
// each the id of a sink for the node's replies, and destroys it when no gRPC operation of it is
// pending. StreamCall manages the lifetime of one call; the derived class reads and writes its
// messages.
//
// Used on the polling thread. `Grpc` {Context, Stream, Status, overloaded} stands for gRPC's names,
// because no header of this folder includes gRPC.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "api/calls.h"
#include "api/raw_messages.h"

namespace rift::api {

// `Call` derives from StreamCall and adds deliver(answers) and drain().
template <class Call, class Service = grpc::Service>
class StreamCalls final : public Calls {
 public:
  struct Bounds {
    SinkId first_sink;
    std::atomic<std::size_t>& calls;  // of this kind, in all servers
    std::size_t calls_max = 0;        // more calls are ended as `overloaded`
  };
  StreamCalls(const Context& context, Service& service, Bounds bounds)
      : context_(context),
        service_(service),
        bounds_(bounds),
        next_sink_(bounds.first_sink.value() + context.sink_offset) {}

  void start() override { accept(); }
  void flush() override {
    for (const SinkId id : std::exchange(ended_, {})) calls_.erase(id);
  }
  void drain() override {
    is_draining_ = true;
    for (const auto& [id, call] : calls_) call->drain();
  }
  bool is_drained() const override { return open_count() == 0; }
  void stop() override {
    is_stopping_ = true;
    for (const auto& [id, call] : calls_) call->cancel();
  }

  void accept() {
    if (is_stopping_) return;
    const SinkId id(next_sink_++);
    calls_.emplace(id, std::make_unique<Call>(*this, id));
  }
  void attach(SinkId id) {
    context_.front->attach(id, std::make_unique<PostingSink>(context_, [this, id](std::vector<AdmittedAnswer> answers) {
                             const auto it = calls_.find(id);
                             if (it != calls_.end()) it->second->deliver(std::move(answers));
                           }));
  }
  // Calls Call::accept_stream() with the id of the node's cluster, or zero while it belongs to
  // none. A node never leaves its cluster, so the id is kept once it is known.
  void find_cluster(SinkId id) {
    if (!context_.cluster->is_zero()) return calls_.at(id)->accept_stream(*context_.cluster);
    const auto found = [this, id](const ClusterId& cluster) {
      *context_.cluster = cluster;
      const auto it = calls_.find(id);
      if (it != calls_.end()) it->second->accept_stream(cluster);
    };
    context_.post_admin([found, mailbox = context_.loop->mailbox()](Admin& admin) {
      admin.identity([found, mailbox](const Result<NodeIdentity>& identity) {
        mailbox->post([found, cluster = identity ? identity->cluster : ClusterId()] { found(cluster); });
      });
    });
  }
  void remove_later(SinkId id) { ended_.push_back(id); }
  template <class Visitor>
  void visit(const Visitor& visitor) {
    for (const auto& [id, call] : calls_) visitor(*call);
  }
  std::size_t open_count() const {
    const auto is_open = [](const auto& call) { return call.second->is_open(); };
    return static_cast<std::size_t>(std::count_if(calls_.begin(), calls_.end(), is_open));
  }
  // Counts a call that has arrived. Returns false if it is one too many.
  bool count_call() { return ++bounds_.calls <= bounds_.calls_max; }
  bool is_half_full() const { return bounds_.calls > bounds_.calls_max / 2; }
  void forget_call() { --bounds_.calls; }
  bool is_draining() const { return is_draining_; }
  const Context& context() const { return context_; }
  RequestHandler& front() { return *context_.front; }
  access::Gate& gate() { return *context_.gate; }
  Service& service() { return service_; }
  grpc::ServerCompletionQueue* queue() { return context_.queue; }

 private:
  const Context context_;
  Service& service_;
  const Bounds bounds_;
  std::map<SinkId, std::unique_ptr<Call>> calls_;
  std::vector<SinkId> ended_;  // to be destroyed by flush()
  std::uint64_t next_sink_;
  bool is_draining_ = false;
  bool is_stopping_ = false;
};

// `Self` derives from this class and has three functions: begin() is called when the call
// arrives, refuse() if it arrives while the server drains, and wrote() when the next message can
// be written. Its constructor requests the call from gRPC, with accepted_event().
template <class Self, class Grpc, class Service = grpc::Service>
class StreamCall {
 public:
  using Calls = StreamCalls<Self, Service>;
  using Status = typename Grpc::Status;

  // Does not cancel a call that is finishing: it may end within the server's grace period.
  void cancel() {
    if (is_open_ && !is_finishing_) context_.TryCancel();
  }
  bool is_open() const { return is_open_; }  // accepted and not ended

 protected:
  StreamCall(Calls& owner, SinkId id) : owner_(owner), id_(id) {
    ++pending_;  // accepted
    context_.AsyncNotifyWhenDone(static_cast<Event*>(&call_done_));
  }
  ~StreamCall() {
    if (has_arrived_) owner_.forget_call();
  }

  Event* accepted_event() { return &accepted_; }
  // Call this before the first request is submitted: its answers go to the sink.
  void attach() {
    is_attached_ = true;
    owner_.attach(id_);
  }
  bool is_attached() const { return is_attached_; }
  bool can_write() const { return !is_writing_ && !is_finishing_; }
  // Call this before the first message.
  void write_metadata() {
    is_writing_ = true;
    ++pending_;
    stream_.SendInitialMetadata(static_cast<Event*>(&write_done_));
  }
  template <class Message>
  void write_message(const Message& message) {
    is_writing_ = true;
    ++pending_;
    stream_.Write(encode_response(message), static_cast<Event*>(&write_done_));
  }
  // Ends the call after the current write.
  void finish(const Status& status) {
    if (is_finishing_) return;
    is_finishing_ = true;
    if (is_writing_) {
      ending_ = status;
    } else {
      send_status(status);
    }
  }
  void remove_if_ended() {
    if (pending_ == 0) owner_.remove_later(id_);
  }

  Calls& owner_;
  const SinkId id_;
  typename Grpc::Context context_;
  typename Grpc::Stream stream_{&context_};
  // Pending gRPC operations. Count each one here before it starts; its handler must count it down
  // and end with remove_if_ended().
  int pending_ = 0;
  bool is_finishing_ = false;

 private:
  Self& self() { return static_cast<Self&>(*this); }
  void send_status(const Status& status) {
    ++pending_;
    stream_.Finish(status, static_cast<Event*>(&finished_));
  }

  void accepted(bool ok) {
    --pending_;
    if (!ok) return owner_.remove_later(id_);  // the server shuts down; call_done() never follows
    ++pending_;                                // call_done
    has_arrived_ = is_open_ = true;
    const bool has_room = owner_.count_call();
    owner_.accept();
    if (owner_.is_draining()) return self().refuse();
    if (has_room) return self().begin();
    ++owner_.gate().refusals().streams;
    finish({Grpc::overloaded, "overloaded: too many streams"});
  }
  void write_done(bool ok) {
    --pending_;
    is_writing_ = false;
    if (!ok) {
      context_.TryCancel();
    } else if (ending_) {
      send_status(*std::exchange(ending_, std::nullopt));
    } else {
      self().wrote();
    }
    remove_if_ended();
  }
  void finished(bool) {
    --pending_;
    remove_if_ended();
  }
  // The call has ended, by either side. Nobody waits for the answers to its open requests.
  void call_done(bool) {
    --pending_;
    is_finishing_ = true;
    if (is_attached_) owner_.front().detach(id_);
    is_attached_ = false;
    is_open_ = false;
    remove_if_ended();
  }

  bool has_arrived_ = false;
  bool is_open_ = false;
  bool is_attached_ = false;
  bool is_writing_ = false;
  std::optional<Status> ending_;  // the status to send after the current write
  Tag<StreamCall> accepted_{this, &StreamCall::accepted};
  Tag<StreamCall> write_done_{this, &StreamCall::write_done};
  Tag<StreamCall> finished_{this, &StreamCall::finished};
  Tag<StreamCall> call_done_{this, &StreamCall::call_done};
};

}  // namespace rift::api
