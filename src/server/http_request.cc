#include "server/http_request.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"

namespace rift::server {
namespace {

constexpr std::pair<int, std::string_view> reasons[] = {
    {200, "OK"},
    {303, "See Other"},
    {400, "Bad Request"},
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

std::string_view reason_of(int status) {
  const auto* const found = std::ranges::find(reasons, status, &std::pair<int, std::string_view>::first);
  return found != std::end(reasons) ? found->second : "";
}

// Returns the text before the next separator, and removes both from `text`.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + separator.size(), text.size()));
  return taken;
}

// The target may include the server, as in a request to a proxy: http://127.0.0.1:8001/metrics
std::string_view without_server(std::string_view target) {
  constexpr std::string_view scheme = "http://";
  if (!target.starts_with(scheme)) return target;
  return target.substr(std::min(target.find('/', scheme.size()), target.size()));
}

std::optional<HttpRequest> parse_request_line(std::string_view line) {
  const std::string_view method = take_until(line, " ");
  const std::string_view target = take_until(line, " ");
  // A probe written by hand may lack the HTTP version.
  const bool is_by_hand = method == "GET" && line.empty();
  if (method.empty() || target.empty() || (!is_by_hand && !line.starts_with("HTTP/1."))) return std::nullopt;
  std::string_view query = without_server(target);
  const std::string_view path = take_until(query, "?");
  return HttpRequest{.method = std::string(method), .path = std::string(path), .query = std::string(query)};
}

}  // namespace

std::string HttpRequest::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found != headers.end() ? found->second : "";
}

std::optional<HttpRequest> parse_head(std::string_view text) {
  auto request = parse_request_line(take_until(text, "\r\n"));
  if (!request) return std::nullopt;
  for (auto line = take_until(text, "\r\n"); !line.empty(); line = take_until(text, "\r\n")) {
    const std::string_view name = take_until(line, ":");
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    request->headers.emplace(ascii_lower(name), line.substr(0, line.find_last_not_of(" \t") + 1));
  }
  return request;
}

std::string render(const HttpAnswer& answer, bool is_head) {
  std::string text = fmt::format("HTTP/1.1 {} {}\r\n", answer.status, reason_of(answer.status));
  for (const auto& [name, value] : answer.headers) text += fmt::format("{}: {}\r\n", name, value);
  text += fmt::format("Content-Type: {}\r\n", answer.type);
  if (!answer.is_stream) text += fmt::format("Content-Length: {}\r\n", answer.body.size());
  return text + "Connection: close\r\n\r\n" + (is_head ? "" : answer.body);
}

}  // namespace rift::server
