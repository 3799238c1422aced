#include "chaos/live/service_host.h"

#include <signal.h>

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/steady.h"
#include "base/text.h"
#include "chaos/live/log_tail.h"
#include "chaos/live/packet.h"
#include "chaos/live/placeholders.h"
#include "cluster/ports.h"

namespace rift::chaos::live {
namespace {

constexpr Duration service_look_period = std::chrono::milliseconds(100);
constexpr Duration restart_delay = std::chrono::seconds(1);  // after an exit that nobody asked for
constexpr Duration probe_pause = std::chrono::milliseconds(200);
constexpr Duration probe_limit = std::chrono::seconds(10);

constexpr const char* log_ending = ".log";
constexpr const char* probe_ending = ".ready.log";

}  // namespace

Result<std::string> add_way(Network& network, LinkId link, const std::string& target) {
  return network.add_front(
      {.node = link.to, .target = target, .callers = {link.from}, .identify = [link](const IncomingCall&) {
         return link.from;
       }});
}

Result<std::unique_ptr<ServiceHost>> ServiceHost::create(Options options) {
  auto host = std::unique_ptr<ServiceHost>(new ServiceHost(std::move(options)));
  for (const experiment::ServicePlan& service : host->options_.services) {
    for (const Instance& instance : service.instances) TRY(host->add(service, instance));
  }
  Network& network = host->options_.network;
  for (Managed& one : host->managed_) {
    const NodeId id = one.instance.id;
    std::vector<NodeId> callers = network.nodes();  // they never call, but faults name these links
    callers.emplace_back();
    for (const Managed& other : host->managed_) callers.push_back(other.instance.id);
    std::erase(callers, id);
    for (const NodeId caller : callers)
      one.addresses[caller] = TRY(add_way(network, {caller, id}, one.addresses.at(id)));
  }
  for (const Managed& one : host->managed_) TRY(network.place(one.instance.id, one.instance.home));
  return host;
}

Result<void> ServiceHost::add(const experiment::ServicePlan& service, const Instance& instance) {
  std::error_code error;
  for (const std::string& folder : {options_.folder, options_.shared_dir}) {
    std::filesystem::create_directories(folder, error);
    if (error) return rift::fail(Code::io, fmt::format("cannot create {}: {}", folder, error.message()));
  }
  const std::string file = fmt::format("/service-{}-{}", service.name, to_string(instance.home));
  // An earlier run may have left these, and they are appended to.
  for (const char* ending : {log_ending, probe_ending}) std::filesystem::remove(options_.folder + file + ending, error);
  const std::vector<unsigned> ports = cluster::free_ports(1);
  if (ports.empty()) return rift::fail(Code::io, "too few free ports on 127.0.0.1");
  const std::string host = options_.network.drops_packets() ? address_of(node_host(instance.id)) : "127.0.0.1";
  managed_.push_back(
      {.service = service,
       .instance = instance,
       .path = options_.folder + file,
       .addresses = {{instance.id, fmt::format("{}:{}", host, ports.front())}},
       .lane = {.service = service.name, .name = instance.name, .logs = {"programs" + file + log_ending}}});
  return {};
}

std::vector<std::string> ServiceHost::addresses_for(NodeId caller, NodeId home) const {
  std::vector<std::string> variables;
  for (const experiment::ServicePlan& service : options_.services) {
    std::vector<std::string> all;
    std::string nearest;
    for (const Managed& one : managed_) {
      if (&one.service != &service) continue;
      all.push_back(one.addresses.at(caller));
      if (nearest.empty() || one.instance.home == home) nearest = all.back();
    }
    variables.push_back(fmt::format("SERVICE_{}={}", service.name, nearest));
    variables.push_back(fmt::format("INSTANCES_{}={}", service.name, fmt::join(all, " ")));
  }
  return variables;
}

Result<cluster::ProcessTree> ServiceHost::run(const Managed& one, std::string command, const std::string& log) const {
  replace_all(command, "{node}", to_string(one.instance.home));
  const std::string& address = one.addresses.at(one.instance.id);
  std::vector<std::string> variables = addresses_for(one.instance.id, one.instance.home);
  variables.insert(variables.end(),
                   {"HOST=" + address.substr(0, address.rfind(':')), "PORT=" + address.substr(address.rfind(':') + 1),
                    "SHARED_DIR=" + options_.shared_dir, "PYTHONUNBUFFERED=1"});
  const auto input = TRY(cluster::Descriptor::empty_input());
  const auto output = TRY(cluster::Descriptor::append_to(log));
  return options_.launch(one.instance, {.command = {"/bin/sh", "-c", command},
                                        .environment = cluster::environment_with(variables),
                                        .descriptors = {input.get(), output.get(), output.get()}});
}

// At first, a service waits for those above it in the file.
bool ServiceHost::may_start(const Managed& one) const {
  const auto is_awaited = [&one](const Managed& other) { return &other.service < &one.service && !other.was_ready; };
  return is_wanted_ && !active_.of(one.instance.id).is_stopped && std::ranges::none_of(managed_, is_awaited);
}

void ServiceHost::discard(Managed& one) {
  one.tree.reset();
  one.probe.reset();
  one.stops_by.reset();
  one.is_ready = one.is_paused = false;
}

void ServiceHost::terminate(Managed& one) {
  if (!one.tree) return;
  one.tree->signal(SIGTERM);
  one.stops_by = steady_now() + one.service.stop_limit;
  one.is_ready = one.is_paused = false;
}

// A command may leave its server in the background, and exit with 0.
Result<void> ServiceHost::reap(Managed& one, Time now) {
  const bool has_ended = one.tree->wait(Duration::zero());
  if (one.stops_by) {
    one.has_stopped_late |= !has_ended && now > *one.stops_by;
    if (has_ended || now > *one.stops_by) discard(one);
    return {};
  }
  const auto status = one.tree->exit();
  if (!status || (status->shell_code() == 0 && !has_ended)) return {};
  discard(one);
  ++one.exits;
  one.last_exit = fmt::format("status {}", status->shell_code());
  one.next_start = now + restart_delay;
  if (one.was_ready) return {};
  return rift::fail(
      Code::invalid,
      fmt::format("the service {} exited with {} before it was ready; its output is in {}{}{}", one.instance.name,
                  one.last_exit, one.path, log_ending, quoted_tail(one.path + log_ending)));
}

Result<void> ServiceHost::check_readiness(Managed& one, Time now) {
  if (one.probe) {
    const auto status = one.probe->exit();
    if (!status && now < one.next_probe) return {};
    one.is_ready = status && status->shell_code() == 0;
    one.was_ready |= one.is_ready;
    one.probe.reset();
    one.next_probe = now + probe_pause;
  }
  if (one.is_ready || now < one.next_probe) return {};
  std::error_code error;
  std::filesystem::remove(one.path + probe_ending, error);  // only the last attempt matters
  one.probe.emplace(TRY(run(one, one.service.ready, one.path + probe_ending)));
  one.next_probe = now + probe_limit;
  return {};
}

Result<void> ServiceHost::tend(Managed& one, Time now) {
  const fault::NodeCondition condition = active_.of(one.instance.id);
  if (condition.is_killed) discard(one);
  if (one.tree) TRY(reap(one, now));
  if (!one.tree && may_start(one) && now >= one.next_start) {
    one.tree.emplace(TRY(run(one, one.service.command, one.path + log_ending)));
    one.next_probe = now;
  }
  if (!one.tree) return {};
  if (std::exchange(one.is_paused, condition.is_stopped) != condition.is_stopped)
    one.tree->signal(one.is_paused ? SIGSTOP : SIGCONT);
  return one.is_paused || one.stops_by ? Result<void>() : check_readiness(one, now);
}

// An instance restarts when the one before it is ready again.
void ServiceHost::continue_restarts() {
  for (auto& [id, restart] : restarts_) {
    if (restart.waiting.empty() || (restart.current != nullptr && !restart.current->is_ready)) continue;
    const auto id_of = [](const Managed& one) { return one.instance.id; };
    restart.current = &*std::ranges::find(managed_, restart.waiting.front(), id_of);
    restart.waiting.erase(restart.waiting.begin());
    terminate(*restart.current);
  }
}

void ServiceHost::note_activity() {
  using enum experiment::Activity;
  for (Managed& one : managed_) {
    const std::uint64_t before = std::exchange(one.data_sent, options_.network.data_sent_by(one.instance.id));
    experiment::Activity activity = one.data_sent > before ? working : idle;
    if (!one.is_ready && !one.stops_by) activity = starting;
    if (one.is_paused) activity = paused;
    one.lane.note(one.tree ? activity : down, steady_now());
  }
}

void ServiceHost::look() {
  const Time now = steady_now();
  if (now < next_look_) return;
  next_look_ = now + service_look_period;
  note_activity();
  for (Managed& one : managed_) {
    if (auto tended = tend(one, now); health_) health_ = std::move(tended);
  }
  continue_restarts();
}

void ServiceHost::start() {
  is_wanted_ = true;
  for (Managed& one : managed_) {
    one.is_ready = false;
    one.ready_by.reset();
  }
}

Result<std::string> ServiceHost::awaited() {
  look();
  TRY(Result<void>(health_));
  std::string name;
  for (Managed& one : managed_) {
    if (one.is_ready) continue;
    if (name.empty()) name = one.instance.name;
    if (!one.ready_by && may_start(one) && !one.stops_by) one.ready_by = steady_now() + one.service.start_limit;
    if (!one.ready_by || steady_now() < *one.ready_by) continue;
    const std::string probe = quoted_tail(one.path + probe_ending);
    return rift::fail(
        Code::not_ready,
        fmt::format("{} was not ready after {:g} s; see {}{}, or raise its 'start_limit'{}{}{}", one.instance.name,
                    to_seconds(one.service.start_limit), one.path, log_ending, quoted_tail(one.path + log_ending),
                    probe.empty() ? "" : "\nits 'ready' command printed", probe));
  }
  return name;
}

void ServiceHost::stop() { is_wanted_ = false; }

// The last service of the file stops first, because it may need the others until then.
std::string ServiceHost::stopping() {
  look();
  const auto last =
      std::find_if(managed_.rbegin(), managed_.rend(), [](const Managed& one) { return one.tree.has_value(); });
  if (last == managed_.rend()) return {};
  for (Managed& one : managed_) {
    if (&one.service == &last->service && !one.stops_by) terminate(one);
  }
  return last->instance.name;
}

Result<void> ServiceHost::begin(fault::FaultId id, const fault::Fault& fault) {
  active_.add(id, fault);
  if (const auto* restart = std::get_if<fault::Restart>(&fault)) restarts_[id].waiting = restart->nodes;
  std::vector<cluster::ProcessTree*> trees;
  for (Managed& one : managed_) {
    if (one.tree && active_.of(one.instance.id).is_stopped) trees.push_back(&*one.tree);
  }
  cluster::ProcessTree::stop(trees);
  next_look_ = {};
  look();
  return health_;
}

check::FaultProof ServiceHost::end(fault::FaultId id) {
  const std::size_t named = fault::nodes_of(active_.remove(id)).size();
  const auto restart = restarts_.extract(id);
  next_look_ = {};
  look();
  if (restart.empty()) return {.what = "instances stopped", .count = named};
  const bool is_done = restart.mapped().waiting.empty() && !restart.mapped().current->stops_by;
  return {.what = "restarts of services that finished in time", .count = is_done ? 1U : 0U};
}

std::vector<std::string> ServiceHost::incidents() const {
  std::vector<std::string> sentences;
  for (const Managed& one : managed_) {
    if (one.exits > 0)
      sentences.push_back(fmt::format("{} exited by itself {}, last with {}, and was restarted", one.instance.name,
                                      counted(one.exits, "time"), one.last_exit));
    if (one.has_stopped_late)
      sentences.push_back(
          fmt::format("{} still ran {:g} s after SIGTERM, and was killed; its 'stop_limit' sets that time",
                      one.instance.name, to_seconds(one.service.stop_limit)));
  }
  return sentences;
}

std::vector<experiment::Lane> ServiceHost::lanes(Time zero) const {
  std::vector<experiment::Lane> all;
  for (const Managed& one : managed_) all.push_back(one.lane.counted_from(zero));
  return all;
}

}  // namespace rift::chaos::live
