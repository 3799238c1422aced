// `rift reclaim`: makes each member free the disk space of deleted data, and waits for that.
#include <algorithm>
#include <thread>

#include "base/limits.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/local/supervise.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

constexpr auto reclaim_poll_interval = std::chrono::milliseconds(200);

struct ReclaimOptions {
  Target target;
  std::string only;  // empty: all members
};

struct ReclaimReport {
  NodeId node;
  Outcome outcome = Outcome::done;
  std::optional<std::uint64_t> bytes_before{};  // nothing: the node has not begun
  std::uint64_t bytes_after = 0;
  std::string why{};
};

std::string sizes_of(const ReclaimReport& report) {
  const auto mebi = [](std::uint64_t bytes) { return static_cast<double>(bytes) / limits::mebi; };
  return fmt::format("{:.1f} MiB -> {:.1f} MiB", mebi(report.bytes_before.value_or(0)), mebi(report.bytes_after));
}

ReclaimReport reclaim_on(NodeId node, AdminClient admin, const Console& console) {
  auto state = admin.reclaim(/*starts=*/true);
  if (!state) {
    const Error& error = state.error();
    return {.node = node,
            .outcome = exit_of(error) == Exit::unknown ? Outcome::unknown : Outcome::not_done,
            .why = error.code == Code::unsupported ? "the node runs an older release; upgrade it" : error.detail};
  }
  ReclaimReport report{.node = node, .bytes_before = state->stored_bytes, .bytes_after = state->stored_bytes};
  const std::uint64_t finished_before = state->finished;
  const bool shows_progress = console.shows_progress();
  while (state && state->is_running) {
    if (shows_progress) tell("{}  compacting  {}", to_string(node), sizes_of(report));
    std::this_thread::sleep_for(reclaim_poll_interval);
    state = admin.reclaim(/*starts=*/false);
    if (state) report.bytes_after = state->stored_bytes;
    if (shows_progress) tell("\r\x1b[K");
  }
  if (!state || state->finished <= finished_before) {
    report.outcome = Outcome::unknown;
    report.why = state ? "the node has restarted meanwhile; run the command again" : state.error().detail;
  } else if (!state->failure.empty()) {
    report.outcome = Outcome::not_done;
    report.why = state->failure;
  }
  return report;
}

std::string reclaimed_line(const ReclaimReport& report) {
  std::string line = to_string(report.node);
  if (report.bytes_before) line += "  " + sizes_of(report);
  if (report.outcome != Outcome::done)
    line += (report.outcome == Outcome::unknown ? "  UNKNOWN  " : "  NOT DONE  ") + report.why;
  return line + "\n";
}

Json reclaimed_json(const ReclaimReport& report) {
  Json value = {{"node", report.node.value()}, {"outcome", to_string(report.outcome)}};
  if (report.bytes_before) {
    value.set("bytes_before", json_number(*report.bytes_before));
    value.set("bytes_after", json_number(report.bytes_after));
  }
  if (!report.why.empty()) value.set("why", report.why);
  return value;
}

// One node at a time, so that the others keep their full speed.
Result<Output> reclaim_space(const ReclaimOptions& options, const Console& console) {
  const std::string& only = options.only;
  const Duration deadline = TRY(options.target.time_limit());
  const std::string endpoint = TRY(admin_endpoint(options.target));
  auto members = TRY(AdminClient(endpoint, deadline).catalog()).members;
  std::erase_if(members, [&](const auto& member) { return !only.empty() && to_string(member.first) != only; });
  if (members.empty())
    return rift::fail(Code::invalid, "there is no member " + Json(only).dump() + "; name one such as n1");
  Output output;
  Json nodes;
  for (const auto& [node, member] : members) {
    const ReclaimReport report = reclaim_on(node, AdminClient(member.client_address, deadline), console);
    if (report.outcome != Outcome::done)
      output.exit = std::max(output.exit, report.outcome == Outcome::unknown ? Exit::unknown : Exit::not_done);
    nodes.push(reclaimed_json(report));
    console.print(Output().text(reclaimed_line(report)));
  }
  return output.json({{"schema", "rift.reclaim/1"}, {"nodes", nodes}});
}

Output run_reclaim(const ReclaimOptions& options, const Console& console) {
  const auto output = reclaim_space(options, console);
  if (output) return *output;
  const Error& error = output.error();
  return refusal(error, error.code == Code::unreachable ? unreachable_hint(options.target, error) : "");
}

}  // namespace

Command reclaim_command() {
  Command command(
      {.name = "reclaim",
       .group = HelpGroup::run_a_cluster,
       .position = 100,
       .summary = "Free the disk space of deleted data now",
       .details =
           "Nodes free most of that space by themselves within a minute. This command rewrites all data of\n"
           "each node, one node at a time, while the nodes serve. After Ctrl-C, the current node still finishes.\n"
           "The sizes leave out the store's reserved space and its folder `damaged`.\n"
           "The watch history of cp keyspaces stays; `rift compact` discards it.",
       .example = "rift reclaim n2"});
  auto& options = command.runs(run_reclaim);
  command.add("node", options.only, "Only this member, such as n2; default: all")
      .not_empty("all members")
      .offers(Offer::nodes);
  add_survey_target(command, options.target);
  command.flag("--deadline").help = "Time limit for each response of a node";
  command.add_format();
  return command;
}

}  // namespace rift::cli
