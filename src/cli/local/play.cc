#include "cli/local/play.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>

#include <fmt/core.h>

#include "base/utf8.h"
#include "chaos/experiment/rift_system.h"
#include "chaos/fault/where.h"
#include "chaos/report/costs.h"
#include "chaos/report/words.h"
#include "cli/command/streams.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

using chaos::experiment::Action;
using chaos::experiment::Controls;

constexpr std::size_t costs_shown = 4;
constexpr std::size_t columns_min = 60;

std::size_t terminal_columns() {
  winsize size{};
  const bool is_known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return is_known ? size.ws_col : columns_min;
}

// Returns '\0' if no key was pressed, and 'q' at the end of input.
char pressed_key() {
  pollfd entry{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  if (::poll(&entry, 1, 0) <= 0) return '\0';
  char key = 'q';
  return ::read(STDIN_FILENO, &key, 1) == 1 ? key : 'q';
}

chaos::experiment::Step step(Action action, const char* where) {
  chaos::experiment::Step made;
  made.action = action;
  made.where = MUST(chaos::fault::parse_where(where));
  return made;
}

bool is_whole(const chaos::experiment::Progress& progress) {
  return progress.outcome != nullptr || progress.phase == "healed" || progress.phase == "calm" ||
         progress.phase == "checking";
}

std::string row_label(const topology::KeyspaceSpec& spec) {
  return fmt::format("{} {:<6}", chaos::report::mode_label(spec.mode), spec.name);
}

}  // namespace

// Makes the terminal deliver single keys without echo. Ctrl-C still sends a signal.
class Play::RawTerminal {
 public:
  RawTerminal() {
    ::tcgetattr(STDIN_FILENO, &before_);
    termios raw = before_;
    raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
    ::tcsetattr(STDIN_FILENO, TCSANOW, &raw);
  }
  ~RawTerminal() { ::tcsetattr(STDIN_FILENO, TCSANOW, &before_); }
  RawTerminal(const RawTerminal&) = delete;
  RawTerminal& operator=(const RawTerminal&) = delete;

 private:
  termios before_{};
};

Play::Play(const chaos::experiment::Experiment& experiment)
    : RunProgress(Options()),
      experiment_(experiment),
      terminal_(std::make_unique<RawTerminal>()),
      costs_(chaos::experiment::watch_costs(experiment)) {
  say(stdout,
      "[c]ut off the leader   [h]eal   [k]ill the leader\n"
      "[p]ause a node         [q]uit and show the verdict\n"
      "[l]ab: continue in a browser\n"
      "CP stays consistent, and AP stays available.\n"
      "Percentages show the requests that each node served in\n"
      "the last 250 ms. * marks the leader of bank.\n"
      "\n");
}
Play::~Play() = default;

void Play::interact(const Controls& controls) {
  const char key = pressed_key();
  if (key != '\0' && !is_finishing_) note_ = act(controls, key);
}

std::string Play::act(const Controls& controls, char key) {
  const auto inject = [&](chaos::experiment::Step wanted) {
    const auto done = controls.inject(std::move(wanted));
    return done ? *done : done.error().detail;
  };
  if (key == 'c') return inject(step(Action::cut, experiment_.nodes > 3 ? "leader, any / rest" : "leader / rest"));
  if (key == 'h' || key == 'r') return controls.heal();
  if (key == 'k') return inject(step(Action::kill, "leader")) + "; press h to restart it";
  if (key == 'p') return inject(step(Action::pause, "any"));
  if (key == 'l') {
    wants_lab_ = true;
    StopSignal::request();
    return "stopping this cluster; the lab starts a new one";
  }
  if (key != 'q') return note_;
  is_finishing_ = true;
  controls.finish();
  return "healed; the verdict comes in a few seconds";
}

void Play::count(const chaos::experiment::Progress& progress) {
  const auto& operations = progress.history->operations;
  for (; counted_ < operations.size(); ++counted_) {
    const auto& op = operations[counted_];
    // Give each the time of its timeout before it counts as not served.
    if (op.complete == Time::max() && op.invoke + std::chrono::seconds(1) > Time(progress.at)) break;
    Numbers& numbers = numbers_[op.keyspace.str()][op.node];
    ++numbers.total;
    numbers.answered += history::is_answered(op) ? 1 : 0;
  }
}

void Play::on_progress(const chaos::experiment::Progress& progress) {
  count(progress);
  for (std::string& told : costs_.follow(*progress.history, is_whole(progress))) told_.push_back(std::move(told));
  if (told_.size() > costs_shown) told_.erase(told_.begin(), told_.end() - costs_shown);
  draw(progress);
  if (progress.phase != "checking") numbers_.clear();  // the last frame repeats them
}

void Play::on_end(const chaos::experiment::Outcome* outcome) {
  if (outcome == nullptr) return;
  const Duration length = outcome->timeline.end.time_since_epoch();
  on_progress({.at = length, .length = length, .phase = "checked", .history = &outcome->history, .outcome = outcome});
}

// Only the replicas' final state shows a loss to a write that no client saw succeed, and only the
// verdict has that state.
chaos::check::CostWatch::Counts Play::counts(const chaos::experiment::Progress& progress,
                                             const std::string& keyspace) const {
  auto counts = costs_.counts(keyspace);
  if (progress.outcome == nullptr) return counts;
  for (const chaos::check::Row& row : progress.outcome->results.rows) {
    if (row.keyspace != keyspace) continue;
    if (const auto toll = chaos::report::find_costs(row, *progress.outcome).toll) counts.lost = toll->total();
  }
  return counts;
}

void Play::draw(const chaos::experiment::Progress& progress) {
  NodeId leader;
  for (const auto& record : progress.history->faults) {
    if (record.name == "leader") leader = record.node;
  }
  std::vector<std::string> lines;
  for (const auto& spec : experiment_.keyspaces) {
    std::string line = row_label(spec);
    for (std::uint32_t n = 1; n <= experiment_.nodes; ++n) {
      const Numbers& of = numbers_[spec.name][NodeId(n)];
      const bool leads = spec.mode == Mode::cp && NodeId(n) == leader;
      line += fmt::format(" n{}{}{:>4}", n, leads ? "*" : " ",
                          of.total == 0 ? "-" : fmt::format("{}%", 100 * of.answered / of.total));
    }
    lines.push_back(line);
  }
  lines.push_back(fmt::format("{:.0f} s  {}", to_seconds(progress.at), progress.phase));
  for (const auto& spec : experiment_.keyspaces) {
    const auto [stale, lost] = counts(progress, spec.name);
    lines.push_back(fmt::format("{} stale reads: {:<6} lost writes{}: {}", row_label(spec), stale,
                                is_whole(progress) ? "" : " if healed now", lost));
  }
  for (std::size_t i = 0; i < costs_shown; ++i) lines.push_back(i < told_.size() ? "  " + told_[i] : "");
  lines.push_back(note_);
  std::string text = lines_ == 0 ? "" : fmt::format("\x1b[{}A", lines_);
  // A line that wraps would move the frame.
  for (const std::string& line : lines) text += "\x1b[2K" + line.substr(0, terminal_columns() - 1) + '\n';
  lines_ = lines.size();
  say(stdout, text);
}

}  // namespace rift::cli
