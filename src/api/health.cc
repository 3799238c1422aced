// The standard gRPC health service. It reports SERVING while the node is ready, like /readyz.
// Check answers once, Watch reports every change. Each server asks the node once a second, for all
// its watches together.
#include <functional>
#include <optional>
#include <utility>

#include <grpcpp/alarm.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/async_stream.h>
#include <grpcpp/support/async_unary_call.h>

#include "api/calls.h"
#include "api/raw_messages.h"
#include "api/stream_calls.h"
#include "grpc/health/v1/health.grpc.pb.h"

namespace rift::api {
namespace {

namespace health = grpc::health::v1;
using State = health::HealthCheckResponse::ServingStatus;

constexpr std::size_t watches_max = 1024;
constexpr auto refresh_interval = std::chrono::seconds(1);

// Anybody may call. So a large request is neither inflated nor kept.
bool names_known_service(grpc::ByteBuffer& received) {
  constexpr std::size_t request_bytes_max = 256;
  health::HealthCheckRequest request;
  const bool is_decoded = received.Length() <= request_bytes_max && decode_request(received, request).ok();
  received.Clear();
  if (!is_decoded) return false;
  const std::string& service = request.service();
  return service.empty() || service == "riftkv.v1.KvService" || service == "riftkv.v1.AdminService";
}

State state_of(bool is_ready) {
  return is_ready ? health::HealthCheckResponse::SERVING : health::HealthCheckResponse::NOT_SERVING;
}

class Service final : public WithRaw<health::Health::Service, health::Health::WithRawMethod_Check,
                                     health::Health::WithRawMethod_Watch>::Type {
 public:
  std::function<void()> refresh;  // asks the node and reports the answer to all watches
};

struct HealthWatchGrpc {
  using Context = grpc::ServerContext;
  using Stream = grpc::ServerAsyncWriter<grpc::ByteBuffer>;
  using Status = grpc::Status;
  static constexpr auto overloaded = grpc::StatusCode::RESOURCE_EXHAUSTED;
};

class HealthWatchCall final : public StreamCall<HealthWatchCall, HealthWatchGrpc> {
 public:
  HealthWatchCall(Calls& owner, SinkId id) : StreamCall(owner, id) {
    service().RequestWatch(&context_, &request_, &stream_, owner.queue(), owner.queue(), accepted_event());
  }

  void begin() {
    is_known_ = names_known_service(request_);
    if (is_known_) return service().refresh();
    state_ = health::HealthCheckResponse::SERVICE_UNKNOWN;
    write();
  }
  void refuse() { finish({grpc::StatusCode::UNAVAILABLE, why_stopping}); }
  void drain() {
    if (is_open()) refuse();
  }
  void wrote() { write(); }
  void deliver(const std::vector<AdmittedAnswer>&) {}  // a health watch sends the node no requests
  void report(bool is_ready) {
    if (!is_open() || !is_known_) return;
    state_ = state_of(is_ready);
    write();
  }

 private:
  Service& service() { return static_cast<Service&>(owner_.service()); }
  void write() {
    if (!can_write() || state_ == sent_state_) return;
    sent_state_ = state_;
    health::HealthCheckResponse message;
    message.set_status(*state_);
    write_message(message);
  }

  grpc::ByteBuffer request_;
  bool is_known_ = false;
  std::optional<State> state_;  // the newest state; may wait until the current write is done
  std::optional<State> sent_state_;
};

class HealthCalls final : public Health {
 public:
  // The watches attach no sinks, so their ids may equal those of other streams.
  explicit HealthCalls(const Context& context)
      : context_(context),
        watches_(context, service_,
                 {.first_sink = SinkId(1), .calls = context.usage->health_watches, .calls_max = watches_max}) {
    service_.refresh = [this] { refresh(); };
  }

  grpc::Service& service() override { return service_; }
  void start() override {
    accept();
    watches_.start();
  }
  void flush() override { watches_.flush(); }
  void drain() override { watches_.drain(); }
  bool is_drained() const override { return watches_.is_drained(); }
  void stop() override {
    is_stopping_ = true;
    answer(false);
    watches_.stop();
    alarm_.Cancel();
  }
  void set_ready(bool ready) override {
    is_ready_ = ready;
    refresh();
  }

 private:
  // Serves one Check at a time; others wait in gRPC.
  void accept() {
    writer_.reset();
    request_.Clear();
    call_.emplace();
    writer_.emplace(&*call_);
    service_.RequestCheck(&*call_, &request_, &*writer_, context_.queue, context_.queue,
                          static_cast<Event*>(&accepted_));
  }
  void accepted(bool ok) {
    if (!ok) return;
    if (!names_known_service(request_)) {
      return writer_->FinishWithError({grpc::StatusCode::NOT_FOUND, "unknown service"},
                                      static_cast<Event*>(&finished_));
    }
    has_open_check_ = true;
    if (!is_ready_) return answer(false);
    ask([this](bool is_ready) { answer(is_ready); });
  }
  void answer(bool is_ready) {
    if (!std::exchange(has_open_check_, false)) return;
    health::HealthCheckResponse response;
    response.set_status(state_of(is_ready));
    writer_->Finish(encode_response(response), grpc::Status::OK, static_cast<Event*>(&finished_));
  }
  void finished(bool) {
    if (!is_stopping_) return accept();
    writer_.reset();
    call_.reset();
  }

  void ask(std::function<void(bool)> done) {
    context_.post_admin([mailbox = context_.loop->mailbox(), done = std::move(done)](Admin& admin) {
      admin.status([mailbox, done](const Result<NodeStatus>& status) {
        mailbox->post([done, is_ready = status && status->ready] { done(is_ready); });
      });
    });
  }
  // Repeats itself while there are watches.
  void refresh() {
    if (!is_ready_) return report(false);  // set_ready() calls this again
    if (is_stopping_ || watches_.open_count() == 0) return;
    arm();
    if (std::exchange(is_refreshing_, true)) return;
    ask([this](bool is_ready) {
      is_refreshing_ = false;
      report(is_ready_ && is_ready);
    });
  }
  void arm() {
    if (std::exchange(is_armed_, true)) return;
    alarm_.Set(context_.queue, std::chrono::system_clock::now() + refresh_interval, static_cast<Event*>(&rang_));
  }
  void rang(bool) {
    is_armed_ = false;
    if (is_refreshing_) report(false);  // a node that has not answered for so long is not ready
    refresh();
  }
  void report(bool is_ready) {
    watches_.visit([is_ready](HealthWatchCall& watch) { watch.report(is_ready); });
  }

  Context context_;
  Service service_;
  StreamCalls<HealthWatchCall> watches_;
  bool is_ready_ = false;
  bool is_stopping_ = false;
  bool has_open_check_ = false;  // a Check waits for its answer
  bool is_refreshing_ = false;
  bool is_armed_ = false;
  grpc::ByteBuffer request_;
  std::optional<grpc::ServerContext> call_;
  std::optional<grpc::ServerAsyncResponseWriter<grpc::ByteBuffer>> writer_;
  grpc::Alarm alarm_;
  Tag<HealthCalls> accepted_{this, &HealthCalls::accepted};
  Tag<HealthCalls> finished_{this, &HealthCalls::finished};
  Tag<HealthCalls> rang_{this, &HealthCalls::rang};
};

}  // namespace

std::unique_ptr<Health> make_health_calls(const Context& context) { return std::make_unique<HealthCalls>(context); }

}  // namespace rift::api
