#include "cluster/supervisor.h"

#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <asio.hpp>
#include <nlohmann/json.hpp>

#include "base/assert.h"
#include "base/node_list.h"
#include "base/private_folder.h"
#include "cluster/child.h"
#include "cluster/log_file.h"
#include "cluster/ports.h"

namespace rift::cluster {
namespace {

// How often the folder and the logs are checked.
constexpr auto look_period = std::chrono::milliseconds(500);
// Programs that clean /tmp remove only files that nobody has used for days.
constexpr auto keep_period = std::chrono::hours(6);

// One thread of this process carries the traffic of all nodes. Beside many nodes, it would get too
// little of a busy processor. The nodes would then give up their connections, and dial again.
int niceness_of_nodes(const Plan& plan) {
  constexpr std::size_t equal_nodes_max = 12;
  return plan.nodes.size() > equal_nodes_max ? 8 : 0;
}

struct Node {
  NodePlan plan;
  std::optional<Child> child;
  bool paused = false;
  std::unique_ptr<env::FaultBoard> faults{};  // null without SupervisorOptions::node_faults
  std::vector<Descriptor> held_ports{};       // so that it can restart after any time
};

namespace fs = std::filesystem;

std::string log_path(const Plan& plan, NodeId node) { return node_folder(plan, node) + "/log"; }

std::string last_line(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  std::string last;
  while (std::getline(file, line)) {
    if (!line.empty()) last = line;
  }
  return last;
}

std::string this_program() {
  std::error_code error;
  const auto path = fs::read_symlink("/proc/self/exe", error);
  return error ? "/proc/self/exe" : path.string();
}

// `rift serve` prints one line when it is ready: {"event":"listening","node":3,...}
bool says_listening(const std::string& line) {
  const auto value = nlohmann::json::parse(line, nullptr, false);
  return value.is_object() && value.value("event", "") == "listening";
}

// Overwrites an existing file in place, because a full disk has no room for another block.
Result<void> write_file(const std::string& path, const std::string& text) {
  std::error_code error;
  const bool is_new = !fs::exists(path, error);
  std::ofstream file(path, is_new ? std::ios::out : std::ios::in | std::ios::out);
  file << text;
  if (!file.flush()) return rift::fail(Code::io, "cannot write " + path);
  fs::resize_file(path, text.size(), error);
  if (error) return rift::fail(Code::io, fmt::format("cannot write {}: {}", path, error.message()));
  return {};
}

}  // namespace

std::string_view to_string(NodeState state) {
  switch (state) {
    case NodeState::stopped:
      return "stopped";
    case NodeState::running:
      return "running";
    case NodeState::paused:
      return "paused";
  }
  return "?";
}

class Supervisor::Impl {
 public:
  // For answers that are no errors: they contain no paths to replace.
  template <class T>
  T with_user_paths(T answer) const {
    return answer;
  }
  // Replaces the path from FolderLock::files() in the message by the path that users know.
  Result<void> with_user_paths(Result<void> done) const {
    if (done || options_.lock == nullptr) return done;
    std::string text = done.error().detail;
    const std::string files = options_.lock->files();
    const auto at = text.find(files);
    if (at != std::string::npos) text.replace(at, files.size(), options_.plan.dir);
    return rift::fail(done.error().code, std::move(text));
  }

  // Runs `function` on the supervisor's thread, and returns its result. Never call this on that
  // thread: it would wait for itself. `function` must return a value, and must not throw.
  template <class F>
  auto ask(F function) {
    std::promise<decltype(function())> answer;
    auto future = answer.get_future();
    asio::post(io_, [&] { answer.set_value(function()); });
    return with_user_paths(future.get());
  }

  explicit Impl(SupervisorOptions options) : options_(std::move(options)), look_(io_) {
    for (const NodePlan& plan : options_.plan.nodes) nodes_[plan.node].plan = plan;
    if (options_.binary.empty()) options_.binary = this_program();
    look_later();
    thread_ = std::thread([this] { io_.run(); });
  }
  ~Impl() {
    ask([this] {
      nodes_.clear();
      return true;
    });
    io_.stop();  // a timer may be due now, and would start the next one
    thread_.join();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Result<Node*> find(NodeId id) {
    const auto found = nodes_.find(id);
    if (found == nodes_.end()) {
      std::vector<NodeId> started;
      for (const auto& [known, node] : nodes_) started.push_back(known);
      return rift::fail(Code::invalid,
                        fmt::format("{0} is not among the nodes that `rift cluster up` has started: "
                                    "{1}; if you have added {0} later, stop and start its process yourself",
                                    to_string(id), names_of(started, ", ")));
    }
    return &found->second;
  }

  // Returns the node's folder. If the plan's folder is locked, the path leads into the locked one,
  // wherever it is now, and is valid in this process only.
  std::string files(NodeId id) const {
    return options_.lock != nullptr ? options_.lock->files() + "/" + to_string(id) : node_folder(options_.plan, id);
  }

  std::optional<std::string> why_lost() const {
    return options_.lock != nullptr ? options_.lock->why_lost() : std::nullopt;
  }

  // Fails if the folder was lost, because then the node could not start again.
  Result<void> demand_folder() const {
    const auto lost = why_lost();
    if (!lost) return {};
    const auto now = options_.lock->renamed_to();
    const std::string remedy =
        now ? fmt::format("; it is now at {}: run `rift cluster up --dir` with that path to start the cluster there",
                          *now)
            : "";
    return rift::fail(Code::not_ready, *lost + remedy);
  }

  Result<void> prepare() {
    for (auto& [id, node] : nodes_) {
      node.held_ports = hold_ports(node.plan);
      const std::string folder = files(id);
      TRY(make_private_folder(folder));
      // A new data folder is created and synced by the node. Older versions left theirs open to
      // other accounts.
      if (std::error_code error; fs::exists(folder + "/data", error)) TRY(make_private_folder(folder + "/data"));
      if (options_.node_faults) node.faults = TRY(env::FaultBoard::create(folder + "/faults"));
      TRY(write_file(folder + "/node.toml",
                     config_text(options_.plan, node.plan,
                                 {.log_level = options_.log_level, .has_faults = options_.node_faults})));
    }
    return {};
  }

  Result<void> launch(NodeId id) {
    Node& node = *TRY(find(id));
    if (node.child && node.child->is_running())
      return rift::fail(Code::already_exists, to_string(id) + " is already running");
    TRY(demand_folder());
    if (node.faults) node.faults->set_power_lost(false);
    // The node cannot use the path from files(). It inherits the lock, which stays held until the
    // last node has ended.
    const std::string config = node_folder(options_.plan, id) + "/node.toml";
    node.child = TRY(
        Child::start({.command = {options_.binary, "serve", "--config", config},
                      .stderr_path = files(id) + "/log",
                      .hidden_variables = "RIFT_",
                      .kept_fd = options_.lock != nullptr ? options_.lock->fd() : -1,
                      .passed_variables = {"RIFT_NODE_COMPARE_EVERY", "RIFT_NODE_PURGE_AFTER", "RIFT_NODE_REPAIR_RATE",
                                           "RIFT_NODE_SCRUB_EVERY", "RIFT_NODE_MEMORY", "RIFT_NODE_SHARDS"},
                      .network = options_.networks.contains(id) ? options_.networks.at(id) : -1,
                      .niceness = niceness_of_nodes(options_.plan),
                      .before_exec = [this, id] { options_.before_exec(id); }}));
    node.paused = false;
    return {};
  }

  Result<void> await_listening(NodeId id) {
    Node& node = *TRY(find(id));
    const auto line = node.child->read_line(options_.start_limit);
    if (line && says_listening(*line)) return {};
    // A process that ends closes its output a moment earlier.
    const bool ended = node.child->wait(std::chrono::milliseconds(line ? 0 : 200));
    const std::string state = ended ? node.child->exit_text() : "it is not listening";
    node.child->kill();
    TRY(demand_folder());
    if (const auto taken = taken_ports(node.plan); !taken.empty()) {
      return rift::fail(Code::not_ready,
                        fmt::format("{} did not start: {}. Retry; if the error persists, stop that program first",
                                    to_string(id), fmt::join(taken, "; ")));
    }
    return rift::fail(Code::io, fmt::format("{} did not start ({}); its log {} ends with: {}", to_string(id), state,
                                            log_path(options_.plan, id), last_line(log_path(options_.plan, id))));
  }

  Result<void> start(NodeId id) {
    TRY(launch(id));
    return await_listening(id);
  }

  Result<void> start_all() {
    for (const auto& [id, node] : nodes_) {
      TRY(launch(id));
    }
    for (const auto& [id, node] : nodes_) {
      TRY(await_listening(id));
    }
    return {};
  }

  Result<void> signal(NodeId id, int number) {
    Node& node = *TRY(find(id));
    if (!node.child) return rift::fail(Code::invalid, to_string(id) + " was never started");
    const auto sent = node.child->signal(number);
    if (!sent) return rift::fail(sent.error().code, to_string(id) + ": " + sent.error().detail);
    return {};
  }

  Result<void> kill(NodeId id) {
    TRY(signal(id, SIGKILL));
    nodes_.at(id).child->wait(options_.stop_limit);
    return {};
  }

  Result<void> stop(NodeId id) {
    TRY(signal(id, SIGTERM));
    Node& node = nodes_.at(id);
    // A paused process receives SIGTERM only when it continues. Another one may have ended by now.
    (void)node.child->signal(SIGCONT);
    if (!node.child->wait(options_.stop_limit)) node.child->kill();
    return {};
  }

  Result<void> kill_together(const std::vector<NodeId>& nodes) {
    // If a node cannot be signalled, its kill reports that.
    for (const NodeId id : nodes) (void)signal(id, SIGSTOP);
    Result<void> result;
    for (const NodeId id : nodes) {
      if (auto killed = kill(id); result) result = std::move(killed);
    }
    return result;
  }
  Result<void> pause(NodeId id) {
    TRY(signal(id, SIGSTOP));
    Node& node = nodes_.at(id);
    node.paused = true;
    // On a busy machine, a node can serve whole requests before all its threads have stopped.
    if (wait_for_stop(node.child->pid(), options_.stop_limit)) return {};
    return rift::fail(Code::timeout, to_string(id) + " got SIGSTOP, but has not stopped yet; its disk may be hanging");
  }

  Result<void> resume(NodeId id) {
    TRY(signal(id, SIGCONT));
    nodes_.at(id).paused = false;
    return {};
  }

  Result<void> restart(NodeId id) {
    Node& node = *TRY(find(id));
    TRY(demand_folder());
    // A stop that fails because the node has just ended by itself is no reason to leave it down. If
    // it runs still, the start fails.
    if (node.child && node.child->is_running()) (void)stop(id);
    return start(id);
  }

  Result<env::FaultBoard*> faults_of(NodeId id) {
    const Node& node = *TRY(find(id));
    if (node.faults) return node.faults.get();
    return rift::fail(Code::invalid, to_string(id) + " was started without fault injection");
  }

  Result<void> set_clock_offset(NodeId id, std::chrono::milliseconds offset) {
    TRY(faults_of(id))->set_clock_offset(offset);
    return {};
  }

  Result<void> disturb_disk(NodeId id, const DiskFault& fault) {
    TRY(faults_of(id))->set_disk(fault);
    return {};
  }

  // launch() turns the power on again.
  Result<void> cut_power(NodeId id) {
    TRY(faults_of(id))->set_power_lost(true);
    return signal(id, SIGCONT);  // only a process that runs can give up what it has written
  }

  Result<void> await_power_loss(NodeId id) {
    Child& child = *nodes_.at(id).child;
    if (!child.wait(options_.stop_limit)) child.kill();
    if (child.exit_text() == fmt::format("exit status {}", env::power_loss_status)) return {};
    return rift::fail(
        Code::io,
        fmt::format("{} exited ({}), but not from the simulated power loss: unsynced writes may still be on its disk",
                    to_string(id), child.exit_text()));
  }

  Result<void> lose_power(const std::vector<NodeId>& nodes) {
    std::vector<NodeId> dark;
    Result<void> result;
    for (const NodeId id : nodes) {
      if (auto cut = cut_power(id)) {
        dark.push_back(id);
      } else {
        result = std::move(cut);
      }
    }
    for (const NodeId id : dark) {
      if (auto lost = await_power_loss(id); !lost) result = std::move(lost);
    }
    return result;
  }

  // A clean stop writes to the node's paths, which lead elsewhere if the folder was lost.
  bool stop_all() {
    const bool is_lost = why_lost().has_value();
    for (auto& [id, node] : nodes_) {
      if (!node.child || !node.child->is_running()) continue;
      (void)node.child->signal(is_lost ? SIGKILL : SIGTERM);
      (void)node.child->signal(SIGCONT);
    }
    for (auto& [id, node] : nodes_) {
      if (node.child && !node.child->wait(options_.stop_limit)) node.child->kill();
    }
    return true;
  }

  bool guard_folder(std::function<void(const std::string&)> on_lost) {
    ASSERT(options_.lock != nullptr);
    on_lost_ = std::move(on_lost);
    return true;
  }

  std::vector<NodeReport> report() {
    std::vector<NodeReport> result;
    for (auto& [id, node] : nodes_) {
      NodeReport report{.node = id, .exit_text = {}};
      if (node.faults) report.clock_offset = node.faults->clock_offset();
      if (node.child && node.child->is_running()) {
        report.state = node.paused ? NodeState::paused : NodeState::running;
        report.pid = node.child->pid();
      } else if (node.child) {
        report.exit_text = node.child->exit_text();
      }
      result.push_back(std::move(report));
    }
    return result;
  }

  Plan plan() {
    Plan result = options_.plan;
    result.supervisor_pid = ::getpid();
    for (NodePlan& node : result.nodes) {
      auto& child = nodes_.at(node.node).child;
      node.pid = child && child->is_running() ? child->pid() : 0;
    }
    return result;
  }

 private:
  void look_later() {
    look_.expires_after(look_period);
    look_.async_wait([this](asio::error_code stopped) {
      if (stopped) return;
      look();
      look_later();
    });
  }
  void look() {
    for (const auto& [id, node] : nodes_) bound_log(files(id) + "/log");
    if (options_.lock != nullptr) {
      bound_log(supervisor_log(options_.lock->files()));
      keep_from_cleaners(*options_.lock);
    }
    const auto lost = on_lost_ ? options_.lock->why_lost({"cluster.json"}) : std::nullopt;
    if (!lost) return;
    stop_all();
    std::exchange(on_lost_, nullptr)(*lost);
  }

  void keep_from_cleaners(const FolderLock& lock) {
    const auto now = std::chrono::steady_clock::now();
    if (now < keep_due_) return;
    keep_due_ = now + keep_period;
    lock.keep_from_cleaners();
  }

  SupervisorOptions options_;
  std::function<void(const std::string&)> on_lost_;
  std::chrono::steady_clock::time_point keep_due_{};
  asio::io_context io_{1};
  asio::steady_timer look_;       // always armed, which keeps io_ running
  std::map<NodeId, Node> nodes_;  // after the start, used by the supervisor's thread only
  std::thread thread_;
};

Supervisor::Supervisor(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Supervisor::~Supervisor() = default;

Result<std::unique_ptr<Supervisor>> Supervisor::create(SupervisorOptions options) {
  try {
    auto impl = std::make_unique<Impl>(std::move(options));
    TRY(impl->ask([&] { return impl->prepare(); }));
    return std::unique_ptr<Supervisor>(new Supervisor(std::move(impl)));
  } catch (const std::exception& error) {  // from asio or std::thread
    return rift::fail(Code::io, fmt::format("cannot start the supervisor: {}", error.what()));
  }
}

Result<void> Supervisor::start(NodeId node) {
  return impl_->ask([&] { return impl_->start(node); });
}
Result<void> Supervisor::start_all() {
  return impl_->ask([&] { return impl_->start_all(); });
}
Result<void> Supervisor::kill(NodeId node) {
  return impl_->ask([&] { return impl_->kill(node); });
}
Result<void> Supervisor::kill_together(const std::vector<NodeId>& nodes) {
  return impl_->ask([&] { return impl_->kill_together(nodes); });
}
Result<void> Supervisor::stop(NodeId node) {
  return impl_->ask([&] { return impl_->stop(node); });
}
Result<void> Supervisor::pause(NodeId node) {
  return impl_->ask([&] { return impl_->pause(node); });
}
Result<void> Supervisor::resume(NodeId node) {
  return impl_->ask([&] { return impl_->resume(node); });
}
Result<void> Supervisor::restart(NodeId node) {
  return impl_->ask([&] { return impl_->restart(node); });
}
Result<void> Supervisor::set_clock_offset(NodeId node, std::chrono::milliseconds offset) {
  return impl_->ask([&] { return impl_->set_clock_offset(node, offset); });
}
Result<void> Supervisor::disturb_disk(NodeId node, const DiskFault& fault) {
  return impl_->ask([&] { return impl_->disturb_disk(node, fault); });
}
Result<void> Supervisor::lose_power(const std::vector<NodeId>& nodes) {
  return impl_->ask([&] { return impl_->lose_power(nodes); });
}
void Supervisor::stop_all() {
  impl_->ask([&] { return impl_->stop_all(); });
}
void Supervisor::guard_folder(std::function<void(const std::string& why)> on_lost) {
  impl_->ask([&] { return impl_->guard_folder(std::move(on_lost)); });
}
std::vector<NodeReport> Supervisor::report() const {
  return impl_->ask([&] { return impl_->report(); });
}
Plan Supervisor::plan() const {
  return impl_->ask([&] { return impl_->plan(); });
}

}  // namespace rift::cluster
