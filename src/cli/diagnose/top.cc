// `rift top`: the requests, latencies and queues of all nodes, every second.
#include <sys/ioctl.h>
#include <unistd.h>

#include <future>
#include <thread>

#include "admin/members.h"
#include "base/steady.h"
#include "cli/command/command.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/data/data_hints.h"
#include "cli/diagnose/top_frame.h"

namespace rift::cli {
namespace {

constexpr Duration frame_interval = std::chrono::seconds(1);
constexpr Duration top_answer_limit = std::chrono::milliseconds(900);

struct TopOptions {
  Target target;
  std::uint32_t frames = 0;
};

// Keeps a connection to each member, and follows the cluster map.
class StatusPoller {
 public:
  explicit StatusPoller(const topology::Catalog& catalog) { follow(catalog); }

  // Asks all at once, so that a node that hangs delays no picture.
  Statuses look() {
    std::map<NodeId, std::future<Result<StatusReply>>> asked;
    for (auto& [node, admin] : admins_) asked[node] = std::async(std::launch::async, &AdminClient::status, &admin);
    Statuses statuses;
    for (auto& [node, coming] : asked) {
      auto reply = coming.get();
      statuses[node] = reply ? std::optional(std::move(reply->status)) : std::nullopt;
    }
    for (const auto& [node, status] : statuses) {
      if (!status || status->epoch <= epoch_) continue;
      if (const auto catalog = admins_.at(node).catalog()) follow(*catalog);
      break;
    }
    return statuses;
  }

 private:
  void follow(const topology::Catalog& catalog) {
    epoch_ = catalog.epoch;
    admins_.clear();
    for (const auto& [node, member] : catalog.members)
      admins_.try_emplace(node, member.client_address, top_answer_limit);
  }

  MapEpoch epoch_;
  std::map<NodeId, AdminClient> admins_;
};

Json to_json(const RequestRate& rate) {
  return {{"per_second", rate.per_second},
          {"failed_per_second", rate.failed_per_second},
          {"p50_ms", rate.p50_ms},
          {"p99_ms", rate.p99_ms}};
}

Json to_json(const TopFrame& frame) {
  Json nodes = Json::array();
  for (const TopFrame::Node& node : frame.nodes) {
    Json entry = {{"node", node.id.value()},
                  {"state", node.state},
                  {"pending", json_number(node.pending)},
                  {"leads", node.leads},
                  {"hints", json_number(node.hints)},
                  {"resident_bytes", json_number(node.resident_bytes)},
                  {"free_bytes", json_number(node.free_bytes)}};
    nodes.push(entry.set_all(to_json(node.requests)));
  }
  Json requests = Json::array();
  for (const auto& [kind, rate] : frame.kinds) {
    Json entry = {{"verb", rift::name_of(kind.verb)}, {"mode", to_string(kind.mode)}, {"level", to_string(kind.level)}};
    requests.push(entry.set_all(to_json(rate)));
  }
  return {{"schema", "rift.top/1"}, {"nodes", nodes}, {"requests", requests}};
}

// On a terminal, it draws over the last picture. So Ctrl-C leaves nothing to restore.
std::string frame_text(const TopFrame& frame) {
  winsize window{};
  const bool is_live = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_row > 2;
  std::string text = is_live ? "\x1b[H" : "";
  for (const std::string& line : frame_lines(frame, is_live ? window.ws_row - 1U : SIZE_MAX))
    text += is_live ? line.substr(0, std::max<std::size_t>(window.ws_col, 2) - 1) + "\x1b[K\n" : line + "\n";
  return is_live ? text + "\x1b[J" : text;
}

Output run_top(const TopOptions& options, const Console& console) {
  const auto endpoints = endpoints_of(options.target);
  const auto catalog = endpoints ? admin::Members(*endpoints).catalog() : Failed(endpoints.error());
  if (!catalog) return connect_refusal(options.target, catalog.error());
  const std::uint32_t frames = options.frames == 0 && !is_terminal(STDOUT_FILENO) ? 1 : options.frames;
  StatusPoller poller(*catalog);
  Time looked_at = steady_now();
  Statuses before = poller.look();
  for (std::uint32_t shown = 0; frames == 0 || shown < frames; ++shown) {
    std::this_thread::sleep_for(looked_at + frame_interval - steady_now());
    const Time now = steady_now();
    Statuses after = poller.look();
    const TopFrame frame = frame_between(before, after, now - std::exchange(looked_at, now));
    const auto printed = console.print_now(Output(to_json(frame)).text(frame_text(frame)));
    if (!printed) return lost_output(printed.error().detail);
    before = std::move(after);
  }
  return Exit::done;
}

}  // namespace

Command top_command() {
  Command command({.name = "top",
                   .group = HelpGroup::diagnose,
                   .position = 30,
                   .summary = "Show live request rates, latencies and queues of all nodes",
                   .example = "rift top"});
  auto& options = command.runs(run_top);
  add_survey_target(command, options.target);
  command.add_format();
  command.add_exact(
      "--frames", options.frames,
      "Exit after this many one-second updates; 0 means until Ctrl-C on a terminal, and one update otherwise");
  return command;
}

}  // namespace rift::cli
