#include "server/http_request.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"

namespace rift::server {
namespace {

constexpr std::pair<int, std::string_view> reasons[] = {
    {200, "OK"},
    {303, "See Other"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {408, "Request Timeout"},
    {411, "Length Required"},
    {413, "Content Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {431, "Request Header Fields Too Large"},
    {503, "Service Unavailable"},
};

// Returns the text before the next space, and removes both from `line`.
std::string_view take_word(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(word.size() + 1, line.size()));
  return word;
}

// The target may include the server, as in a request to a proxy: http://127.0.0.1:8001/metrics
std::string_view without_server(std::string_view target) {
  constexpr std::string_view scheme = "http://";
  if (!target.starts_with(scheme)) return target;
  return target.substr(std::min(target.find('/', scheme.size()), target.size()));
}

// Names of keyspaces need no percent-encoding.
std::vector<std::string> keyspaces_in(std::string_view query) {
  constexpr std::string_view prefix = "keyspace=";
  std::vector<std::string> names;
  for (const std::string_view parameter : split_list(query, '&')) {
    if (!parameter.starts_with(prefix)) continue;
    const std::string_view name = parameter.substr(prefix.size());
    if (std::ranges::count(names, name) == 0) names.emplace_back(name);
  }
  return names;
}

}  // namespace

std::optional<RequestLine> parse_request_line(std::string_view line) {
  const std::string_view method = take_word(line);
  const std::string_view target = take_word(line);
  // A probe written by hand may lack the HTTP version.
  const bool is_by_hand = method == "GET" && line.empty();
  if (method.empty() || target.empty() || (!is_by_hand && !line.starts_with("HTTP/1."))) return std::nullopt;
  const std::string_view local = without_server(target);
  const std::string_view path = local.substr(0, local.find('?'));
  return RequestLine{.method = method, .path = path, .query = local.substr(std::min(path.size() + 1, local.size()))};
}

std::variant<HttpRequest, HttpAnswer> parse_http_request(std::string_view line) {
  const auto request = parse_request_line(line);
  if (!request) return HttpAnswer{.status = 400, .body = "malformed HTTP/1.1 request\n"};
  if (request->method != "GET" && request->method != "HEAD")
    return HttpAnswer{.status = 405, .body = "only GET and HEAD are supported\n"};
  return HttpRequest{.path = std::string(request->path),
                     .is_head = request->method == "HEAD",
                     .keyspaces = keyspaces_in(request->query)};
}

std::string_view reason_of(int status) {
  for (const auto& [known, reason] : reasons) {
    if (known == status) return reason;
  }
  return "Bad Request";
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
