#include "cli/chaos/run_progress.h"

#include <utility>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "cli/command/streams.h"

namespace rift::cli {

RunProgress::RunProgress(Options options) : options_(std::move(options)), is_terminal_(is_terminal(2)) {
  StopSignal::block();
}

Output RunProgress::conclude(Result<Output> result) const {
  if (result) return std::move(*result);
  if (!has_signal()) return usage_error(result.error(), options_.hint);
  say(stderr, options_.interrupted);
  StopSignal::die_of(stop_.number());
}

void RunProgress::on_notice(const std::string& line) { tell("{}\n", line); }

void RunProgress::on_start(const chaos::stores::Plan& plan, const std::string& folder) {
  if (plan.recipe) erase_line();  // RiftKV's part of the run may have left one
  if (!announces() && !(plan.recipe && options_.names_store_folders)) return;
  const std::string store = plan.recipe ? " of " + shell_word(plan.name()) : "";
  tell("starting {}{} in {}\n", counted(plan.experiment.founders(), "node"), store, folder);
}

void RunProgress::on_skip(const chaos::experiment::Step& step, const std::string& why) {
  if (announces()) tell("warning: the run will skip {}, and so cannot pass: {}\n", printable(step.text), why);
}

void RunProgress::on_progress(const chaos::experiment::Progress& progress) {
  if (!options_.is_shown) return;
  const double at = to_seconds(progress.at);
  // A phase is cut between words, because a part of "n17" would name another node.
  constexpr std::size_t columns = 30;
  std::string phase = progress.phase;
  if (phase.size() > columns) phase = phase.substr(0, phase.rfind(' ', columns - 4)) + " ...";
  std::string line = fmt::format("{:5.1f} s of {:.0f}  {:<30.30}", at, to_seconds(progress.length), phase);
  // A program without a history has no operations to count.
  if (progress.operations > 0) line += fmt::format(" {:>7} operations, {} pending", progress.operations, progress.open);
  if (is_terminal_) {
    tell("\r{:<78}", line);
  } else if (at >= next_line_at_ || progress.phase != phase_) {
    tell("{}\n", line);
    next_line_at_ = at + 5;
  }
  phase_ = progress.phase;
}

void RunProgress::on_end(const chaos::experiment::Outcome*) {
  if (!options_.is_shown) return;
  erase_line();
  next_line_at_ = 0;
  phase_.clear();
}

void RunProgress::on_control() {
  if (options_.is_shown) tell("control run, without the faults\n");
}

void RunProgress::erase_line() const {
  if (options_.is_shown && is_terminal_) tell("\r{:<78}\r", "");
}

}  // namespace rift::cli
