#include "client/stream.h"

#include <algorithm>
#include <optional>

#include <google/protobuf/arena.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/async_stream.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/steady.h"
#include "kv/answer_room.h"
#include "kv/weight.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "rpc/kv_messages.h"
#include "rpc/pipe.h"

namespace rift::client {

namespace v1 = riftkv::v1;

struct Stream::Call {
  explicit Call(const std::shared_ptr<grpc::Channel>& channel) : stub(v1::KvService::NewStub(channel)) {}

  grpc::ClientContext context;
  std::unique_ptr<v1::KvService::Stub> stub;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<v1::PipeRequest, v1::PipeResponse>> stream;
  google::protobuf::Arena read_arena;
  google::protobuf::Arena write_arena;
  v1::PipeResponse* incoming = nullptr;
  std::uint64_t batches = 0;           // written to the stream
  std::optional<std::uint64_t> taken;  // as reported by a stopping node, with its last message
  int pending = 0;                     // operations whose tags have not returned
  bool is_open = false;
  bool is_writing = false;
  // Writing has failed. The node's last messages may still be read.
  bool has_write_failed = false;
  bool is_broken = false;
};

Stream::Stream(Loop& loop, const Dialer& dialer, std::string address, std::shared_ptr<grpc::Channel> channel,
               Duration patience, const Listener& listener)
    : loop_(loop),
      dialer_(dialer),
      address_(std::move(address)),
      channel_(std::move(channel)),
      patience_(patience),
      listener_(listener) {}

Stream::~Stream() { ASSERT(call_ == nullptr || call_->pending == 0); }

void Stream::send(caller::Send one, Time now) { waiting_.push_back({.send = std::move(one), .since = now}); }

void Stream::cancel(RequestId id) {
  if (std::erase_if(waiting_, [id](const Waiting& waiting) { return waiting.send.request.id == id; }) > 0) return;
  const auto sent = sent_.find(id.value());
  if (sent == sent_.end()) return;
  forget(sent);
  cancels_.push_back(id.value());
}

void Stream::flush() {
  if ((waiting_.empty() && cancels_.empty()) || is_closed_) return;
  // Cancelled requests ended together with their stream.
  if (call_ == nullptr && waiting_.empty()) return;
  if (call_ == nullptr) return start();
  write();
}

bool Stream::is_open() const { return call_ != nullptr && call_->is_open && !call_->is_broken; }

void Stream::expire(Time now) {
  const Duration patience = is_open() ? Duration::max() : patience_;
  const auto is_over = [&](const Waiting& waiting) {
    return now - waiting.since >= std::min(waiting.send.request.budget, patience);
  };
  std::vector<Response> expired;
  for (const Waiting& waiting : waiting_) {
    if (!is_over(waiting)) continue;
    expired.push_back(refusal(waiting.send.request.id, Code::unreachable,
                              "request not sent in time: no connection, or too many requests in flight"));
  }
  if (expired.empty()) return;
  std::erase_if(waiting_, is_over);
  listener_.deliver(std::move(expired));
}

void Stream::renew(std::shared_ptr<grpc::Channel> channel) {
  channel_ = std::move(channel);
  if (call_ != nullptr) break_off();
  refuse_waiting("the client closed the connection; the request was not sent");
}

void Stream::close() {
  is_closed_ = true;
  waiting_.clear();
  sent_.clear();
  if (call_ != nullptr) break_off();
}

void Stream::start() {
  call_ = std::make_unique<Call>(channel_);
  dialer_.authorize(call_->context, address_);
  call_->stream = call_->stub->PrepareAsyncPipe(&call_->context, loop_.queue());
  ++call_->pending;
  call_->stream->StartCall(static_cast<Event*>(&started_));
}

void Stream::started(bool ok) {
  --call_->pending;
  if (!ok || call_->is_broken) {
    break_off();
    return destroy_if_ended();
  }
  ++call_->pending;
  call_->stream->ReadInitialMetadata(static_cast<Event*>(&accepted_));
}

// Send nothing before the node accepts the stream. Otherwise requests that no node has seen would
// end as unknown.
void Stream::accepted(bool ok) {
  --call_->pending;
  if (!ok || call_->is_broken || !is_accepted()) {
    break_off();
    return destroy_if_ended();
  }
  call_->is_open = true;
  silence_.hear(steady_now());
  read();
  write();
}

bool Stream::is_accepted() const {
  const auto& metadata = call_->context.GetServerInitialMetadata();
  const auto said = metadata.find(rpc::pipe_accepted_key);
  if (said == metadata.end()) return false;
  return cluster_.is_zero() || said->second == rpc::pipe_accepted_by_any || said->second == to_string(cluster_);
}

void Stream::read() {
  call_->read_arena.Reset();
  call_->incoming = v1::PipeResponse::default_instance().New(&call_->read_arena);
  ++call_->pending;
  call_->stream->Read(call_->incoming, static_cast<Event*>(&received_));
}

void Stream::received(bool ok) {
  --call_->pending;
  if (ok && call_->incoming->has_closing()) call_->taken = call_->incoming->closing().requests_taken();
  if (!ok || call_->taken || call_->is_broken) {
    break_off();
    return destroy_if_ended();
  }
  const Time now = steady_now();
  silence_.hear(now);
  for (const v1::Coming& coming : call_->incoming->coming()) {
    const auto sent = sent_.find(coming.id());
    if (sent == sent_.end()) continue;
    const std::size_t bytes = std::min<std::size_t>(coming.bytes(), connection_answer_bytes_max);
    line_.announce(RequestId(coming.id()), bytes, now);
    listener_.announce({.from = sent->second.node, .id = RequestId(coming.id()), .bytes = bytes});
  }
  std::vector<Response> responses;
  const int count = std::min(call_->incoming->ids_size(), call_->incoming->replies_size());
  responses.reserve(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i) {
    const RequestId id(call_->incoming->ids(i));
    line_.arrive(id);  // even if the request was cancelled, its answer took time on the line
    const auto sent = sent_.find(id.value());
    if (sent == sent_.end()) continue;
    responses.push_back(rpc::to_response(id, *call_->incoming->mutable_replies(i)));
    // 0 for a watch: how long its answer takes says nothing about the line.
    const std::size_t request_bytes = sent->second.request_bytes;
    if (request_bytes > 0) silence_.learn(request_bytes + weight(responses.back()), now - sent->second.at);
    if (!responses.back().more) forget(sent);
  }
  read();
  if (!responses.empty()) listener_.deliver(std::move(responses));
  write();  // room has become free
}

void Stream::write() {
  if (!call_->is_open || call_->has_write_failed || call_->is_broken || call_->is_writing) return;
  call_->write_arena.Reset();
  auto* batch = v1::PipeRequest::default_instance().New(&call_->write_arena);
  std::size_t bytes = 0;
  const std::uint64_t number = call_->batches + 1;
  for (const std::uint64_t id : std::exchange(cancels_, {})) batch->add_cancels(id);
  while (!waiting_.empty() && static_cast<std::size_t>(batch->ids_size()) < limits::batch_ops_max) {
    const Request& request = waiting_.front().send.request;
    const std::size_t more = weight_in_flight(request);
    if (bytes > 0 && bytes + more > limits::batch_bytes_max) break;
    // The node starts a batch only once all of it has arrived. Send large requests alone, so that
    // they do not delay each other.
    if (bytes > 0 && footprint(request) > small_message_bytes_max) break;
    // The server refuses what exceeds this limit, so keep it waiting here.
    if (sent_bytes_ > 0 && sent_bytes_ + more > limits::connection_in_flight_bytes_max) break;
    batch->add_ids(request.id.value());
    rpc::fill(request, *batch->add_operations());
    note_sent(waiting_.front().send, number);
    bytes += more;
    waiting_.pop_front();
  }
  if (batch->ids_size() == 0 && batch->cancels_size() == 0) return;
  call_->batches = number;
  call_->is_writing = true;
  ++call_->pending;
  call_->stream->Write(*batch, static_cast<Event*>(&wrote_));
}

void Stream::note_sent(const caller::Send& one, std::uint64_t batch) {
  const Time now = steady_now();
  // A watch stays open for as long as its client likes, so it does not count as under way.
  const std::size_t request_bytes = one.request.verb == Verb::watch ? 0 : footprint(one.request);
  if (line_.bytes() == 0 || request_bytes > small_message_bytes_max) silence_.load(now);
  const std::size_t bytes = weight_in_flight(one.request);
  sent_.emplace(one.request.id.value(),
                Sent{.node = one.node, .bytes = bytes, .request_bytes = request_bytes, .batch = batch, .at = now});
  sent_bytes_ += bytes;
  line_.send(request_bytes);
}

void Stream::forget(std::unordered_map<std::uint64_t, Sent>::iterator sent) {
  sent_bytes_ -= sent->second.bytes;
  line_.settle(sent->second.request_bytes);
  sent_.erase(sent);
}

void Stream::wrote(bool ok) {
  --call_->pending;
  call_->is_writing = false;
  if (call_->is_broken) return destroy_if_ended();
  if (!ok) call_->has_write_failed = true;
  write();
}

// Ends the stream, and answers every request once.
void Stream::break_off() {
  if (call_->is_broken) return;
  const bool was_open = call_->is_open;
  call_->is_broken = true;
  call_->context.TryCancel();
  if (is_closed_) return;
  std::vector<Response> answers;
  for (const auto& [id, sent] : sent_) {
    const bool was_taken = !call_->taken || sent.batch <= *call_->taken;
    answers.push_back(
        was_taken ? refusal(RequestId(id), Code::disconnected, "the connection broke before the response arrived")
                  : refusal(RequestId(id), Code::not_ready, "the node is stopping and did not accept this request"));
  }
  sent_.clear();
  sent_bytes_ = 0;
  line_ = {};
  cancels_.clear();
  if (!answers.empty()) listener_.deliver(std::move(answers));
  refuse_waiting(was_open ? "the connection broke; the request was not sent" : "no connection");
}

void Stream::refuse_waiting(const std::string& why) {
  std::vector<Response> answers;
  for (const Waiting& waiting : std::exchange(waiting_, {}))
    answers.push_back(refusal(waiting.send.request.id, Code::unreachable, why));
  if (!answers.empty()) listener_.deliver(std::move(answers));
}

Response Stream::refusal(RequestId id, Code code, const std::string& why) const {
  return refuse(id, code, address_ + ": " + why);
}

// Destroys a broken call once its last tag has returned. Requests queued since open a new stream.
void Stream::destroy_if_ended() {
  if (call_->pending > 0) return;
  call_.reset();
  flush();
}

}  // namespace rift::client
