#include "cli/chaos/check_input.h"

#include <algorithm>
#include <atomic>
#include <iterator>

#include <fmt/core.h>

#include "base/text.h"
#include "base/text_file.h"
#include "chaos/load/recorder.h"
#include "cli/common/progress.h"
#include "history/adds.h"
#include "history/document.h"
#include "history/ranges.h"

namespace rift::cli {
namespace {

using history::History;

bool is_whole_json(std::string_view text) { return !Json::parse(text).is_null() || trimmed(text) == "null"; }

void warn_of_cut(const TextFile& file, std::uint64_t line) {
  tell("warning: {}: line {} is cut off, and was left out\n", file.name(), line);
}

// A program may have been ended in the middle of its last line.
Result<void> read_json_lines(TextFile& file, history::HistoryReader& reader, std::atomic<std::uint64_t>& events) {
  while (auto line = TRY(file.next())) {
    const auto added = reader.add(line->text);
    const bool is_cut_off = line->end.empty() && file.lines() > 1 && !is_whole_json(line->text);
    if (!added && !is_cut_off) return rift::fail(added.error().code, file.name() + ": " + added.error().detail);
    if (!added) warn_of_cut(file, file.lines());
    ++events;
  }
  return {};
}

Result<void> read_events(const std::string& path, history::HistoryReader& reader, std::atomic<std::uint64_t>& events) {
  TextFile file = TRY(TextFile::open({.path = path, .takes_bytes = true}));
  if (!history::is_document(TRY(file.head()))) return read_json_lines(file, reader, events);
  const auto add = [&](std::string_view event, std::uint64_t line) { return ++events, reader.add_event(event, line); };
  const auto cut = history::read_document([&file] { return file.next_block(); }, add);
  if (!cut) return rift::fail(cut.error().code, file.name() + ": " + cut.error().detail);
  if (*cut) warn_of_cut(file, **cut);
  return {};
}

// The SDK notes the cluster, and the start of the machine by which it counts the time.
Result<void> check_is_one(const History& history, const History& first) {
  for (const std::string_view what : {"boot ", "cluster "}) {
    std::string_view known;
    for (const History* one : {&first, &history}) {
      for (const auto& fault : one->faults) {
        if (!fault.name.starts_with(what)) continue;
        if (!known.empty() && fault.name != known)
          return rift::fail(Code::invalid,
                            what == "boot "
                                ? "these histories were recorded before and after a reboot; check each one separately"
                                : "these histories come from two clusters; check each one separately");
        known = fault.name;
      }
    }
  }
  return {};
}

History joined_history(std::vector<History> histories) {
  if (histories.size() == 1) return std::move(histories.front());
  chaos::load::Recorder recorder;
  for (const History& history : histories) recorder.add(history, Time());
  History whole = recorder.take();
  for (const History& history : histories) std::ranges::copy(history.faults, std::back_inserter(whole.faults));
  std::ranges::stable_sort(whole.faults, {}, &history::FaultRecord::at);
  return whole;
}

}  // namespace

Result<CheckInput> read_histories(const CheckFiles& files, const Console& console) {
  const history::ReaderOptions form{
      .is_whole = files.paths.size() == 1, .is_in_order = files.is_in_order, .has_no_keys = files.has_no_keys};
  if (form.is_in_order && !form.is_whole)
    return rift::fail(Code::invalid, "--in-order takes one file: only times can order the lines of several");
  if (form.has_no_keys && !form.is_whole)
    return rift::fail(Code::invalid, "--no-keys takes one file: check each file separately");
  std::atomic<std::uint64_t> events = 0;
  const Progress progress(console, [&events] { return fmt::format("{} events read", events.load()); });
  CheckInput input;
  std::vector<History> histories;
  for (const std::string& path : files.paths) {
    history::HistoryReader reader(form);
    TRY(read_events(path, reader, events));
    if (input.confused_types.empty()) input.confused_types = reader.confused_types();
    input.has_broadcasts |= reader.has_broadcasts();
    histories.push_back(reader.take());
    if (histories.back().operations.empty()) return rift::fail(Code::invalid, path + " has no operations");
  }
  for (const History& history : histories) TRY(check_is_one(history, histories.front()));
  TRY(history::resolve_adds(histories));
  input.history = joined_history(std::move(histories));
  history::resolve_empty_reads(input.history);
  TRY(history::expand_ranges(input.history));
  return input;
}

}  // namespace rift::cli
