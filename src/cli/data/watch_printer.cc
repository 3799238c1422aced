#include "cli/data/watch_printer.h"

#include <fmt/core.h>

#include "cli/common/json_parts.h"

namespace rift::cli {
namespace {

Revision before(Revision revision) { return Revision(revision.value() - 1); }

std::string_view to_text(Event::Kind kind) {
  switch (kind) {
    case Event::Kind::put:
      return "put";
    case Event::Kind::del:
      return "delete";
    case Event::Kind::expired:
      return "expired";
  }
  return "unknown";
}

Json event_head(std::string_view kind, PartitionId partition, Revision revision) {
  return {{"schema", "rift.event/1"},
          {"kind", kind},
          {"partition", partition.value()},
          {"revision", json_number(revision.value())}};
}

Output event_output(PartitionId partition, const Event& event) {
  const bool has_value = event.kind == Event::Kind::put;
  Json document = event_head(to_text(event.kind), partition, event.revision);
  document.set("version", json_version(event.version));
  put_bytes(document, "key", event.key.view());
  if (has_value) put_bytes(document, "value", event.value.view());
  Output output(document);
  output.line("{}\t{}\t{}{}", event.revision.value(), to_text(event.kind), for_stdout(event.key),
              has_value ? "\t" + for_stdout(event.value) : "");
  return output;
}

}  // namespace

WatchPrinter::WatchPrinter(Console console, std::uint64_t events_max, const caller::WatchRange& request)
    : console_(console),
      events_max_(events_max == 0 ? ~std::uint64_t{0} : events_max),
      request_(request),
      position_(request.resume) {}

void WatchPrinter::take(const caller::WatchBatch& batch) {
  Lock lock(mutex_);
  answered_.insert(batch.partition);
  // Do not print. Only remember where the next watch must continue: at the first known revision.
  if (is_full()) {
    const bool is_quiet = batch.events.empty();
    position_.try_emplace(batch.partition, is_quiet ? batch.revision : before(batch.events.front().revision));
    return;
  }
  for (const Event& event : batch.events) {
    if (!is_full()) print(event_output(batch.partition, event));
    // The next watch must repeat this event, and with it the others of its revision.
    if (is_full()) {
      position_[batch.partition] = before(event.revision);
      return;
    }
    ++shown_;
    position_[batch.partition] = event.revision;
  }
  if (batch.events.empty()) print(Output(event_head("progress", batch.partition, batch.revision)));
  position_[batch.partition] = batch.revision;  // a lost line about progress is no lost event
}

void WatchPrinter::print(const Output& output) {
  if (const auto shown = console_.print_now(output); !shown) write_error_ = shown.error().detail;
}

void WatchPrinter::end(Response response) {
  Lock lock(mutex_);
  // `rift watch` then advises to read the state, which replaces the deleted history of this
  // partition. The others have revisions of their own, so they continue from their own positions.
  if (response.code == Code::compacted && response.results && !write_error_)
    position_[response.results->partition] = response.results->compacted;
  ended_ = std::move(response);
}

bool WatchPrinter::is_over() const {
  Lock lock(mutex_);
  return ended_.has_value() || is_full();
}

std::optional<std::string> WatchPrinter::lost() const {
  Lock lock(mutex_);
  return write_error_;
}

std::optional<Response> WatchPrinter::ended() const {
  Lock lock(mutex_);
  return ended_;
}

std::vector<PartitionId> WatchPrinter::unheard(const std::vector<PartitionId>& partitions) const {
  Lock lock(mutex_);
  std::vector<PartitionId> silent;
  for (const PartitionId partition : partitions) {
    if (!answered_.contains(partition)) silent.push_back(partition);
  }
  return silent;
}

WatchPrinter::Resume WatchPrinter::resume(const std::vector<PartitionId>& partitions) const {
  Lock lock(mutex_);
  std::map<PartitionId, Revision> position = position_;
  Resume resume;
  for (const PartitionId partition : partitions) {
    if (position.contains(partition)) continue;
    if (const auto known = caller::known_of(request_, partition)) {
      position[partition] = *known;
    } else {
      resume.unknown.push_back(partition);
    }
  }
  for (const auto& [partition, revision] : position)
    resume.flags += fmt::format(" --resume {}:{}", partition.value(), revision.value());
  return resume;
}

}  // namespace rift::cli
