#include "server/http.h"

#include <set>

#include "access/token.h"
#include "base/text.h"
#include "health/readiness.h"
#include "rpc/open_files.h"
#include "server/metrics.h"

namespace rift::server {
namespace {

constexpr std::size_t request_bytes_max = std::size_t{8} * 1024;
constexpr std::chrono::seconds connection_time_max{5};

// The query may name keyspaces that the node must serve to be ready. Their names need no
// percent-encoding.
void require_keyspaces(std::string_view query, const topology::Catalog& map, NodeStatus& status) {
  constexpr std::string_view prefix = "keyspace=";
  std::set<std::string_view> checked;
  for (const std::string_view parameter : split_list(query, '&')) {
    if (!parameter.starts_with(prefix) || !checked.insert(parameter).second) continue;
    const auto served = health::check_serves(status, map, parameter.substr(prefix.size()));
    if (served) continue;
    status.ready = false;
    status.not_ready_because = served.error().detail;
    return;
  }
}

std::optional<HttpAnswer> answer_without_status(const HttpRequest& request) {
  if (request.method != "GET" && request.method != "HEAD")
    return HttpAnswer{.status = 405, .body = "only GET and HEAD are supported\n", .headers = {{"Allow", "GET, HEAD"}}};
  if (request.path == "/livez") return HttpAnswer{.body = "alive\n"};
  if (request.path == "/readyz" || request.path == "/metrics" || request.path == "/status") return std::nullopt;
  return HttpAnswer{.status = 404, .body = "try /livez, /readyz, /metrics or /status\n"};
}

HttpAnswer answer_from_status(const std::string& path, const Result<NodeStatus>& status,
                              const Result<topology::Catalog>& map) {
  if (!status) return {.status = 503, .body = status.error().detail + "\n"};
  if (path == "/metrics")
    return {.type = "text/plain; version=0.0.4", .body = map ? metrics_text(*status, *map) : metrics_text(*status)};
  if (path == "/status") return {.type = "application/json", .body = status_json(*status)};
  if (status->ready) return {.body = "ready\n"};
  return {.status = 503, .body = "not ready: " + status->not_ready_because + "\n"};
}

}  // namespace

Result<std::unique_ptr<Http>> Http::create(const Options& options) {
  std::unique_ptr<Http> http(new Http(options));
  const auto handler = [self = http.get()](const HttpRequest&, const HttpServer::Respond& respond) {
    self->ask_admin(respond);
  };
  const HttpLimits limits{.connections_max = rpc::share_open_files(rpc::open_files_limit()).http,
                          .head_bytes_max = request_bytes_max,
                          .time_max = connection_time_max};
  http->server_ = TRY(HttpServer::create({.listen = options.listen,
                                          .limits = limits,
                                          .screen = answer_without_status,
                                          .handler = handler,
                                          .replies = options.replies,
                                          .streams = options.streams}));
  return http;
}

void Http::ask_admin(const HttpServer::Respond& respond) {
  post_admin_([this, respond](Admin& admin) {
    admin.catalog([this, respond, &admin](Result<topology::Catalog> catalog) {
      admin.status([this, respond, catalog = std::move(catalog)](const Result<NodeStatus>& status) {
        respond([=, this](const HttpRequest& request) { return answer(request, catalog, status); });
      });
    });
  });
}

HttpAnswer Http::answer(const HttpRequest& request, const Result<topology::Catalog>& catalog,
                        Result<NodeStatus> status) {
  if (request.path == "/readyz" && status && catalog) require_keyspaces(request.query, *catalog, *status);
  if (!gate_.is_closed()) return answer_from_status(request.path, status, catalog);
  if (catalog) gate_.on_map(std::make_shared<const topology::Catalog>(*catalog));
  const std::string authorization = request.header("authorization");
  const access::Caller caller =
      gate_.identify({.certified_names = request.certified_names, .token = access::bearer_token(authorization)});
  if (request.path == "/readyz" && !gate_.knows(caller))
    return status && status->ready ? HttpAnswer{.body = "ready\n"} : HttpAnswer{.status = 503, .body = "not ready\n"};
  const auto known = gate_.admit(caller);
  if (known) return answer_from_status(request.path, status, catalog);
  return {.status = 401, .body = known.error().detail + "\n", .headers = {{"WWW-Authenticate", "Bearer"}}};
}

}  // namespace rift::server
