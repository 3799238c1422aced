// An HTTP server on loopback. Every connection serves one request, on one of a fixed number of
// threads. Sizes and times are bounded (docs/reference/lab.md). It serves no files.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "rpc/socket.h"

namespace rift::chaos::lab {

constexpr std::size_t web_threads = 32;

struct WebRequest {
  std::string method;
  std::string path;
  std::string query{};
  std::map<std::string, std::string> headers{};  // by their names in lower case
  std::string body{};

  std::string header(const std::string& name) const;  // empty if it is missing
};

// Reads the request line and the headers. Each line of `head` must end with CR LF.
std::optional<WebRequest> parse_head(std::string_view head);

struct WebAnswer {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body{};
  std::map<std::string, std::string> headers{};
  // If set, the body goes on with what this returns, until that is nothing or the reader is gone.
  std::function<std::optional<std::string>()> more{};
};

class Web {
 public:
  using Handler = std::function<WebAnswer(const WebRequest&)>;  // called on many threads
  // Sees each request before its body is read. If it answers, the handler is not called.
  using Gate = std::function<std::optional<WebAnswer>(const WebRequest&)>;
  struct Options {
    std::uint16_t port = 0;  // 0 picks a free one
    Gate gate;
    Handler handler;
  };
  static Result<std::unique_ptr<Web>> create(Options options);
  ~Web();  // waits for the calls of the handler and of `more`
  Web(const Web&) = delete;
  Web& operator=(const Web&) = delete;

  std::uint16_t port() const { return options_.port; }

 private:
  explicit Web(Options options) : options_(std::move(options)) {}

  void accept_until_stopped() const;

  Options options_;
  rpc::Socket listener_;
  rpc::Socket stop_;  // an eventfd; it becomes readable when the server stops
  std::vector<std::thread> threads_;
};

}  // namespace rift::chaos::lab
