#include "api/api.h"

#include <algorithm>
#include <future>

#include <absl/synchronization/mutex.h>
#include <fmt/format.h>
#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "api/calls.h"
#include "api/settings.h"
#include "base/address.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "rpc/acceptor.h"
#include "rpc/open_files.h"

namespace rift::api {
namespace {

// The time for the node's last answers, and for slow readers. Api::shutdown() documents it.
constexpr auto drain_patience = std::chrono::milliseconds(500);
constexpr auto shutdown_grace = std::chrono::milliseconds(300);

}  // namespace

class Api::Impl {
 public:
  explicit Impl(Options options) : options_(std::move(options)) { gate_.on_map(options_.catalog); }
  ~Impl() { shutdown(); }

  Result<void> start() {
    TRY(listen());
    // Debian's absl checks the order of locks. That costs 5 % of a busy polling thread.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    grpc::reflection::InitProtoReflectionServerBuilderPlugin();  // idempotent
    grpc::ServerBuilder builder;
    configure(builder);
    if (options_.gate.is_closed) close_to_strangers(builder);
    auto connections = rpc::connections_for(builder, options_.tls);
    auto queue = builder.AddCompletionQueue();
    auto* const server_queue = queue.get();
    loop_ = std::make_unique<Loop>(std::move(queue), [this] { flush(); });
    const Context context{.loop = loop_.get(),
                          .queue = server_queue,
                          .front = options_.front,
                          .post_admin = options_.post_admin,
                          .log = options_.log,
                          .gate = &gate_,
                          .answers = std::make_shared<AnswerRoom>(options_.answer_bytes_max)};
    admin_ = make_admin_calls(context, addresses_);
    health_ = make_health_calls(context);
    builder.RegisterService(&kv_);
    builder.RegisterService(&admin_->service());
    builder.RegisterService(&health_->service());
    server_ = builder.BuildAndStart();
    if (server_ == nullptr) {
      loop_->stop();
      return fail(Code::io, "gRPC cannot start its server for " + options_.listen);
    }
    unary_ = make_unary_calls(context, kv_);
    pipe_ = make_pipe_calls(context, kv_);
    watch_ = make_watch_calls(context, kv_);
    for (Calls* calls : all()) calls->start();
    loop_->start();
    acceptor_->start(std::move(connections));
    LOG_INFO(*options_.log, "api.listening", "address={} advertised={}", options_.listen, addresses_.client);
    return {};
  }

  void shutdown() {
    if (server_ == nullptr) return;
    drain();
    std::promise<void> stopped;
    loop_->mailbox()->post([this, &stopped] {
      for (Calls* calls : all()) calls->stop();
      stopped.set_value();
    });
    stopped.get_future().wait();
    acceptor_->stop();
    server_->Shutdown(std::chrono::system_clock::now() + shutdown_grace);
    loop_->drop_and_stop();
    server_.reset();
    LOG_INFO(*options_.log, "api.stopped", "port={}", port());
  }

  void set_ready(bool ready) {
    loop_->mailbox()->post([this, ready] { health_->set_ready(ready); });
  }
  void set_addresses(Addresses addresses) {
    loop_->mailbox()->post([this, addresses = std::move(addresses)] { addresses_ = addresses; });
  }
  std::uint16_t port() const { return acceptor_->port(); }
  std::uint64_t refused_connections() const { return acceptor_->refused(); }
  std::uint64_t refused_by_address() const { return acceptor_->refused_by_address(); }
  void on_map(std::shared_ptr<const topology::Catalog> catalog) {
    loop_->mailbox()->post([this, catalog = std::move(catalog)] { gate_.on_map(catalog); });
  }

 private:
  // gRPC's own listener would stop for good when no file descriptor is free.
  Result<void> listen() {
    const int descriptors_end = rpc::share_open_files(rpc::open_files_limit()).clients_end;
    auto acceptor = rpc::Acceptor::create({.address = options_.listen,
                                           .descriptors_end = descriptors_end,
                                           .per_address_max = options_.per_address_max,
                                           .has_tls = options_.tls.is_set()});
    if (!acceptor) {
      return fail(acceptor.error().code,
                  fmt::format("cannot listen on {}: {}", options_.listen, acceptor.error().detail));
    }
    acceptor_ = std::move(*acceptor);
    const std::string& advertised = options_.client_address.empty() ? options_.listen : options_.client_address;
    addresses_ = {.client = with_port(advertised, port()), .peer = options_.peer_address};
    return {};
  }

  std::array<Calls*, 5> all() { return {unary_.get(), pipe_.get(), watch_.get(), admin_.get(), health_.get()}; }
  // Refuses new requests and waits until all open ones are answered, or the time is up.
  void drain() {
    const auto drained = std::make_shared<std::promise<void>>();
    loop_->mailbox()->post([this, drained] {
      for (Calls* calls : all()) calls->drain();
      drained_ = drained;
    });
    if (drained->get_future().wait_for(drain_patience) == std::future_status::timeout)
      LOG_WARN(*options_.log, "api.not_drained", "some requests end without an answer");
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

  Options options_;
  access::Gate gate_{options_.gate};
  Addresses addresses_;
  std::unique_ptr<rpc::Acceptor> acceptor_;
  riftkv::v1::KvService::AsyncService kv_;
  std::unique_ptr<Loop> loop_;
  std::unique_ptr<Services> admin_;
  std::unique_ptr<Health> health_;
  std::unique_ptr<Calls> unary_;
  std::unique_ptr<Calls> pipe_;
  std::unique_ptr<Calls> watch_;
  std::unique_ptr<grpc::Server> server_;
  std::shared_ptr<std::promise<void>> drained_;  // set while drain() waits
};

Api::Api(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Api::~Api() = default;

Result<std::unique_ptr<Api>> Api::create(Options options) {
  ASSERT(options.front != nullptr);
  ASSERT(options.post_admin != nullptr);
  ASSERT(options.log != nullptr);
  auto impl = std::make_unique<Impl>(std::move(options));
  TRY(impl->start());
  return std::unique_ptr<Api>(new Api(std::move(impl)));
}

std::uint16_t Api::port() const { return impl_->port(); }
std::uint64_t Api::refused_connections() const { return impl_->refused_connections(); }
std::uint64_t Api::refused_by_address() const { return impl_->refused_by_address(); }
void Api::on_map(std::shared_ptr<const topology::Catalog> catalog) { impl_->on_map(std::move(catalog)); }
void Api::set_ready(bool ready) { impl_->set_ready(ready); }
void Api::set_addresses(std::string client, std::string peer) {
  impl_->set_addresses({.client = std::move(client), .peer = std::move(peer)});
}
void Api::shutdown() { impl_->shutdown(); }

}  // namespace rift::api
