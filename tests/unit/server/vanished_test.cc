// Clients vanish without closing their connections, on the port for clients and on the port for
// peers. gRPC's pings must end these connections. Here the timers of the ports run a hundred times
// as fast.
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>
#include <sys/time.h>

#include <string_view>
#include <thread>

#include "api/settings.h"
#include "rpc/acceptor.h"
#include "transport/channel.h"

namespace rift::server {
namespace {

class Hurry final : public grpc::ServerBuilderOption {
 public:
  void UpdateArguments(grpc::ChannelArguments* arguments) override {
    const grpc_channel_args set = arguments->c_channel_args();
    for (std::size_t i = 0; i < set.num_args; ++i) {
      const std::string_view name = set.args[i].key;
      if (name == GRPC_ARG_KEEPALIVE_TIME_MS || name == GRPC_ARG_KEEPALIVE_TIMEOUT_MS ||
          name.ends_with("ping_timeout_ms"))
        set.args[i].value.integer /= 100;
    }
  }
  void UpdatePlugins(std::vector<std::unique_ptr<grpc::ServerBuilderPlugin>>*) override {}
};

// A gRPC port without methods.
class VanishingPort {
 public:
  explicit VanishingPort(void (*configure)(grpc::ServerBuilder&))
      : acceptor_(MUST(rpc::Acceptor::create({.address = "127.0.0.1:0", .descriptors_end = 1 << 20}))) {
    grpc::ServerBuilder builder;
    configure(builder);
    builder.SetOption(std::make_unique<Hurry>());
    auto connections = rpc::connections_for(builder);
    builder.RegisterAsyncGenericService(&service_);
    queue_ = builder.AddCompletionQueue();
    server_ = builder.BuildAndStart();
    acceptor_->start(std::move(connections));
    thread_ = std::thread([this] {
      void* tag = nullptr;
      for (bool ok = false; queue_->Next(&tag, &ok);) continue;
    });
  }
  ~VanishingPort() {
    acceptor_->stop();
    server_->Shutdown(std::chrono::system_clock::now());
    queue_->Shutdown();
    thread_.join();
  }
  VanishingPort(const VanishingPort&) = delete;
  VanishingPort& operator=(const VanishingPort&) = delete;
  std::uint16_t number() const { return acceptor_->port(); }

 private:
  std::unique_ptr<rpc::Acceptor> acceptor_;
  grpc::AsyncGenericService service_;
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::unique_ptr<grpc::Server> server_;
  std::thread thread_;
};

// Sends `hello` and nothing more. Returns whether the server ends the connection.
bool is_given_up(std::uint16_t port, std::string_view hello) {
  const rpc::Socket socket(::socket(AF_INET, SOCK_STREAM, 0));
  const timeval limit{.tv_sec = 20, .tv_usec = 0};
  ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  const rpc::Endpoint to = MUST(rpc::resolve({.host = "127.0.0.1", .port = port})).front();
  EXPECT_EQ(::connect(socket.get(), to.get(), to.size), 0);
  EXPECT_EQ(::send(socket.get(), hello.data(), hello.size(), MSG_NOSIGNAL), static_cast<ssize_t>(hello.size()));
  char bytes[1024];
  ssize_t received = 1;
  while (received > 0) received = ::recv(socket.get(), bytes, sizeof bytes, 0);
  return received == 0 || errno == ECONNRESET;
}

TEST(Vanished, ClientsLoseTheirConnections) {
  using namespace std::string_view_literals;
  for (void (*const configure)(grpc::ServerBuilder&) : {&api::configure, &transport::configure}) {
    SCOPED_TRACE(configure == &api::configure ? "clients" : "peers");
    const VanishingPort port(configure);
    EXPECT_TRUE(is_given_up(port.number(), "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"sv));
    EXPECT_TRUE(is_given_up(port.number(), ""));
  }
}

}  // namespace
}  // namespace rift::server
