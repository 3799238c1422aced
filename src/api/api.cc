#include "api/api.h"

#include <algorithm>
#include <thread>
#include <vector>

#include <fmt/format.h>

#include "api/server.h"
#include "base/address.h"
#include "rpc/acceptor.h"
#include "rpc/open_files.h"

namespace rift::api {
namespace {

// The time for the node's last answers. Api::shutdown() documents it.
constexpr auto drain_patience = std::chrono::milliseconds(500);

constexpr std::size_t server_count = 4;  // docs/reference/limits.md states it
// In a SinkId, a server's number stands above these bits, and below the bit of watches.
constexpr int sink_bits = 56;

}  // namespace

class Api::Impl {
 public:
  explicit Impl(Options options) : options_(std::move(options)) {}
  ~Impl() { shutdown(); }

  Result<void> start() {
    TRY(listen());
    const std::string& advertised = options_.client_address.empty() ? options_.listen : options_.client_address;
    const Addresses addresses{.client = with_port(advertised, port()), .peer = options_.peer_address};
    if (options_.tls) expiry_ = std::make_unique<rpc::ExpiryWatch>(options_.tls, sockets_);
    access::Gate gate(options_.gate);
    gate.on_map(options_.catalog);
    for (std::uint64_t number = 0; number < server_count; ++number) {
      const Context context{.front = options_.front,
                            .post_admin = options_.post_admin,
                            .log = options_.log,
                            .answers = options_.replies,
                            .sockets = &sockets_,
                            .expiry = expiry_.get(),
                            .usage = &usage_,
                            .sink_offset = number << sink_bits};
      servers_.push_back(TRY(Server::create({.context = context,
                                             .gate = gate,
                                             .addresses = addresses,
                                             .tls = options_.tls,
                                             .requires_client_certificate = options_.requires_client_certificate})));
    }
    // Neighbours in a subnet get different servers.
    acceptor_->start([this](int descriptor) {
      sockets_.add(descriptor);
      servers_[rpc::peer_last_byte(descriptor) % server_count]->take(descriptor);
    });
    is_running_ = true;
    LOG_INFO(*options_.log, "api.listening", "address={} advertised={}", options_.listen, addresses.client);
    return {};
  }

  void shutdown() {
    if (!std::exchange(is_running_, false)) return;
    if (!ask_all(&Server::drain, drain_patience))
      LOG_WARN(*options_.log, "api.not_drained", "shutting down with requests still in flight; they get no response");
    acceptor_->stop();
    {
      std::vector<std::jthread> stopping;  // all at once, because each may wait for slow readers
      stopping.reserve(servers_.size());
      for (const auto& server : servers_) stopping.emplace_back(&Server::stop, server.get());
    }
    LOG_INFO(*options_.log, "api.stopped", "port={}", port());
  }

  // Returns true if all servers have done it in time.
  bool ask_all(std::future<void> (Server::*request)(), Duration patience) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    std::vector<std::future<void>> answers;
    answers.reserve(servers_.size());
    for (const auto& server : servers_) answers.push_back((*server.*request)());
    return std::ranges::all_of(
        answers, [&](const auto& answer) { return answer.wait_until(deadline) == std::future_status::ready; });
  }

  const std::vector<std::unique_ptr<Server>>& servers() const { return servers_; }
  std::uint16_t port() const { return acceptor_->port(); }
  std::uint64_t refused_connections() const { return acceptor_->refused(); }
  std::uint64_t refused_by_address() const { return acceptor_->refused_by_address(); }

 private:
  // gRPC's own listener would stop for good when no file descriptor is free.
  Result<void> listen() {
    const int descriptors_end = rpc::share_open_files(rpc::open_files_limit()).clients_end;
    auto acceptor = rpc::Acceptor::create({.address = options_.listen,
                                           .descriptors_end = descriptors_end,
                                           .per_address_max = options_.per_address_max,
                                           .has_tls = options_.tls != nullptr});
    if (!acceptor) {
      return fail(acceptor.error().code,
                  fmt::format("cannot listen on {}: {}", options_.listen, acceptor.error().detail));
    }
    acceptor_ = std::move(*acceptor);
    return {};
  }

  const Options options_;
  Usage usage_;  // outlives the servers
  rpc::AcceptedSockets sockets_;
  std::unique_ptr<rpc::ExpiryWatch> expiry_;
  std::unique_ptr<rpc::Acceptor> acceptor_;
  std::vector<std::unique_ptr<Server>> servers_;
  bool is_running_ = false;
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
bool Api::all_threads_answer(Duration patience) { return impl_->ask_all(&Server::ping, patience); }
void Api::shutdown() { impl_->shutdown(); }

void Api::on_map(const std::shared_ptr<const topology::Catalog>& catalog) {
  for (const auto& server : impl_->servers()) server->on_map(catalog);
}

void Api::set_ready(bool ready) {
  for (const auto& server : impl_->servers()) server->set_ready(ready);
}

void Api::set_addresses(const std::string& client, const std::string& peer) {
  for (const auto& server : impl_->servers()) server->set_addresses({.client = client, .peer = peer});
}

}  // namespace rift::api
