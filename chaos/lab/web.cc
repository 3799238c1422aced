#include "chaos/lab/web.h"

#include <array>

#include <civetweb.h>
#include <fmt/core.h>

#include "base/steady.h"
#include "base/utf8.h"

namespace rift::chaos::lab {
namespace {

constexpr long long body_bytes_max = 16 * 1024;
constexpr Duration body_time_max = std::chrono::seconds(3);

bool write(mg_connection* connection, const std::string& text) {
  return mg_write(connection, text.data(), text.size()) == static_cast<int>(text.size());
}

void send(mg_connection* connection, WebAnswer answer, bool has_body) {
  answer.headers.insert({{"Content-Type", answer.type},
                         {"Connection", "close"},
                         {"Cache-Control", "no-store"},
                         {"X-Content-Type-Options", "nosniff"},
                         {"Referrer-Policy", "same-origin"},
                         {"Content-Security-Policy", "default-src 'self'; base-uri 'none'; frame-ancestors 'none'"}});
  if (!answer.more) answer.headers["Content-Length"] = std::to_string(answer.body.size());
  std::string head =
      fmt::format("HTTP/1.1 {} {}\r\n", answer.status, mg_get_response_code_text(connection, answer.status));
  for (const auto& [name, value] : answer.headers) head += fmt::format("{}: {}\r\n", name, value);
  if (!write(connection, head + "\r\n" + (has_body ? answer.body : "")) || !has_body || !answer.more) return;
  for (auto text = answer.more(); text && write(connection, *text);) text = answer.more();
}

WebAnswer answer_to(mg_connection* connection, const mg_request_info& info, const Web::Options& options) {
  WebRequest request{.method = info.request_method,
                     .path = info.local_uri != nullptr ? info.local_uri : "",
                     .query = info.query_string != nullptr ? info.query_string : ""};
  for (int i = 0; i < info.num_headers; ++i)
    request.headers[ascii_lower(info.http_headers[i].name)] = info.http_headers[i].value;
  if (auto refusal = options.gate(request)) return std::move(*refusal);
  if (request.headers.contains("transfer-encoding")) return {.status = 411, .body = "a body needs a Content-Length\n"};
  if (info.content_length > body_bytes_max)
    return {.status = 413, .body = fmt::format("a body has at most {} bytes\n", body_bytes_max)};
  // Byte by byte, because CivetWeb's limit applies to each read.
  const Time deadline = steady_now() + body_time_max;
  request.body.resize(static_cast<std::size_t>(std::max(info.content_length, 0LL)));
  for (char& byte : request.body) {
    if (mg_read(connection, &byte, 1) != 1 || steady_now() > deadline)
      return {.status = 408, .body = "the body did not arrive in time\n"};
  }
  return options.handler(request);
}

// Any result but 0 tells CivetWeb that the request is answered.
int on_request(mg_connection* connection) {
  const mg_request_info& info = *mg_get_request_info(connection);
  WebAnswer answer = answer_to(connection, info, *static_cast<const Web::Options*>(info.user_data));
  // Otherwise CivetWeb would read the rest of a refused body, however slowly it comes.
  mg_disable_connection_keep_alive(connection);
  const int status = answer.status;
  send(connection, std::move(answer), std::string_view(info.request_method) != "HEAD");
  return status;
}

}  // namespace

std::string WebRequest::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found != headers.end() ? found->second : "";
}

Result<std::unique_ptr<Web>> Web::create(Options wanted) {
  std::unique_ptr<Web> web(new Web(std::move(wanted)));
  const std::string address = fmt::format("127.0.0.1:{}", web->options_.port);
  const std::string threads = std::to_string(web_threads);
  // clang-format off
  std::array<const char*, 15> options = {
      "listening_ports", address.c_str(),
      "num_threads", threads.c_str(),
      "connection_queue", "32",
      "listen_backlog", "64",
      "max_request_size", "32768",  // of the headers, which carry the cookies of all local servers
      "request_timeout_ms", "3000",  // for the headers, and for each read or write
      "tcp_nodelay", "1",
      nullptr};
  // clang-format on
  mg_callbacks callbacks{};
  callbacks.begin_request = on_request;
  web->context_ = mg_start(&callbacks, &web->options_, options.data());
  if (web->context_ == nullptr) return fail(Code::io, "cannot listen on " + address + "; choose another --port");
  return web;
}

Web::~Web() {
  if (context_ != nullptr) mg_stop(context_);
}

std::uint16_t Web::port() const {
  mg_server_port listening{};
  mg_get_server_ports(context_, 1, &listening);
  return static_cast<std::uint16_t>(listening.port);
}

}  // namespace rift::chaos::lab
