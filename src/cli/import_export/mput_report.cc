#include "cli/import_export/mput_report.h"

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "cli/command/streams.h"
#include "cli/import_export/json_member.h"

namespace rift::cli {
namespace {

constexpr std::uint64_t shown_max = 20;  // number of failed keys that text output lists

}  // namespace

void MputReport::add(const std::string& key, const Answer& answer) {
  if (console_.is_json()) add_json(key, answer);
  ++(answer.outcome == Outcome::done ? done_ : answer.outcome == Outcome::unknown ? unknown_ : not_done_);
  if (answer.receipt.reached == Level::any) ++on_fallback_;
  if (console_.is_json() || answer.is_done()) return;
  if (answer.code == Code::unknown_keyspace && answer.outcome == Outcome::not_done) {
    if (!std::exchange(is_keyspace_reported_, true)) console_.print(refusal({answer.code, answer.why}, answer.hint));
  } else if (++key_errors_ <= shown_max) {
    tell("{:<9} {}   {}\n", to_string(answer.outcome), shell_word(key), answer.why);
  }
}

void MputReport::add_json(const std::string& key, const Answer& answer) {
  json_ += json_.empty() ? "{" : ",{";
  append_json_member(json_, "key", key);
  json_ += fmt::format(R"(,"outcome":"{}","code":"{}","level_reached":"{}")", to_string(answer.outcome),
                       to_string(answer.code), to_string(answer.receipt.reached));
  if (!answer.why.empty()) json_ += R"(,"why":)" + Json(answer.why).dump();
  json_ += '}';
}

Output MputReport::end(const RunInfo& run) const {
  Output output(unknown_ > 0 ? Exit::unknown : not_done_ > 0 ? Exit::not_done : Exit::done);
  output.json_text(fmt::format(R"({{"schema":"rift.mput/1","keyspace":{},"done":{},"not_done":{},"unknown":{},)"
                               R"("lines":{},"replaced":{},"first_replacing_line":{},"keys":[)",
                               Json(run.keyspace).dump(), done_, not_done_, unknown_, run.lines, run.repeats.rows,
                               run.repeats.first_line));
  output.json_text(json_).json_text("]}\n");
  add_totals(output, run);
  if (run.repeats.rows > 0) {
    output.note(
        "{} the value of an earlier row with the same key, first in line {} ('{}'); to keep all rows, use unique keys",
        counted(run.repeats.rows, "row replaces", "rows replace"), run.repeats.first_line,
        printable(run.repeats.first_key, 64));
  }
  return output;
}

void MputReport::add_totals(Output& output, const RunInfo& run) const {
  if (key_errors_ > shown_max) output.note("and {} more", key_errors_ - shown_max);
  output.line("{} done   {} not done   {} unknown   of {}   {:.1f} s", done_, not_done_, unknown_, keys(), run.seconds);
  if (!run.summary.empty()) output.line("{}", run.summary);
  if (on_fallback_ > 0) output.line("writes stored only as hints so far: {}; see rift hints", on_fallback_);
  if (unknown_ > 0)
    output.line("writes with an unknown outcome may or may not have been applied: read those keys before you retry");
}

}  // namespace rift::cli
