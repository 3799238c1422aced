#include "chaos/load/recorder.h"

#include <algorithm>

#include "base/assert.h"

namespace rift::chaos::load {

Recorder::Recorder(history::HistoryWriter::Sink sink, std::uint64_t first_index)
    : next_process_(first_index), next_index_(first_index) {
  if (sink) writer_.emplace(std::move(sink));
}

Recorder::Ticket Recorder::begin(const history::Operation& asked, Time scheduled, Time now) {
  history::Operation& op = history_.operations.emplace_back(asked);
  op.keyspace = names_.share(asked.keyspace);
  op.key = names_.share(asked.key);
  op.index = next_index_++;
  op.process = take_process(op.client);
  op.side = side_of(op.node);
  op.scheduled = scheduled;
  op.invoke = now;
  op.complete = Time::max();
  op.outcome = Outcome::unknown;
  ++open_;
  if (writer_) writer_->invoked(op);
  return history_.operations.size() - 1;
}

void Recorder::end(Ticket ticket, const history::Operation& answered, Time now) {
  ASSERT(ticket < history_.operations.size());
  history::Operation& op = history_.operations[ticket];
  ASSERT(op.complete == Time::max());
  op.completion_index = next_index_++;
  op.complete = std::max(now, op.invoke);
  op.outcome = answered.outcome;
  op.code = answered.code;
  op.held = answered.held;
  op.error = names_.share(answered.error);
  op.value = answered.value;
  op.expected = answered.expected;
  op.has_seen = answered.has_seen;
  op.seen = answered.seen;
  op.version = answered.version;
  op.revision = answered.revision;
  share(op);
  --open_;
  if (answered.outcome != Outcome::unknown) idle_[op.client].push_back(op.process);
  if (writer_) writer_->completed(op);
}

void Recorder::share(history::Operation& op) {
  Latest& latest = latest_[op.keyspace][op.key];
  const auto share_text = [](history::Text& text, history::Text& last) {
    if (text.empty()) return;
    text == last ? text = last : last = text;
  };
  share_text(op.version, latest.version);
  if (op.expected) share_text(*op.expected, latest.value);
  if (op.seen) share_text(*op.seen, latest.value);
  const bool is_element = op.kind == history::Kind::add || op.kind == history::Kind::append;
  if (op.value && !is_element) share_text(*op.value, latest.value);
}

void Recorder::fault(history::FaultRecord record) {
  record.index = next_index_++;
  if (writer_) writer_->fault(record);
  history_.faults.push_back(std::move(record));
}

void Recorder::add(const history::History& history, Time zero) {
  std::map<std::uint64_t, std::uint64_t> processes;
  const auto since = [zero](Time time) { return time == Time::max() ? time : Time(time - zero); };
  for (history::Operation op : history.operations) {
    const auto [at, is_new] = processes.emplace(op.process, next_process_);
    next_process_ += is_new ? 1 : 0;
    op.process = at->second;
    op.index = next_index_++;
    op.completion_index = op.complete == Time::max() ? 0 : next_index_++;
    op.scheduled = op.invoke = since(op.invoke);
    op.complete = since(op.complete);
    op.side = side_of(op.node);
    if (writer_) writer_->invoked(op);
    if (writer_ && op.complete != Time::max()) writer_->completed(op);
    history_.operations.push_back(std::move(op));
  }
}

void Recorder::set_sides(std::vector<NodeId> majority, std::vector<NodeId> minority) {
  majority_ = std::move(majority);
  minority_ = std::move(minority);
}

history::Side Recorder::side_of(NodeId node) const {
  if (std::find(majority_.begin(), majority_.end(), node) != majority_.end()) return history::Side::majority;
  return std::find(minority_.begin(), minority_.end(), node) != minority_.end() ? history::Side::minority
                                                                                : history::Side::none;
}

std::uint64_t Recorder::take_process(std::uint64_t client) {
  auto& idle = idle_[client];
  if (idle.empty()) return next_process_++;
  const std::uint64_t process = idle.back();
  idle.pop_back();
  return process;
}

}  // namespace rift::chaos::load
