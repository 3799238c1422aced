#include "chaos/lab_host/site.h"

#include <random>

#include <fmt/format.h>

#include "chaos/lab/calls.h"
#include "chaos/lab_host/gate.h"
#include "chaos/lab_host/page.h"

namespace rift::chaos::lab {
namespace {

using server::HttpAnswer;
using server::HttpRequest;

constexpr int token_words = 4;
// The head is large because browsers send the cookies of all local servers.
constexpr server::HttpLimits site_limits{.connections_max = 96,
                                         .streams_max = 16,
                                         .head_bytes_max = 32 * std::size_t{1024},
                                         .body_bytes_max = 16 * std::size_t{1024},
                                         .time_max = std::chrono::seconds(3),
                                         .is_time_per_step = true};
constexpr std::size_t site_workers = 16;  // a call waits for the cluster

std::string type_of(std::string_view file) {
  if (file.ends_with(".svg")) return "image/svg+xml";
  return fmt::format("text/{}; charset=utf-8", file.ends_with(".js") ? "javascript" : file.substr(file.rfind('.') + 1));
}

HttpAnswer page_file(const HttpRequest& request) {
  const auto file = page_files().find(
      request.path == "/" ? "index.html" : std::string_view(request.path).substr(request.path.empty() ? 0 : 1));
  if (file == page_files().end()) return {.status = 404, .body = "the lab has no such page\n"};
  return {.type = type_of(file->first), .body = std::string(file->second)};
}

HttpAnswer handle(const Site::Options& options, const HttpRequest& request) {
  if (request.method == "GET" || request.method == "HEAD") {
    auto own = options.get ? options.get(request) : std::nullopt;
    return own ? std::move(*own) : page_file(request);
  }
  if (request.method != "POST")
    return {.status = 405, .body = "only GET, HEAD and POST are allowed\n", .headers = {{"Allow", "GET, HEAD, POST"}}};
  const auto body = Body::parse(request.body);
  if (!body) return {.status = 400, .body = body.error().detail + "\n"};
  const std::string call = request.path.substr(request.path.empty() ? 0 : 1);
  if (call == "engine")
    return {.type = "application/json", .body = fmt::format(R"({{"engine":"{}"}})", options.engine)};
  // A refusal is an ordinary answer: the page shows it, and the browser logs no error.
  const auto done = options.call(call, *body, request);
  return {.type = "application/json", .body = done ? *done : failure_json(done.error())};
}

}  // namespace

std::string random_hex(int words) {
  std::random_device device;
  std::string text;
  for (int i = 0; i < words; ++i) text += fmt::format("{:08x}", device());
  return text;
}

Result<Site> Site::open(const Options& options) {
  const std::string token = random_hex(token_words);
  Site site;
  auto created = server::HttpServer::create(
      {.listen = fmt::format("127.0.0.1:{}", options.port),
       .limits = site_limits,
       .screen = [token](const HttpRequest& request) { return pass_gate(request, token); },
       .handler =
           [options](const HttpRequest& request, const server::HttpServer::Respond& respond) {
             respond([answer = handle(options, request)](const HttpRequest&) { return answer; });
           },
       .workers = site_workers,
       .headers = {{"Cache-Control", "no-store"},
                   {"X-Content-Type-Options", "nosniff"},
                   {"Referrer-Policy", "same-origin"},
                   {"Content-Security-Policy", "default-src 'self'; base-uri 'none'; frame-ancestors 'none'"}}});
  if (!created)
    return fail(Code::io, fmt::format("cannot listen on 127.0.0.1:{}; choose another --port", options.port));
  site.server_ = std::move(*created);
  site.url_ = fmt::format("http://127.0.0.1:{}/?token={}", site.server_->port(), token);
  return site;
}

void Site::publish(const std::string& scene) { server_->publish(fmt::format("event: scene\ndata: {}\n\n", scene)); }

}  // namespace rift::chaos::lab
