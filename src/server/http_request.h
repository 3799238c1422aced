// Parses HTTP requests and formats the answers, for `node.http` and for the lab. The input is
// untrusted.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rift::server {

using HttpHeaders = std::map<std::string, std::string>;

struct HttpRequest {
  std::string method;
  std::string path;
  std::string query{};    // without the question mark
  HttpHeaders headers{};  // by their names in lower case; of two with one name, the first
  std::string body{};
  std::vector<std::string> certified_names{};  // in the client's certificate

  std::string header(const std::string& name) const;  // empty if it is missing
};

// Parses the request line and the headers, which end with `text` or at its first empty line.
// Returns nothing if the request line is invalid.
std::optional<HttpRequest> parse_head(std::string_view text);

struct HttpAnswer {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body{};
  HttpHeaders headers{};
  bool is_stream = false;  // the body goes on with the events of HttpServer::publish()
};

// Returns the complete response. For HEAD, it has the length of the body, but not the body.
std::string render(const HttpAnswer& answer, bool is_head);

}  // namespace rift::server
