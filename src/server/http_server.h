// The HTTP server of a node (http.h) and of the lab: one request per connection, within strict
// limits. One thread serves all connections. Its functions are for any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "kv/reply_budget.h"
#include "server/byte_stream.h"
#include "server/http_request.h"

namespace rift::server {

struct HttpLimits {
  // One more ends the oldest connection of the address that has most. Event streams and requests
  // that wait for a worker are spared.
  std::size_t connections_max = 0;
  std::size_t streams_max = 0;
  std::size_t head_bytes_max = 0;
  std::size_t body_bytes_max = 0;  // 0: bodies are ignored
  Duration time_max{};             // for the whole connection, unless `is_time_per_step`
  // The steps are the head, the body, each write that must wait, and the client's close. The
  // handler then has no limit.
  bool is_time_per_step = false;
};

class HttpServer {
 public:
  // Call it once, from any thread, while the server exists. Its argument runs on the server's
  // thread, unless the connection has ended by then.
  using Respond = std::function<void(std::function<HttpAnswer(const HttpRequest&)>)>;
  struct Options {
    std::string listen;  // an IP address and a port; names are not resolved
    HttpLimits limits;
    // Sees each request before its body is read, on the server's thread. If it answers, the handler
    // is not called.
    std::function<std::optional<HttpAnswer>(const HttpRequest&)> screen;
    std::function<void(const HttpRequest&, const Respond&)> handler;
    // The threads that call the handler. With 0, the server's thread does, and it must not block.
    std::size_t workers = 0;
    HttpHeaders headers{};  // of every answer that does not set them itself
    std::shared_ptr<ReplyBudget> replies = std::make_shared<ReplyBudget>();
    StreamMaker streams{};
  };
  static Result<std::unique_ptr<HttpServer>> create(const Options& options);
  ~HttpServer();  // waits for the calls of the handler that have begun
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  std::uint16_t port() const;
  // Sends the text to every event stream. A stream that opens later or falls behind gets only the
  // newest event, so a slow reader costs no more memory than a fast one.
  void publish(std::string event);

 private:
  class Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::server
