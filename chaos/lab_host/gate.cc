#include "chaos/lab_host/gate.h"

#include <fmt/core.h>

#include "base/text.h"

namespace rift::chaos::lab {
namespace {

// Takes the same time wherever the texts differ.
bool is_same_secret(std::string_view given, std::string_view secret) {
  if (given.size() != secret.size()) return false;
  int difference = 0;
  for (std::size_t i = 0; i < secret.size(); ++i) difference |= given[i] ^ secret[i];
  return difference == 0;
}

bool has_cookie(std::string_view cookies, std::string_view wanted) {
  while (!cookies.empty()) {
    cookies.remove_prefix(std::min(cookies.find_first_not_of("; "), cookies.size()));
    const std::string_view cookie = cookies.substr(0, cookies.find(';'));
    if (is_same_secret(cookie, wanted)) return true;
    cookies.remove_prefix(cookie.size());
  }
  return false;
}

server::HttpAnswer refuse(std::string why) { return {.status = 403, .body = std::move(why) + "\n"}; }

}  // namespace

std::optional<server::HttpAnswer> pass_gate(const server::HttpRequest& request, const std::string& token) {
  // The port may be another one behind a tunnel.
  const std::string host = ascii_lower(request.header("host"));
  const std::size_t colon = host.rfind(':');
  const std::string port = colon == std::string::npos || host.ends_with(']') ? "" : host.substr(colon + 1);
  const std::string name = host.substr(0, host.size() - (port.empty() ? 0 : port.size() + 1));
  const bool is_number = port.find_first_not_of("0123456789") == std::string::npos;
  if (!is_number || (name != "127.0.0.1" && name != "localhost" && name != "[::1]"))
    return refuse("The lab accepts only requests addressed to 127.0.0.1 or localhost.");
  const std::string origin = ascii_lower(request.header("origin"));
  // A page on another port of this host is of the same site, and its GET has no Origin.
  const bool is_embedded = request.header("sec-fetch-site").ends_with("-site") && request.path != "/";
  if (is_embedded || (!origin.empty() && origin != "http://" + host))
    return refuse("The lab does not accept cross-origin requests.");

  // Browsers share cookies between the ports of a host, so each lab needs a name of its own.
  const std::string cookie = fmt::format("rift_lab_{}={}", port, token);
  if (request.path == "/" && is_same_secret(request.query, "token=" + token))
    return server::HttpAnswer{
        .status = 303, .headers = {{"Location", "/"}, {"Set-Cookie", cookie + "; Path=/; HttpOnly; SameSite=Lax"}}};
  if (!has_cookie(request.header("cookie"), cookie))
    return refuse("Open the full URL that `rift lab` printed, including its token.");
  // A form of another page cannot send this type, even in a browser that sends no Origin.
  if (request.method == "POST" && !request.header("content-type").starts_with("application/json"))
    return server::HttpAnswer{.status = 415, .body = "The Content-Type must be application/json.\n"};
  return std::nullopt;
}

}  // namespace rift::chaos::lab
