#include "cli/common/target.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <map>

#include "base/address.h"
#include "base/limits.h"
#include "base/node_name.h"
#include "base/printable.h"
#include "base/slow_line.h"
#include "base/units.h"
#include "client/admin.h"
#include "cluster/folder_lock.h"
#include "cluster/plan.h"
#include "topology/owners.h"

namespace rift::cli {
namespace {

constexpr const char* default_deadline = "5s";
constexpr auto reach_limit = std::chrono::seconds(2);
constexpr auto endpoint_call_limit = std::chrono::milliseconds(1500);
// With --via no other node may be asked. A node that still refuses after an election timeout will
// not change its answer soon, so waiting longer is useless. The help of --deadline names this time.
constexpr auto pinned_patience = std::chrono::milliseconds(1500);
static_assert(pinned_patience > limits::election_timeout_max);

// A removed node is unready: it still answers, but its cluster map never changes again.
enum class Readiness { ready, unready, silent };

Readiness readiness_of(const std::string& endpoint) {
  const auto reply = AdminClient(endpoint, endpoint_call_limit).status();
  if (!reply) return Readiness::silent;
  return reply->status.ready ? Readiness::ready : Readiness::unready;
}

// Ignores --via.
Result<std::vector<std::string>> all_endpoints(const Target& target) {
  for (const std::string& endpoint : target.endpoints) TRY(check_endpoint(endpoint));
  if (!target.endpoints.empty()) return target.endpoints;
  const auto plan = cluster::read_plan(target.cluster.folder());
  if (!plan) {
    return rift::fail(
        Code::unreachable,
        fmt::format("no endpoints: {}, and neither --endpoints nor RIFT_ENDPOINTS is set", plan.error().detail));
  }
  if (cluster::FolderLock::is_free(plan->dir))
    return rift::fail(Code::unreachable, fmt::format("the local cluster in {} is down", plan->dir));
  std::vector<std::string> endpoints;
  for (const auto& node : plan->nodes) endpoints.push_back(node.listen);
  return endpoints;
}

Result<topology::Catalog> any_catalog(const Target& target) {
  for (const std::string& endpoint : TRY(all_endpoints(target))) {
    auto catalog = AdminClient(endpoint, reach_limit).catalog();
    if (catalog || catalog.error().code == Code::denied) return catalog;
  }
  return rift::fail(Code::unreachable, "no endpoint responds");
}

// The address of a node such as "n3": from the plan of the local cluster, else from the cluster map
// of a node that answers.
Result<std::string> address_of(const Target& target, NodeId node) {
  TRY(all_endpoints(target));  // fails if the local cluster is down
  if (target.endpoints.empty()) {
    const cluster::Plan plan = TRY(cluster::read_plan(target.cluster.folder()));
    const cluster::NodePlan* found = plan.find(node);
    if (found != nullptr) return found->listen;
  }
  const topology::Catalog catalog = TRY(any_catalog(target));
  const topology::Member* member = catalog.member(node);
  if (member != nullptr) return member->client_address;
  return rift::fail(Code::invalid, "there is no node " + to_string(node));
}

Result<std::string> pin_of(const Target& target) {
  if (target.via.empty()) return std::string();
  if (target.via.find(':') != std::string::npos) {
    TRY(check_endpoint(target.via));
    return target.via;
  }
  if (const auto node = parse_node(target.via)) return address_of(target, *node);
  const topology::Catalog catalog = TRY(any_catalog(target));
  const std::vector<NodeId> nodes = TRY(nodes_named(target.via, catalog));
  const auto active = std::ranges::find_if(nodes, [&](NodeId node) { return topology::is_active(catalog, node); });
  return catalog.member(active == nodes.end() ? nodes.front() : *active)->client_address;
}

void print_trace(const Response& response) {
  std::string text;
  for (const Trace::Step& step : response.trace->steps)
    text +=
        fmt::format("{:>9.3f} ms  {:<4} {}\n", to_milliseconds(step.at), to_string(step.node), printable(step.what));
  if (!response.trace->traceparent.empty()) text += "traceparent " + printable(response.trace->traceparent) + "\n";
  say(stderr, text);
}

// Reads each partition of a cp keyspace once, so that the next request goes to its leader. Only the
// leader knows the steps of the replicas. A read at ONE names the leader, and waits for no quorum.
void learn_leaders(Client& client, const std::string& name, Duration limit) {
  const auto catalog = client.catalog();
  const topology::Keyspace* keyspace = catalog->find(name);
  if (keyspace == nullptr || keyspace->mode != Mode::cp) return;
  for (const topology::Partition& partition : keyspace->partitions) {
    caller::Operation scan{.keyspace = name, .verb = Verb::scan, .level = Level::one};
    scan.deadline = limit;
    scan.partition = partition.id;
    scan.operands = Operands{.keys_max = 1, .keys_only = true};
    if (!client.execute(std::move(scan)).is_done()) return;
  }
}

void add_nodes_and_deadline(Command& command, Target& target) {
  command
      .add("--endpoints", target.endpoints, "Nodes to connect to, as host:port,host:port (default: the local cluster)")
      .comma_separated()
      .from_variable("RIFT_ENDPOINTS")
      .not_empty("the local cluster");
  command
      .add("--via", target.via,
           "Send requests only to this node, even if it is not the leader or a replica: n3, host:port, or a region "
           "for its first node")
      .not_empty("any node")
      .offers(Offer::nodes);
  command
      .add("--deadline", target.deadline,
           "Request timeout. The default is extended for large values, and cut to 1.5 s if the node chosen with "
           "--via keeps rejecting the request")
      .default_text = default_deadline;
  use_credentials_for(command, target);
}

}  // namespace

Result<Duration> Target::time_limit() const { return parse_duration(deadline.value_or(default_deadline)); }

std::string Target::flag() const {
  if (endpoints.empty()) return cluster.flag();
  return " --endpoints " + shell_word(fmt::format("{}", fmt::join(endpoints, ",")));
}

Result<std::vector<NodeId>> nodes_named(const std::string& name, const topology::Catalog& catalog) {
  const auto named = parse_node(name);
  if (named) return std::vector{*named};
  std::map<std::string, std::vector<NodeId>> regions;
  for (const auto& [node, member] : catalog.members) {
    if (!member.region.empty()) regions[member.region].push_back(node);
  }
  if (regions.empty()) return Failed(named.error());
  if (regions.contains(name)) return regions.at(name);
  std::string why = fmt::format("'{}' is neither a node nor a region; use n1, n2, ...", name);
  for (const auto& [region, nodes] : regions) why += ", " + region;
  return rift::fail(Code::invalid, why);
}

void add_client_region(Command& command, Target& target) {
  command
      .add("--region", target.region,
           "The client's region: its replicas are asked first, and only they count at local_majority (default: that "
           "of the first node that responds)")
      .from_variable("RIFT_REGION")
      .not_empty("the region of the first node that responds")
      .offers(Offer::regions);
}

// A local cluster has no TLS. But a token counts there too, so that roles can be tried out.
void use_credentials_for(Command& command, const Target& target) {
  command.uses_credentials = [&target] { return !target.is_local() || std::getenv("RIFT_TLS") == nullptr; };
}

void add_target(Command& command, Target& target) {
  add_nodes_and_deadline(command, target);
  add_cluster_choice(command, target.cluster);
}

void add_request_target(Command& command, Target& target, const std::string& keyspace) {
  add_nodes_and_deadline(command, target);
  command.add("--explain", target.explains,
              "Print a trace of the request on stderr: the steps of each replica, with timings");
  target.keyspace = &keyspace;
  add_client_region(command, target);
  add_cluster_choice(command, target.cluster);
}

void add_survey_target(Command& command, Target& target) {
  add_target(command, target);
  command.flag("--via").help =
      "Get the member list from this node (n3, host:port or a region), then query every member";
  command.flag("--deadline").help = deadline_without_effect;
}

Result<std::vector<std::string>> endpoints_of(const Target& target) {
  std::string pin = TRY(pin_of(target));
  if (!pin.empty()) return std::vector{std::move(pin)};
  return all_endpoints(target);
}

Result<std::vector<std::string>> admin_endpoints(const Target& target) {
  std::vector<std::string> endpoints = TRY(endpoints_of(target));
  if (endpoints.size() > 1)
    std::rotate(endpoints.begin(), std::ranges::find(endpoints, Readiness::ready, readiness_of), endpoints.end());
  return endpoints;
}

Result<std::unique_ptr<Client>> connect(const Target& target) {
  const Duration deadline = TRY(target.time_limit());
  if (deadline <= Duration::zero()) return rift::fail(Code::invalid, "--deadline must be greater than zero");
  ClientOptions options{.endpoints = {}, .deadline = deadline, .connect_deadline = deadline};
  options.endpoints = TRY(endpoints_of(target));
  if (!target.via.empty()) options.pin = options.endpoints.front();
  // The time that deadline_for() adds is for the transfer of large values, not for waiting while
  // nodes refuse.
  if (!target.deadline) options.refusal_patience = options.pin.empty() ? deadline : pinned_patience;
  options.region = target.region;
  options.prefers_one_node = false;  // the next command should ask the same owner
  const char* traceparent = std::getenv("TRACEPARENT");
  if (target.explains || traceparent != nullptr)
    options.tracing = Tracing{.traceparent = traceparent != nullptr ? traceparent : "", .explains = target.explains};
  if (!target.explains) return Client::connect(std::move(options));
  const auto is_shown = std::make_shared<std::atomic<bool>>(false);
  options.on_trace = [is_shown](const auto& trace) {
    if (*is_shown) print_trace(trace);
  };
  auto client = TRY(Client::connect(std::move(options)));
  if (target.via.empty()) learn_leaders(*client, *target.keyspace, deadline / 4);
  *is_shown = true;
  return client;
}

Result<std::unique_ptr<Client>> connect(const Target& target, const Console& console) {
  return console.wait_for(target.via.empty() ? "any node" : target.via, [&] { return connect(target); });
}

Duration deadline_for(const Target& target, std::size_t bytes) {
  // connect() refuses a --deadline that is no duration.
  const Duration allowed = target.time_limit().value_or(Duration::zero());
  return target.deadline ? allowed : allowed + time_on_slow_line(bytes);
}

Result<std::string> admin_endpoint(const Target& target) {
  const auto endpoints = TRY(endpoints_of(target));
  if (!target.via.empty()) return endpoints.front();
  std::string cause;
  std::optional<std::string> first_unready;
  for (const std::string& endpoint : endpoints) {
    // The last one delays no other, so its call has time for a handshake with a distant node.
    AdminClient admin(endpoint, endpoint == endpoints.back() ? endpoint_call_limit : std::chrono::milliseconds(50));
    const auto reached = admin.wait_until_reachable(reach_limit);
    if (reached) {
      if (endpoints.size() == 1 || readiness_of(endpoint) != Readiness::unready) return endpoint;
      first_unready = first_unready.value_or(endpoint);
      continue;
    }
    // The credentials cannot be read.
    if (reached.error().code == Code::invalid) return Failed(reached.error());
    // Only a call tells why the connection has failed.
    if (const auto asked = admin.identity(); !asked && asked.error().code == Code::unreachable)
      cause = fmt::format("; {}: {}", endpoint, asked.error().detail);
  }
  if (first_unready) return *first_unready;
  return rift::fail(Code::unreachable, fmt::format("no endpoint responds ({} tried){}", endpoints.size(), cause));
}

}  // namespace rift::cli
