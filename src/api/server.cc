#include "api/server.h"

#include <pthread.h>

#include <algorithm>
#include <array>

#include <absl/synchronization/mutex.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "api/raw_messages.h"
#include "api/settings.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "rpc/acceptor.h"

namespace rift::api {
namespace {

constexpr auto shutdown_grace = std::chrono::milliseconds(300);  // for slow readers

}  // namespace

class Server::Impl {
 public:
  explicit Impl(Options options) : options_(std::move(options)) {}
  ~Impl() { stop(); }

  Result<void> start() {
    // Debian's absl checks the order of locks. That costs 5 % of a busy polling thread.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    grpc::ServerBuilder builder;
    configure(builder);
    if (options_.gate.is_closed()) close_to_strangers(builder);
    using enum rpc::ClientCertificate;
    connections_ =
        rpc::connections_for(builder, options_.tls.get(), options_.requires_client_certificate ? required : optional);
    auto queue = builder.AddCompletionQueue();
    Context& context = options_.context;
    context.queue = queue.get();
    loop_ = std::make_unique<Loop>(std::move(queue), [this] { flush(); });
    context.loop = loop_.get();
    context.gate = &options_.gate;
    admin_ = make_admin_calls(context, options_.addresses);
    health_ = make_health_calls(context);
    builder.RegisterService(&kv_);
    builder.RegisterService(&admin_->service());
    builder.RegisterService(&health_->service());
    reflection_ = make_reflection_calls(context, builder);
    server_ = builder.BuildAndStart();
    if (server_ == nullptr) {
      loop_->stop();
      return fail(Code::io, "cannot start the gRPC server");
    }
    unary_ = make_unary_calls(context, kv_);
    pipe_ = make_pipe_calls(context, kv_);
    watch_ = make_watch_calls(context, kv_);
    for (Calls* calls : all()) calls->start();
    post([] { pthread_setname_np(pthread_self(), "rift-clients"); });
    loop_->start();
    return {};
  }

  void take(int descriptor) { connections_(descriptor); }
  void set_addresses(Addresses addresses) {
    post([this, addresses = std::move(addresses)] { options_.addresses = addresses; });
  }
  void on_map(std::shared_ptr<const topology::Catalog> catalog) {
    post([this, catalog = std::move(catalog)] { options_.gate.on_map(catalog); });
  }
  void set_ready(bool ready) {
    post([this, ready] { health_->set_ready(ready); });
  }

  std::future<void> ping() {
    std::promise<void> answer;
    auto future = answer.get_future();
    post([answer = std::move(answer)]() mutable { answer.set_value(); });
    return future;
  }

  std::future<void> drain() {
    const auto drained = std::make_shared<std::promise<void>>();
    auto future = drained->get_future();
    post([this, drained] {
      for (Calls* calls : all()) calls->drain();
      drained_ = drained;
    });
    return future;
  }

  void stop() {
    if (server_ == nullptr) return;
    std::promise<void> stopped;
    post([this, &stopped] {
      for (Calls* calls : all()) calls->stop();
      stopped.set_value();
    });
    stopped.get_future().wait();
    server_->Shutdown(std::chrono::system_clock::now() + shutdown_grace);
    loop_->drop_and_stop();
    server_.reset();
  }

 private:
  void post(Task task) { loop_->mailbox()->post(std::move(task)); }
  std::array<Calls*, 6> all() {
    return {unary_.get(), pipe_.get(), watch_.get(), admin_.get(), health_.get(), reflection_.get()};
  }

  void flush() {
    for (Calls* calls : all()) {
      if (calls != nullptr) calls->flush();
    }
    if (!drained_) return;
    const auto services = all();
    const bool is_drained = std::all_of(services.begin(), services.end(), [](Calls* it) { return it->is_drained(); });
    if (is_drained) std::exchange(drained_, nullptr)->set_value();
  }

  Options options_;  // used by the polling thread, once it runs
  rpc::Acceptor::Take connections_;
  RawKv<riftkv::v1::KvService> kv_;
  std::unique_ptr<Loop> loop_;
  std::unique_ptr<Services> admin_;
  std::unique_ptr<Health> health_;
  std::unique_ptr<Calls> reflection_;
  std::unique_ptr<Calls> unary_;
  std::unique_ptr<Calls> pipe_;
  std::unique_ptr<Calls> watch_;
  std::unique_ptr<grpc::Server> server_;
  std::shared_ptr<std::promise<void>> drained_;  // set from drain() until all is answered
};

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;

Result<std::unique_ptr<Server>> Server::create(Options options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  TRY(impl->start());
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

void Server::take(int descriptor) { impl_->take(descriptor); }
void Server::set_addresses(Addresses addresses) { impl_->set_addresses(std::move(addresses)); }
void Server::on_map(std::shared_ptr<const topology::Catalog> catalog) { impl_->on_map(std::move(catalog)); }
void Server::set_ready(bool ready) { impl_->set_ready(ready); }
std::future<void> Server::ping() { return impl_->ping(); }
std::future<void> Server::drain() { return impl_->drain(); }
void Server::stop() { impl_->stop(); }

}  // namespace rift::api
