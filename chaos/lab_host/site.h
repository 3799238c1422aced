// The web site of a lab, on either engine: the token, the files of the page, and its JSON calls.
#pragma once

#include "chaos/lab/body.h"
#include "server/http_server.h"

namespace rift::chaos::lab {

std::string random_hex(int words);  // of 32 bits

class Site {
 public:
  // Both functions are called on many threads.
  struct Options {
    std::uint16_t port = 0;
    std::string engine;  // "processes" or "sim"
    std::function<Result<std::string>(const std::string& call, const Body&, const server::HttpRequest&)> call;
    // Sees each GET first. If it returns nothing, the request is for a file of the page.
    std::function<std::optional<server::HttpAnswer>(const server::HttpRequest&)> get = nullptr;
  };
  static Result<Site> open(const Options& options);
  const std::string& url() const { return url_; }  // with the token
  // Sends one line of JSON to the event streams. Any thread.
  void publish(const std::string& scene);

 private:
  std::unique_ptr<server::HttpServer> server_;
  std::string url_;
};

}  // namespace rift::chaos::lab
