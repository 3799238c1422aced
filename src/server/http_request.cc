#include "server/http_request.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/utf8.h"

namespace rift::server {
namespace {

std::string_view reason_of(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 401:
      return "Unauthorized";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 414:
      return "URI Too Long";
    case 431:
      return "Request Header Fields Too Large";
    case 503:
      return "Service Unavailable";
    default:
      return "Bad Request";
  }
}

// Returns the text before the next space, and removes both from `line`.
std::string_view take_word(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(word.size() + 1, line.size()));
  return word;
}

// The target may include the server, as in a request to a proxy: http://127.0.0.1:8001/metrics
std::string_view path_of(std::string_view target) {
  constexpr std::string_view scheme = "http://";
  if (target.starts_with(scheme)) {
    target.remove_prefix(scheme.size());
    target.remove_prefix(std::min(target.find('/'), target.size()));
  }
  return target.substr(0, target.find('?'));
}

}  // namespace

std::variant<HttpRequest, HttpAnswer> parse_http_request(std::string_view line) {
  const std::string_view method = take_word(line);
  const std::string_view target = take_word(line);
  // A probe written by hand may lack the HTTP version.
  const bool is_by_hand = method == "GET" && line.empty();
  if (method.empty() || target.empty() || (!is_by_hand && !line.starts_with("HTTP/1.")))
    return HttpAnswer{.status = 400, .body = "no request of HTTP/1.1\n"};
  if (method != "GET" && method != "HEAD") return HttpAnswer{.status = 405, .body = "only GET and HEAD\n"};
  return HttpRequest{.path = std::string(path_of(target)), .is_head = method == "HEAD"};
}

std::string_view header_in(std::string_view head, std::string_view name) {
  head = head.substr(0, head.find("\r\n\r\n"));
  const std::size_t found = ascii_lower(std::string(head)).find(fmt::format("\r\n{}:", name));
  if (found == head.npos) return {};
  head.remove_prefix(std::min(head.find_first_not_of(" \t", found + name.size() + 3), head.size()));
  return head.substr(0, head.find("\r\n"));
}

std::string render(const HttpAnswer& answer, bool is_head) {
  return fmt::format("HTTP/1.1 {} {}\r\n{}Content-Type: {}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}",
                     answer.status, reason_of(answer.status),
                     answer.status == 405   ? "Allow: GET, HEAD\r\n"
                     : answer.status == 401 ? "WWW-Authenticate: Bearer\r\n"
                                            : "",
                     answer.type, answer.body.size(), is_head ? "" : answer.body);
}

}  // namespace rift::server
