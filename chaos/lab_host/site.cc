#include "chaos/lab_host/site.h"

#include <random>

#include <fmt/format.h>

#include "chaos/lab/calls.h"
#include "chaos/lab_host/gate.h"
#include "chaos/lab_host/page.h"

namespace rift::chaos::lab {
namespace {

constexpr int token_words = 4;

std::string type_of(std::string_view file) {
  if (file.ends_with(".svg")) return "image/svg+xml";
  return fmt::format("text/{}; charset=utf-8", file.ends_with(".js") ? "javascript" : file.substr(file.rfind('.') + 1));
}

WebAnswer page_file(const WebRequest& request) {
  const auto file = page_files().find(
      request.path == "/" ? "index.html" : std::string_view(request.path).substr(request.path.empty() ? 0 : 1));
  if (file == page_files().end()) return {.status = 404, .body = "the lab has no such page\n"};
  return {.type = type_of(file->first), .body = std::string(file->second)};
}

WebAnswer handle(const Site::Options& options, const WebRequest& request) {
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
  site.web_ = TRY(Web::create({.port = options.port,
                               .gate = [token](const WebRequest& request) { return pass_gate(request, token); },
                               .handler = [options](const WebRequest& request) { return handle(options, request); }}));
  site.url_ = fmt::format("http://127.0.0.1:{}/?token={}", site.web_->port(), token);
  return site;
}

}  // namespace rift::chaos::lab
