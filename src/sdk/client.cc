// Client: finds the cluster and connects to it.
#include <cstdlib>
#include <thread>

#include "base/address.h"
#include "client/local_cluster.h"
#include "sdk/access.h"

namespace riftkv {
namespace {

using detail::Access;

// An empty text is probably a missing setting, so it must not select the local cluster.
rift::Result<std::vector<std::string>> split_endpoints(std::string_view text) {
  std::vector<std::string> endpoints;
  constexpr std::string_view separators = ", \t\r\n";
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != std::string_view::npos;) {
    const std::size_t end = text.find_first_of(separators, at);
    endpoints.emplace_back(text.substr(at, end - at));
    at = end;
  }
  if (endpoints.empty()) return rift::fail(rift::Code::invalid, "no endpoint to connect to");
  return endpoints;
}

// Validates the options, and finds the endpoints if there are none.
rift::Result<rift::ClientOptions> complete_options(const ClientOptions& options) {
  if (options.deadline <= Duration::zero())
    return rift::fail(rift::Code::invalid, "the client's deadline must be greater than 0");
  std::vector<std::string> endpoints = options.endpoints;
  const char* listed = std::getenv("RIFT_ENDPOINTS");
  if (endpoints.empty() && listed != nullptr && *listed != '\0') endpoints = TRY(split_endpoints(listed));
  const bool is_local = endpoints.empty();
  if (is_local) endpoints = TRY(rift::client::local_endpoints());
  for (const std::string& endpoint : endpoints) TRY(rift::check_endpoint(endpoint));
  if (options.pinned && endpoints.size() != 1)
    return rift::fail(rift::Code::invalid, "a client that is pinned to one node needs exactly one endpoint");
  // A local cluster has no TLS, so with RIFT_TLS the variables are meant for another cluster.
  const bool uses_environment = !is_local || std::getenv("RIFT_TLS") == nullptr;
  const char* region = std::getenv("RIFT_REGION");
  return rift::ClientOptions{
      .endpoints = endpoints,
      .pin = options.pinned ? endpoints.front() : "",
      .deadline = options.deadline,
      .connect_deadline = options.deadline,
      .read_own = options.read_own,
      .retry_policy = detail::policy_of(options.retry),
      .prefers_one_node = options.prefers_one_node,
      .credentials = {.tls = options.tls, .token = options.token, .uses_environment = uses_environment},
      .region = options.region.empty() && region != nullptr ? region : options.region};
}

Answer<Client> not_connected(const rift::Error& error, const char* hint = "") {
  return Access::failed<Client>({.code = static_cast<Code>(error.code), .why = error.detail, .hint = hint});
}

// There is no client yet whose thread could do it.
template <class Target>
Call<Client> connect_in_thread(const Target& target) {
  return Access::call<Client>(nullptr, [target](Call<Client>::Callback done) {
    std::thread([target, done = std::move(done)] { done(Client::connect(target)); }).detach();
  });
}

}  // namespace

Answer<Client> Client::connect(const ClientOptions& options) {
  const auto complete = complete_options(options);
  if (!complete && complete.error().code == rift::Code::unreachable)
    return not_connected(complete.error(),
                         "run `rift cluster up`, choose a running cluster with RIFT_CLUSTER or RIFT_ENDPOINTS, or pass "
                         "endpoints to connect()");
  if (!complete) return not_connected(complete.error());
  auto connected = rift::Client::connect(*complete);
  if (!connected) return not_connected(connected.error());
  return Access::done(Client(std::make_shared<detail::Core>(detail::Core{std::move(*connected)})));
}

Answer<Client> Client::connect(std::string_view endpoints) {
  const auto listed = split_endpoints(endpoints);
  return listed ? connect(ClientOptions{.endpoints = *listed}) : not_connected(listed.error());
}

Answer<Client> Client::connect() { return connect(ClientOptions{}); }

Call<Client> Client::async_connect() { return connect_in_thread(ClientOptions{}); }
Call<Client> Client::async_connect(const ClientOptions& options) { return connect_in_thread(options); }
Call<Client> Client::async_connect(std::string_view endpoints) { return connect_in_thread(std::string(endpoints)); }

std::uint64_t Client::resends() const { return core_->client->resends(); }

}  // namespace riftkv
