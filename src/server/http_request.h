// Parses HTTP requests and formats the answers, for `node.http` and for the lab. The input is
// untrusted.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace rift::server {

struct RequestLine {
  std::string_view method;
  std::string_view path;
  std::string_view query;  // without the question mark
};

// Splits the first line of a request, given without its "\r\n". Returns nothing if it is invalid.
std::optional<RequestLine> parse_request_line(std::string_view line);

// The reason phrase of a status code, such as "Not Found".
std::string_view reason_of(int status);

struct HttpRequest {
  std::string path;                      // without the query
  bool is_head = false;                  // otherwise GET
  std::vector<std::string> keyspaces{};  // the values of the parameter `keyspace`
};

struct HttpAnswer {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body;
};

// Parses the first line of a request to a node. Returns the error answer if the line is invalid or
// has another method.
std::variant<HttpRequest, HttpAnswer> parse_http_request(std::string_view line);

// The value of the first header with this name, which is in lower case. Empty if there is none.
std::string_view header_in(std::string_view head, std::string_view name);

// Returns the complete response. For HEAD, it has the length of the body, but not the body.
std::string render(const HttpAnswer& answer, bool is_head);

}  // namespace rift::server
