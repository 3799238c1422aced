// `rift reclaim`: makes each member free the disk space of deleted data, and waits for that.
#include <unistd.h>

#include <thread>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/limits.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/local/supervise.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

constexpr auto reclaim_poll_interval = std::chrono::milliseconds(200);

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

ReclaimReport reclaim_on(NodeId node, AdminClient admin, Format format) {
  auto state = admin.reclaim(/*starts=*/true);
  if (!state) {
    const Error& error = state.error();
    return {.node = node,
            .outcome = exit_of(error) == Exit::unknown ? Outcome::unknown : Outcome::not_done,
            .why = error.code == Code::unsupported ? "the node runs an older release; upgrade it" : error.detail};
  }
  ReclaimReport report{.node = node, .bytes_before = state->stored_bytes, .bytes_after = state->stored_bytes};
  const std::uint64_t finished_before = state->finished;
  const bool shows_progress = format != Format::json && is_terminal(STDERR_FILENO);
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

void print_reclaimed(const ReclaimReport& report) {
  std::string line = to_string(report.node);
  if (report.bytes_before) line += "  " + sizes_of(report);
  if (report.outcome != Outcome::done)
    line += (report.outcome == Outcome::unknown ? "  UNKNOWN  " : "  NOT DONE  ") + report.why;
  write_out("{}\n", line);
}

nlohmann::ordered_json reclaimed_json(const ReclaimReport& report) {
  nlohmann::ordered_json value = {{"node", report.node.value()}, {"outcome", to_string(report.outcome)}};
  if (report.bytes_before) {
    value["bytes_before"] = json_number(*report.bytes_before);
    value["bytes_after"] = json_number(report.bytes_after);
  }
  if (!report.why.empty()) value["why"] = report.why;
  return value;
}

// One node at a time, so that the others keep their full speed.
Result<Exit> reclaim_space(Format format, const Target& target, const std::string& only) {
  const Duration deadline = TRY(parse_duration(target.deadline));
  const std::string endpoint = TRY(admin_endpoint(target));
  auto members = TRY(AdminClient(endpoint, deadline).catalog()).members;
  std::erase_if(members, [&](const auto& member) { return !only.empty() && to_string(member.first) != only; });
  if (members.empty())
    return rift::fail(Code::invalid, "there is no member " + json_text(only) + "; name one such as n1");
  Exit exit = Exit::done;
  auto nodes = nlohmann::ordered_json::array();
  for (const auto& [node, member] : members) {
    const ReclaimReport report = reclaim_on(node, AdminClient(member.client_address, deadline), format);
    if (report.outcome != Outcome::done)
      exit = std::max(exit, report.outcome == Outcome::unknown ? Exit::unknown : Exit::not_done);
    nodes.push_back(reclaimed_json(report));
    if (format != Format::json) print_reclaimed(report);
  }
  if (format == Format::json) write_json({{"schema", "rift.reclaim/1"}, {"nodes", nodes}});
  return exit;
}

}  // namespace

void add_reclaim(CLI::App& app, Context& context) {
  auto target = std::make_shared<Target>();
  auto only = std::make_shared<std::string>();
  CLI::App* verb = app.add_subcommand("reclaim", "Free the disk space of deleted data now");
  verb->footer(
      "Nodes free most of that space by themselves within a minute. This command rewrites all data of\n"
      "each node, one node at a time, while the nodes serve. After Ctrl-C, the current node still finishes.\n"
      "The sizes leave out the store's reserved space and its folder `damaged`.\n"
      "The watch history of cp keyspaces stays; `rift compact` discards it.\n"
      "Example:  rift reclaim n2");
  refuse_empty(verb->add_option("node", *only, "Only this member, such as n2; default: all"), "all members");
  add_survey_target(*verb, *target);
  target->deadline_option->description("Time limit for each response of a node");
  add_format(*verb, context);
  verb->callback([&context, target, only] {
    const auto exit = reclaim_space(context.format, *target, *only);
    const bool is_unreachable = !exit && exit.error().code == Code::unreachable;
    context.exit =
        exit ? *exit
             : show_error(context.format, exit.error(), is_unreachable ? unreachable_hint(*target, exit.error()) : "");
  });
}

}  // namespace rift::cli
