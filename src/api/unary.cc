// KvService.Execute: one request per call. All calls share one sink for the node's replies, so that
// the requests of one drain of the queue become one submit(), and the replies of one shard round
// arrive together.
#include <algorithm>
#include <optional>

#include <grpcpp/server_context.h>
#include <grpcpp/support/async_unary_call.h>

#include "api/admission.h"
#include "api/call_reader.h"
#include "api/calls.h"
#include "api/raw_messages.h"
#include "base/limits.h"
#include "kv/weight.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "rpc/kv_messages.h"

namespace rift::api {
namespace {

namespace v1 = riftkv::v1;
using Kv = RawKv<v1::KvService>;

constexpr std::uint64_t unary_sink = 1;
constexpr std::size_t accepts_posted = 128;                     // that may arrive in one drain
constexpr std::size_t unary_calls_max = 16 * limits::kibi;      // of one server; more wait in gRPC
constexpr std::size_t in_flight_bytes_max = 64 * limits::mebi;  // of requests
constexpr std::size_t kept_bytes_max = 16 * limits::kibi;       // by a slot between two calls
constexpr const char* why_full = "too many bytes in flight in unary calls";
constexpr std::uint64_t slot_bits = 16;
static_assert(unary_calls_max < (1ULL << slot_bits));

class UnaryCalls;

// A slot, which serves one call after another.
class UnaryCall {
 public:
  UnaryCall(UnaryCalls& owner, std::size_t slot) : owner_(owner), slot_(slot) {}

  void accept();
  void answer(AdmittedAnswer answer);
  void answer(Response response) { answer(AdmittedAnswer{.response = std::move(response)}); }
  void abandon();
  bool is_running(std::uint64_t id) const { return is_running_ && id == id_; }
  bool is_running() const { return is_running_; }

 private:
  void charge(std::size_t bytes);
  void accepted(bool ok);
  Result<Request> take_request(const access::Caller& caller);
  void finished(bool ok);
  Duration budget_within_deadline(Duration requested) const;

  UnaryCalls& owner_;
  std::size_t slot_;
  std::uint64_t id_ = 0;          // of the request: `generation_` and `slot_`
  std::uint64_t generation_ = 0;  // so that a late answer does not reach the slot's next call
  bool is_running_ = false;
  std::size_t footprint_ = 0;   // of the request
  AnswerReservation reserved_;  // the node's memory for the answer, until gRPC has written it
  grpc::ByteBuffer received_;
  v1::ExecuteRequest request_;
  v1::ExecuteResponse response_;
  std::optional<grpc::ServerContext> context_;
  std::optional<grpc::ServerAsyncResponseWriter<grpc::ByteBuffer>> writer_;
  std::optional<CallReader> reader_;  // while an answer with a reservation waits
  Tag<UnaryCall> accepted_{this, &UnaryCall::accepted};
  Tag<UnaryCall> finished_{this, &UnaryCall::finished};
};

class UnaryCalls final : public Calls {
 public:
  UnaryCalls(const Context& context, Kv& service) : context_(context), service_(service) {}

  void start() override {
    context_.front->attach(sink_, std::make_unique<PostingSink>(context_, [this](std::vector<AdmittedAnswer> answers) {
                             deliver(std::move(answers));
                           }));
    for (std::size_t i = 0; i < accepts_posted; ++i) add_slot();
  }

  void flush() override {
    if (!batch_.empty()) context_.front->submit(sink_, std::exchange(batch_, {}));
  }

  void drain() override { is_draining_ = true; }
  bool is_drained() const override {
    return std::none_of(calls_.begin(), calls_.end(), [](const auto& call) { return call->is_running(); });
  }

  void stop() override {
    is_stopping_ = true;
    batch_.clear();
    context_.front->detach(sink_);
    for (const auto& call : calls_) {
      if (call->is_running()) call->abandon();
    }
  }

  void submit(Request&& request) { batch_.push_back(std::move(request)); }
  bool has_room(std::size_t bytes) const {
    const std::size_t in_flight = context_.usage->unary_bytes;
    return in_flight == 0 || in_flight + bytes <= in_flight_bytes_max;
  }
  void charge(std::size_t bytes) { context_.usage->unary_bytes += bytes; }
  void release(std::size_t bytes) { context_.usage->unary_bytes -= bytes; }
  void slot_taken() {
    --posted_;
    if (posted_ < accepts_posted && calls_.size() < unary_calls_max) add_slot();
  }
  void repost(UnaryCall& call) {
    if (is_stopping_) return;
    ++posted_;
    call.accept();
  }
  bool is_draining() const { return is_draining_; }
  bool is_stopping() const { return is_stopping_; }
  const Context& context() const { return context_; }
  Kv& service() { return service_; }
  access::Gate& gate() { return *context_.gate; }
  grpc::ServerCompletionQueue* queue() { return context_.queue; }

 private:
  void add_slot() {
    calls_.push_back(std::make_unique<UnaryCall>(*this, calls_.size()));
    repost(*calls_.back());
  }

  void deliver(std::vector<AdmittedAnswer> answers) {
    if (is_stopping_) return;
    for (AdmittedAnswer& answer : answers) {
      const std::uint64_t id = answer.response.id.value();
      const std::size_t slot = id & ((1ULL << slot_bits) - 1);
      if (slot < calls_.size() && calls_[slot]->is_running(id)) calls_[slot]->answer(std::move(answer));
    }
  }

  Context context_;
  const SinkId sink_{unary_sink + context_.sink_offset};
  Kv& service_;
  std::vector<std::unique_ptr<UnaryCall>> calls_;
  std::vector<Request> batch_;
  std::size_t posted_ = 0;  // calls that wait for a client
  bool is_draining_ = false;
  bool is_stopping_ = false;
};

void UnaryCall::accept() {
  request_.Clear();
  writer_.reset();
  context_.emplace();
  writer_.emplace(&*context_);
  owner_.service().RequestExecute(&*context_, &received_, &*writer_, owner_.queue(), owner_.queue(),
                                  static_cast<Event*>(&accepted_));
}

void UnaryCall::accepted(bool ok) {
  if (!ok) return;  // the server is shutting down
  owner_.slot_taken();
  id_ = (++generation_ << slot_bits) | slot_;
  const access::Caller caller = identify(owner_.context(), *context_);
  if (!owner_.gate().knows(caller)) {
    received_.Clear();
  } else if (const grpc::Status decoded = decode_request(received_, request_); !decoded.ok()) {
    request_ = v1::ExecuteRequest();
    return writer_->FinishWithError(decoded, static_cast<Event*>(&finished_));
  }
  is_running_ = true;
  auto request = take_request(caller);
  // The answer may wait for a client that does not read.
  if (request_.ByteSizeLong() > kept_bytes_max) request_ = v1::ExecuteRequest();
  if (!request) return answer(refuse(RequestId(id_), request.error().code, std::move(request.error().detail)));
  if (request->verb == Verb::watch)
    return answer(refuse(RequestId(id_), Code::unsupported,
                         "Execute cannot run a watch, because it returns a single response",
                         "use the Watch or Pipe RPC"));
  request->budget = budget_within_deadline(request->budget);
  const std::size_t bytes = weight_in_flight(*request);
  if (!owner_.has_room(bytes)) {
    ++owner_.gate().refusals().bytes_in_flight;
    return answer(refuse(RequestId(id_), Code::overloaded, why_full));
  }
  auto place = reserve_answer(*owner_.context().answers, *request);
  if (!place) return answer(refuse(RequestId(id_), place.error().code, std::move(place.error().detail)));
  reserved_ = std::move(*place);
  charge(bytes);
  owner_.submit(std::move(*request));
}

Result<Request> UnaryCall::take_request(const access::Caller& caller) {
  TRY(owner_.gate().admit(caller));  // first, so that a stranger learns nothing else
  if (owner_.is_draining()) return fail(Code::not_ready, why_stopping);
  v1::Operation& operation = *request_.mutable_operation();
  if (const auto parent = header_of(*context_, "traceparent"); !parent.empty() && operation.traceparent().empty())
    operation.set_traceparent(std::string(parent));
  Request request = TRY(rpc::to_request(RequestId(id_), operation));
  TRY(admit(owner_.gate(), caller, request));
  return request;
}

// The answer must arrive before gRPC's deadline, whatever budget the operation states. So the
// node reserves the same margin as the SDK.
Duration UnaryCall::budget_within_deadline(Duration requested) const {
  const auto deadline = context_->deadline();
  if (deadline == std::chrono::system_clock::time_point::max()) return requested;
  const Duration left = budget_to_pass_on(deadline - std::chrono::system_clock::now());
  return std::min(left, requested == Duration::zero() ? limits::request_budget_max : requested);
}

void UnaryCall::charge(std::size_t bytes) {
  owner_.release(std::exchange(footprint_, bytes));
  owner_.charge(bytes);
}

void UnaryCall::answer(AdmittedAnswer answer) {
  is_running_ = false;
  charge(0);
  Response& response = answer.response;
  if (response.trace && !response.trace->traceparent.empty())
    context_->AddTrailingMetadata("traceparent", response.trace->traceparent);
  if (answer.place) reader_.emplace(owner_.context(), *context_).add(answer);
  reserved_ = std::move(answer.place);
  rpc::fill(std::move(response), *response_.mutable_reply());
  writer_->Finish(encode_response(response_), grpc::Status::OK, static_cast<Event*>(&finished_));
  // gRPC has a copy. Clear() keeps the memory of the strings, so replace large messages.
  if (response_.ByteSizeLong() > kept_bytes_max) response_ = v1::ExecuteResponse();
  response_.Clear();
}

// Ends the call without an answer, because the node stops. The outcome of the request is unknown.
// UNAVAILABLE would invite the client to send it again.
void UnaryCall::abandon() {
  is_running_ = false;
  writer_->FinishWithError({grpc::StatusCode::UNKNOWN, "disconnected: the node is stopping"},
                           static_cast<Event*>(&finished_));
}

void UnaryCall::finished(bool) {
  reader_.reset();
  reserved_.reset();
  charge(0);
  if (owner_.is_stopping()) {
    writer_.reset();
    context_.reset();
    return;
  }
  owner_.repost(*this);
}

}  // namespace

std::unique_ptr<Calls> make_unary_calls(const Context& context, grpc::Service& kv) {
  return std::make_unique<UnaryCalls>(context, static_cast<Kv&>(kv));
}

}  // namespace rift::api
