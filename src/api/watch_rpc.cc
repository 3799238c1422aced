// KvService.Watch: one watch per call, for clients that do not use Pipe. Each call has its own sink
// for the node's replies. It ends with the last answer of the watch, or when the client cancels it.
#include <deque>

#include <grpcpp/server_context.h>
#include <grpcpp/support/async_stream.h>

#include "api/admission.h"
#include "api/backlog.h"
#include "api/call_reader.h"
#include "api/calls.h"
#include "api/errors.h"
#include "api/raw_messages.h"
#include "api/stream_calls.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "rpc/kv_messages.h"

namespace rift::api {
namespace {

namespace v1 = riftkv::v1;
using Kv = RawKv<v1::KvService>;

constexpr SinkId first_watch_sink{std::uint64_t{1} << 62};  // far above the sinks of pipes
constexpr std::size_t watch_calls_max = 4096;
constexpr RequestId only_request{1};

struct WatchGrpc {
  using Context = grpc::ServerContext;
  using Stream = grpc::ServerAsyncWriter<grpc::ByteBuffer>;
  using Status = grpc::Status;
  static constexpr auto overloaded = grpc::StatusCode::RESOURCE_EXHAUSTED;
};

class WatchCall final : public StreamCall<WatchCall, WatchGrpc> {
 public:
  WatchCall(Calls& owner, SinkId id) : StreamCall(owner, id) {
    static_cast<Kv&>(owner.service())
        .RequestWatch(&context_, &request_, &stream_, owner.queue(), owner.queue(), accepted_event());
  }

  void begin();
  void refuse() { end(Code::not_ready, why_stopping); }
  void wrote() {
    reader_.end_write();
    write();
  }
  void deliver(std::vector<AdmittedAnswer> answers);
  void drain();

 private:
  void end(Code code, std::string why);
  void take(AdmittedAnswer answer);
  void write();

  access::Caller caller_;
  std::string keyspace_;
  grpc::ByteBuffer request_;
  std::deque<AdmittedAnswer> outbox_;
  std::size_t outbox_bytes_ = 0;
  CallReader reader_{owner_.context(), context_};
  WatchBacklog backlog_;
  bool has_last_ = false;
};

void WatchCall::begin() {
  grpc::ByteBuffer received;
  received.Swap(&request_);  // a call that stays open must not keep it
  caller_ = identify(owner_.context(), context_);
  if (const auto known = owner_.gate().admit(caller_); !known) {
    // A message keeps the call open until the stranger reads it. A status does not.
    return owner_.is_half_full() ? finish(to_status(known.error())) : end(Code::denied, known.error().detail);
  }
  v1::ExecuteRequest asked;
  if (const grpc::Status decoded = decode_request(received, asked); !decoded.ok()) return finish(decoded);
  auto request = rpc::to_request(only_request, *asked.mutable_operation());
  if (request && request->verb != Verb::watch)
    request = fail(Code::invalid, "the Watch RPC accepts only a watch operation");
  if (!request) return end(request.error().code, std::move(request.error().detail));
  if (auto admitted = admit(owner_.gate(), caller_, *request); !admitted)
    return end(admitted.error().code, std::move(admitted.error().detail));
  keyspace_ = request->keyspace;
  attach();
  if (request->operands) backlog_ = WatchBacklog(request->operands->revision);
  std::vector<Request> requests;
  requests.push_back(std::move(*request));
  owner_.front().submit(id_, std::move(requests));
}

// A watch does not end by itself, so end it here. The client continues it at another node.
void WatchCall::drain() {
  if (!is_attached() || has_last_) return;
  owner_.front().cancel(id_, {only_request});
  end(Code::not_ready, why_stopping);
}

void WatchCall::end(Code code, std::string why) {
  take({.response = rift::refuse(only_request, code, std::move(why))});
  write();
}

void WatchCall::deliver(std::vector<AdmittedAnswer> answers) {
  for (AdmittedAnswer& answer : answers) {
    if (has_last_) break;
    if (auto allowed = owner_.gate().admit(caller_, access::Role::read, keyspace_); !allowed) {
      owner_.front().cancel(id_, {only_request});
      answer = {.response = rift::refuse(only_request, Code::denied, std::move(allowed.error().detail))};
    } else if (answer.response.more && !backlog_.admit(answer, outbox_bytes_)) {
      ++owner_.gate().refusals().slow_reader;
      owner_.front().cancel(id_, {only_request});
      answer = {.response = backlog_.refusal(only_request)};
    }
    take(std::move(answer));
  }
  write();
}

void WatchCall::take(AdmittedAnswer answer) {
  has_last_ = !answer.response.more;
  outbox_bytes_ += footprint(answer.response);
  reader_.add(answer);
  outbox_.push_back(std::move(answer));
}

void WatchCall::write() {
  if (!can_write()) return;
  if (outbox_.empty()) {
    if (has_last_) finish(grpc::Status::OK);
    return;
  }
  v1::ExecuteResponse message;
  outbox_bytes_ -= footprint(outbox_.front().response);
  reader_.begin_write(outbox_.front());
  rpc::fill(std::move(outbox_.front().response), *message.mutable_reply());
  outbox_.pop_front();
  write_message(message);
}

}  // namespace

std::unique_ptr<Calls> make_watch_calls(const Context& context, grpc::Service& kv) {
  return std::make_unique<StreamCalls<WatchCall>>(
      context, kv,
      StreamCalls<WatchCall>::Bounds{
          .first_sink = first_watch_sink, .calls = context.usage->watches, .calls_max = watch_calls_max});
}

}  // namespace rift::api
