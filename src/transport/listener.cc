#include "transport/listener.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include "base/limits.h"
#include "rpc/acceptor.h"
#include "rpc/open_files.h"
#include "transport/channel.h"

namespace rift::transport {
namespace {

// Far more than a full cluster needs, even while old connections linger.
constexpr std::size_t connections_max = 4 * limits::members_max * env::lane_count;

Failed cannot_listen(const std::string& address, const std::string& why) {
  return fail(Code::io, "cannot listen for other nodes on " + address + ": " + why +
                            "; stop the process that uses the address, or change node.peer_listen");
}

}  // namespace

Listener::Listener() : service_(std::make_unique<grpc::AsyncGenericService>()) {}
Listener::~Listener() = default;

Result<std::unique_ptr<Listener>> Listener::create(const Options& options, std::shared_ptr<Delivery> delivery) {
  quiet_grpc_log();
  const int descriptors_end = rpc::share_open_files(rpc::open_files_limit()).peers_end;
  auto acceptor = rpc::Acceptor::create({.address = options.listen,
                                         .descriptors_end = descriptors_end,
                                         .per_address_max = options.per_address_max,
                                         .has_tls = options.tls != nullptr});
  if (!acceptor) return cannot_listen(options.listen, acceptor.error().detail);
  std::unique_ptr<Listener> listener(new Listener());
  listener->delivery_ = std::move(delivery);
  listener->hello_patience_ = options.hello_patience;
  listener->self_ = options.self;
  if (options.tls) {
    ASSERT(options.sender_of != nullptr);
    listener->sender_of_ = options.sender_of;
    listener->expiry_ = std::make_unique<rpc::ExpiryWatch>(options.tls, listener->sockets_);
  }
  grpc::ServerBuilder builder;
  configure(builder);
  auto connections = rpc::connections_for(builder, options.tls.get(), rpc::ClientCertificate::required);
  builder.RegisterAsyncGenericService(listener->service_.get());
  auto queue = builder.AddCompletionQueue();
  listener->queue_ = queue.get();
  listener->loop_ = std::make_unique<rpc::Loop>(std::move(queue), nullptr);
  listener->server_ = builder.BuildAndStart();
  if (!listener->server_) {
    listener->loop_->stop();
    return cannot_listen(options.listen, "cannot start the gRPC server");
  }
  listener->acceptor_ = std::move(*acceptor);
  listener->acceptor_->start([&sockets = listener->sockets_, take = std::move(connections)](int descriptor) {
    sockets.add(descriptor);
    take(descriptor);
  });
  return listener;
}

std::uint16_t Listener::port() const { return acceptor_->port(); }

void Listener::start() { await_next(); }

void Listener::close(env::ConnectionId id) {
  if (const auto found = connections_.find(id); found != connections_.end()) found->second->end();
}

void Listener::await_next() {
  if (stopping_) return;
  const env::ConnectionId id(++last_id_);
  connections_[id] = Connection::await(Connection::Options{
      .id = id,
      .self = self_,
      .service = *service_,
      .loop = *loop_,
      .queue = *queue_,
      .delivery = delivery_,
      .counters = counters_,
      .hello_patience = hello_patience_,
      .sender_of = sender_of_,
      .expiry = expiry_.get(),
      .on_opened = [this] { return opened(); },
      .on_closed = [this, id] { closed(id); },
      .with_self =
          [this, id](const std::function<void(Connection*)>& call) {
            const auto found = connections_.find(id);
            call(found == connections_.end() ? nullptr : found->second.get());
          },
  });
}

bool Listener::opened() {
  const bool has_room = connections_.size() <= connections_max;
  await_next();
  return has_room;
}

void Listener::closed(env::ConnectionId id) {
  connections_.erase(id);
  if (stopping_ && connections_.empty()) on_idle_();
}

void Listener::stop(std::function<void()> on_idle) {
  stopping_ = true;
  on_idle_ = std::move(on_idle);
  for (auto& [id, connection] : connections_) connection->end();
  if (connections_.empty()) on_idle_();
}

void Listener::shut_down() {
  acceptor_->stop();
  server_->Shutdown(std::chrono::system_clock::now());
}

}  // namespace rift::transport
