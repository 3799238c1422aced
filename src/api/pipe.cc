// KvService.Pipe: a stream of batches of operations. Each stream has its own sink for the node's
// replies. Each message from the client becomes one submit() to the node. The replies that gather
// while a message is written are sent as one message.
//
// Memory is bounded. If a stream has too many bytes in flight, its new requests are refused. If it
// has too many unsent replies, it is not read until they are sent; beyond a second limit, the
// answers of its reads are replaced by refusals.
#include <deque>
#include <unordered_map>

#include <fmt/format.h>
#include <google/protobuf/arena.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/async_stream.h>

#include "api/admission.h"
#include "api/backlog.h"
#include "api/call_reader.h"
#include "api/calls.h"
#include "api/errors.h"
#include "api/raw_messages.h"
#include "api/stream_calls.h"
#include "base/limits.h"
#include "base/slow_line.h"
#include "kv/weight.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "rpc/kv_messages.h"
#include "rpc/pipe.h"

namespace rift::api {
namespace {

namespace v1 = riftkv::v1;
using Kv = RawKv<v1::KvService>;

constexpr SinkId first_pipe_sink{2};  // after that of the unary calls
constexpr std::size_t streams_max = 4096;
// How many ids of a batch that is too large are refused one by one.
constexpr std::size_t refused_ids_max = 4 * limits::batch_ops_max;
constexpr std::size_t cancels_max = refused_ids_max;  // per message; further ones are ignored

struct PipeGrpc {
  using Context = grpc::ServerContext;
  using Stream = grpc::ServerAsyncReaderWriter<grpc::ByteBuffer, grpc::ByteBuffer>;
  using Status = grpc::Status;
  static constexpr auto overloaded = grpc::StatusCode::RESOURCE_EXHAUSTED;
};

class PipeCall final : public StreamCall<PipeCall, PipeGrpc> {
 public:
  PipeCall(Calls& owner, SinkId id) : StreamCall(owner, id) {
    static_cast<Kv&>(owner.service()).RequestPipe(&context_, &stream_, owner.queue(), owner.queue(), accepted_event());
  }

  void begin();
  // Accepts the stream all the same, so that say_closing() can tell the client to end it.
  void refuse() { begin(); }
  void accept_stream(const ClusterId& cluster);
  void wrote();
  void deliver(std::vector<AdmittedAnswer> answers);
  void drain();
  // The client must end a closing stream: see say_closing().
  void cancel() {
    if (!is_closing_) StreamCall::cancel();
  }

 private:
  struct AnnouncedAnswer {
    RequestId id;
    std::size_t bytes = 0;  // including the answers that are sent before it
  };
  // A request that was submitted and has not had its last answer.
  struct Open {
    std::size_t bytes = 0;
    bool is_watch = false;
    WatchBacklog backlog{};
    std::string keyspace{};            // of a watch
    AnswerReservation answer_place{};  // of a txn
  };

  void read_done(bool ok);
  void read();
  void take(v1::PipeRequest& batch);
  bool take_one(std::uint64_t id, v1::Operation& operation, std::vector<Request>& requests);
  void cancel_some(const v1::PipeRequest& batch);
  void close(std::unordered_map<std::uint64_t, Open>::iterator open);
  void refuse_all(const v1::PipeRequest& batch, Code code, const std::string& why);
  void reply(AdmittedAnswer answer);
  void reply(Response response) { reply(AdmittedAnswer{.response = std::move(response)}); }
  void announce();
  void write();
  bool is_idle() const { return can_write() && open_.empty() && outbox_.empty(); }
  void finish_if_idle();
  void say_closing();

  access::Caller caller_;
  google::protobuf::Arena read_arena_;
  google::protobuf::Arena write_arena_;
  grpc::ByteBuffer incoming_;
  std::unordered_map<std::uint64_t, Open> open_;  // by request id
  std::size_t open_bytes_ = 0;
  std::size_t open_watches_ = 0;
  std::deque<AdmittedAnswer> outbox_;
  std::size_t outbox_bytes_ = 0;
  CallReader reader_{owner_.context(), context_};
  std::size_t writing_bytes_ = 0;        // of the message that is being written
  std::vector<AnnouncedAnswer> coming_;  // large answers in the outbox, not announced yet
  std::uint64_t taken_ = 0;              // messages read, all of whose operations were handled
  bool is_reading_ = false;
  bool has_read_all_ = false;
  bool is_closing_ = false;  // ignore what is still read
  bool has_said_closing_ = false;
  Tag<PipeCall> read_done_{this, &PipeCall::read_done};
};

void PipeCall::begin() {
  caller_ = identify(owner_.context(), context_);
  if (const auto known = owner_.gate().admit(caller_); !known) return finish(to_status(known.error()));
  owner_.find_cluster(id_);
}

// Confirms the stream with the id of the cluster. The SDK sends nothing before that.
void PipeCall::accept_stream(const ClusterId& cluster) {
  if (is_finishing_) return;
  context_.AddInitialMetadata(rpc::pipe_accepted_key, to_string(cluster));
  write_metadata();
  is_closing_ = owner_.is_draining();  // closing is announced next, because no request is open
  if (!is_closing_) attach();
  read();
}

void PipeCall::read() {
  if (is_reading_ || has_read_all_ || is_finishing_ || outbox_bytes_ > limits::connection_in_flight_bytes_max) return;
  if (!outbox_.empty() && owner_.context().answers->is_tight()) return;
  incoming_.Clear();
  is_reading_ = true;
  ++pending_;
  stream_.Read(&incoming_, static_cast<Event*>(&read_done_));
}

void PipeCall::read_done(bool ok) {
  --pending_;
  is_reading_ = false;
  if (ok && is_closing_) {
    read();
  } else if (ok && !is_finishing_) {
    v1::PipeRequest& batch = *v1::PipeRequest::default_instance().New(&read_arena_);
    if (const grpc::Status decoded = decode_request(incoming_, batch); decoded.ok()) {
      ++taken_;
      take(batch);
    } else {
      finish(decoded);
    }
    read_arena_.Reset();  // the next read may have to wait
    read();
  } else {
    has_read_all_ = true;
    finish_if_idle();
  }
  remove_if_ended();
}

void PipeCall::take(v1::PipeRequest& batch) {
  // An id costs the client a byte, and its refusal costs hundreds. So a batch with far too many
  // ids ends the stream instead of being refused id by id.
  if (static_cast<std::size_t>(batch.ids_size()) > refused_ids_max) {
    ++owner_.gate().refusals().batch_size;
    return finish(
        {grpc::StatusCode::INVALID_ARGUMENT, fmt::format("too_large: {} ids; a batch can have at most {} operations",
                                                         batch.ids_size(), limits::batch_ops_max)});
  }
  cancel_some(batch);
  if (owner_.is_draining()) return refuse_all(batch, Code::not_ready, why_stopping);
  if (batch.ids_size() != batch.operations_size()) {
    return refuse_all(batch, Code::invalid,
                      fmt::format("the batch has {} ids for {} operations; each operation needs exactly one id",
                                  batch.ids_size(), batch.operations_size()));
  }
  // Counts only keys and the values of puts, and programs may rely on that. take_one() bounds the
  // memory of all operations, whatever their kind.
  std::size_t bytes = 0;
  for (const v1::Operation& operation : batch.operations())
    bytes += operation.key().size() + operation.put().value().size();
  if (static_cast<std::size_t>(batch.ids_size()) > limits::batch_ops_max || bytes > limits::batch_bytes_max) {
    ++owner_.gate().refusals().batch_size;
    return refuse_all(batch, Code::too_large,
                      fmt::format("a batch can have at most {} operations and {} bytes", limits::batch_ops_max,
                                  limits::batch_bytes_max));
  }
  std::vector<Request> requests;
  requests.reserve(static_cast<std::size_t>(batch.ids_size()));
  for (int i = 0; i < batch.ids_size(); ++i) {
    if (!take_one(batch.ids(i), *batch.mutable_operations(i), requests)) return;
  }
  if (!requests.empty()) owner_.front().submit(id_, std::move(requests));
  write();
}

// Returns false if the stream was ended. Then nothing of the batch may be submitted.
bool PipeCall::take_one(std::uint64_t id, v1::Operation& operation, std::vector<Request>& requests) {
  auto request = rpc::to_request(RequestId(id), operation);
  if (const auto admitted = request ? admit(owner_.gate(), caller_, *request) : Result<void>(); !admitted)
    request = Failed(admitted.error());
  const bool is_watch = request && request->verb == Verb::watch;
  const std::size_t bytes = request ? weight_in_flight(*request) : 0;
  // The client could not tell the answers of two operations with one id apart.
  if (!open_.emplace(id, Open{.bytes = bytes, .is_watch = is_watch}).second) {
    finish({grpc::StatusCode::INVALID_ARGUMENT,
            fmt::format("invalid: operation id {} is already in use on this stream", id)});
    return false;
  }
  if (request && open_bytes_ > 0 && open_bytes_ + bytes > limits::connection_in_flight_bytes_max) {
    ++owner_.gate().refusals().bytes_in_flight;
    request = fail(Code::overloaded,
                   fmt::format("more than {} bytes in flight in this stream", limits::connection_in_flight_bytes_max));
  }
  if (is_watch && open_watches_ >= limits::watches_per_connection_max) {
    ++owner_.gate().refusals().streams;
    request =
        fail(Code::overloaded, fmt::format("too many watches: {} are already open on this stream", open_watches_));
  }
  auto place = request ? reserve_answer(*owner_.context().answers, *request) : AnswerReservation();
  if (!place) request = Failed(place.error());
  if (!request) {
    open_.erase(id);
    reply(rift::refuse(RequestId(id), request.error().code, std::move(request.error().detail)));
    return true;
  }
  open_bytes_ += bytes;
  if (*place) open_.at(id).answer_place = std::move(*place);
  if (is_watch) ++open_watches_;
  if (is_watch) open_.at(id).keyspace = request->keyspace;
  if (is_watch && request->operands) open_.at(id).backlog = WatchBacklog(request->operands->revision);
  requests.push_back(std::move(*request));
  return true;
}

void PipeCall::close(std::unordered_map<std::uint64_t, Open>::iterator open) {
  open_bytes_ -= open->second.bytes;
  if (open->second.is_watch) --open_watches_;
  open_.erase(open);
}

void PipeCall::cancel_some(const v1::PipeRequest& batch) {
  std::vector<RequestId> cancelled;
  for (const std::uint64_t id : batch.cancels()) {
    const auto open = open_.find(id);
    if (open == open_.end() || cancelled.size() >= cancels_max) continue;
    close(open);
    cancelled.push_back(RequestId(id));
  }
  if (!cancelled.empty()) owner_.front().cancel(id_, std::move(cancelled));
}

void PipeCall::refuse_all(const v1::PipeRequest& batch, Code code, const std::string& why) {
  for (const std::uint64_t id : batch.ids()) {
    if (!open_.contains(id)) reply(rift::refuse(RequestId(id), code, why));
  }
  write();
}

void PipeCall::reply(AdmittedAnswer answer) {
  const std::size_t bytes = api::footprint(answer.response);
  outbox_bytes_ += bytes;
  if (bytes > small_message_bytes_max)
    coming_.push_back({.id = answer.response.id, .bytes = writing_bytes_ + outbox_bytes_});
  reader_.add(answer);
  outbox_.push_back(std::move(answer));
}

void PipeCall::deliver(std::vector<AdmittedAnswer> answers) {
  for (AdmittedAnswer& answer : answers) {
    const RequestId id = answer.response.id;
    const auto it = open_.find(id.value());
    if (it == open_.end()) continue;
    const std::string& watched = it->second.keyspace;
    if (auto allowed = watched.empty() ? Result<void>() : owner_.gate().admit(caller_, access::Role::read, watched);
        !allowed) {
      owner_.front().cancel(id_, {id});
      answer = {.response = rift::refuse(id, Code::denied, std::move(allowed.error().detail))};
    } else if (!answer.response.more) {
      const Code code = answer.response.code;
      bound_answer(answer, outbox_bytes_);
      if (answer.response.code != code) ++owner_.gate().refusals().slow_reader;
    } else if (!it->second.backlog.admit(answer, outbox_bytes_)) {
      ++owner_.gate().refusals().slow_reader;
      owner_.front().cancel(id_, {id});
      answer = {.response = it->second.backlog.refusal(id)};
    }
    if (!answer.response.more) close(it);
    reply(std::move(answer));
  }
  write();
  finish_if_idle();
}

// Announces all large answers before the first is sent, so that the client does not take the node
// for silent and repeat its requests while a slow line delivers them. Behind the first, the
// announcement of the others would come too late for that.
void PipeCall::announce() {
  write_arena_.Reset();
  auto* message = v1::PipeResponse::default_instance().New(&write_arena_);
  for (const AnnouncedAnswer& one : std::exchange(coming_, {})) {
    v1::Coming* coming = message->add_coming();
    coming->set_id(one.id.value());
    coming->set_bytes(one.bytes);
  }
  write_message(*message);
}

void PipeCall::write() {
  if (!can_write() || outbox_.empty()) return;
  if (!coming_.empty()) return announce();
  auto* message = v1::PipeResponse::default_instance().New(&write_arena_);
  std::size_t bytes = 0;
  while (!outbox_.empty() && static_cast<std::size_t>(message->ids_size()) < limits::batch_ops_max) {
    const std::size_t more = api::footprint(outbox_.front().response);
    if (bytes > 0 && (bytes + more > limits::batch_bytes_max || more > small_message_bytes_max)) break;
    bytes += more;
    reader_.begin_write(outbox_.front());
    message->add_ids(outbox_.front().response.id.value());
    rpc::fill(std::move(outbox_.front().response), *message->add_replies());
    outbox_.pop_front();
  }
  outbox_bytes_ -= bytes;
  writing_bytes_ = bytes;
  write_message(*message);
  write_arena_.Reset();  // gRPC has a copy, and the write may have to wait
}

void PipeCall::wrote() {
  reader_.end_write();
  writing_bytes_ = 0;
  write();
  read();  // it may have waited until replies were sent
  finish_if_idle();
}

void PipeCall::finish_if_idle() {
  if (!is_idle()) return;
  if (has_read_all_) return finish(grpc::Status::OK);
  if (owner_.is_draining()) say_closing();
}

// A watch does not end by itself, so end it here. The client continues it at another node.
void PipeCall::drain() {
  if (!is_attached()) return;  // ended, or not accepted yet: see accept_stream()
  std::vector<RequestId> watches;
  for (const auto& [id, open] : open_) {
    if (open.is_watch) watches.push_back(RequestId(id));
  }
  for (const RequestId id : watches) {
    close(open_.find(id.value()));
    reply(rift::refuse(id, Code::not_ready, why_stopping));
  }
  if (!watches.empty()) owner_.front().cancel(id_, std::move(watches));
  write();
  finish_if_idle();
}

// Tells the client that every request that was read has been answered, and that later ones are
// ignored. The client must end the stream: if the server closed the connection while data comes
// in, this last message could be lost.
void PipeCall::say_closing() {
  if (std::exchange(has_said_closing_, true)) return;
  is_closing_ = true;
  write_arena_.Reset();
  auto* message = v1::PipeResponse::default_instance().New(&write_arena_);
  message->mutable_closing()->set_requests_taken(taken_);
  write_message(*message);
}

}  // namespace

std::unique_ptr<Calls> make_pipe_calls(const Context& context, grpc::Service& kv) {
  return std::make_unique<StreamCalls<PipeCall>>(
      context, kv,
      StreamCalls<PipeCall>::Bounds{
          .first_sink = first_pipe_sink, .calls = context.usage->pipes, .calls_max = streams_max});
}

}  // namespace rift::api
