// One gRPC server with all public services, and the thread that polls its connections. It has no
// port: Api passes it connections. The functions may be called from any other thread.
#pragma once

#include <future>
#include <memory>

#include "api/calls.h"

namespace rift::api {

class Server {
 public:
  struct Options {
    Context context;  // the server sets `loop`, `queue` and `gate`
    access::Gate gate;
    Addresses addresses;
    std::shared_ptr<rpc::NodeTls> tls;  // null: plain text
    bool requires_client_certificate = false;
  };
  // Errors: io.
  static Result<std::unique_ptr<Server>> create(Options options);
  ~Server();  // calls stop()
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Takes ownership of a new connection. Do not call this during or after stop().
  void take(int descriptor);
  void set_addresses(Addresses addresses);
  void on_map(std::shared_ptr<const topology::Catalog> catalog);
  void set_ready(bool ready);

  // The future is ready once the polling thread has run.
  std::future<void> ping();
  // Refuses new requests. The future is ready once all open ones are answered.
  std::future<void> drain();
  // Ends every call, detaches the sinks, waits a moment for slow readers and joins the thread.
  void stop();

 private:
  class Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::api
