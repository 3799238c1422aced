#include "cli/import_export/mput_report.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "chaos/report/words.h"
#include "cli/common/json_parts.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

constexpr std::uint64_t shown_max = 20;  // number of failed keys that text output lists

}  // namespace

void MputReport::add(const std::string& key, const Answer& answer) {
  if (format_ == Format::json) add_json(key, answer);
  ++(answer.outcome == Outcome::done ? done_ : answer.outcome == Outcome::unknown ? unknown_ : not_done_);
  if (answer.receipt.reached == Level::any) ++on_fallback_;
  if (format_ != Format::text || answer.is_done()) return;
  if (answer.code == Code::unknown_keyspace && answer.outcome == Outcome::not_done) {
    if (!std::exchange(is_keyspace_reported_, true)) show_error(format_, {answer.code, answer.why}, answer.hint);
  } else if (++key_errors_ <= shown_max) {
    tell("{:<9} {}   {}\n", to_string(answer.outcome), shell_word(key), answer.why);
  }
}

void MputReport::add_json(const std::string& key, const Answer& answer) {
  json value = json::object();
  put_bytes(value, "key", key);
  value["outcome"] = std::string(to_string(answer.outcome));
  value["code"] = std::string(to_string(answer.code));
  value["level_reached"] = std::string(to_string(answer.receipt.reached));
  if (!answer.why.empty()) value["why"] = answer.why;
  if (!json_.empty()) json_ += ',';
  json_ += value.dump(-1, ' ', false, json::error_handler_t::replace);
}

Exit MputReport::end(const RunInfo& run) const {
  if (format_ == Format::json) {
    write_out(
        "{{\"schema\":\"rift.mput/1\",\"keyspace\":{},\"done\":{},\"not_done\":{},\"unknown\":{},\"lines\":{},"
        "\"replaced\":{},\"first_replacing_line\":{},\"keys\":[{}]}}\n",
        json_text(run.keyspace), done_, not_done_, unknown_, run.lines, run.repeats.rows, run.repeats.first_line,
        json_);
  } else {
    show_text(run);
  }
  if (format_ != Format::json && run.repeats.rows > 0) {
    tell(
        "{} the value of an earlier row with the same key, first in line {} ('{}'); to keep all rows, use unique "
        "keys\n",
        counted(run.repeats.rows, "row replaces", "rows replace"), run.repeats.first_line,
        chaos::report::printable(run.repeats.first_key, 64));
  }
  return unknown_ > 0 ? Exit::unknown : not_done_ > 0 ? Exit::not_done : Exit::done;
}

void MputReport::show_text(const RunInfo& run) const {
  if (key_errors_ > shown_max) tell("and {} more\n", key_errors_ - shown_max);
  write_out("{} done   {} not done   {} unknown   of {}   {:.1f} s\n", done_, not_done_, unknown_, keys(), run.seconds);
  if (!run.summary.empty()) write_out("{}\n", run.summary);
  if (on_fallback_ > 0) write_out("writes stored only as hints so far: {}; see rift hints\n", on_fallback_);
  if (unknown_ > 0)
    write_out("writes with an unknown outcome may or may not have been applied: read those keys before you retry\n");
}

}  // namespace rift::cli
