#include "client/diary.h"

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <random>

#include <fmt/core.h>

#include "history/lines.h"
#include "history/record.h"

namespace rift::client {
namespace {

using history::Kind;
using history::Operation;

// The clock of every history: what time.monotonic_ns() returns in Python.
Time now() { return Time(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch())); }

Operation record_of_step(const caller::Operation& operation, const Step& step) {
  Boxed<Operands> operands;
  operands.ensure().ttl = step.ttl;
  operands->delta = step.delta;
  return history::record_of({.keyspace = operation.keyspace,
                             .verb = step.verb,
                             .level = operation.level,
                             .key = step.key,
                             .value = step.value,
                             .condition = {},
                             .operands = operands,
                             .max_staleness = operation.max_staleness});
}

// A transaction and a read of several keys become one record for each step: all of them happen
// within the time of the whole.
std::vector<Operation> records_of(const caller::Operation& operation) {
  std::vector<Operation> records;
  if (operation.verb == Verb::txn || operation.verb == Verb::multi_get) {
    if (!operation.operands) return records;
    for (const auto* steps : {&operation.operands->then_steps, &operation.operands->else_steps}) {
      for (const Step& step : *steps) records.push_back(record_of_step(operation, step));
    }
    return records;
  }
  records.push_back(history::record_of({.keyspace = operation.keyspace,
                                        .verb = operation.verb,
                                        .level = operation.level,
                                        .key = operation.key,
                                        .value = operation.value,
                                        .condition = operation.condition,
                                        .operands = operation.operands,
                                        .max_staleness = operation.max_staleness}));
  if (operation.verb == Verb::del_range && operation.operands) {
    // Keys that are no text are recorded in another order. Then it is a delete of the whole
    // keyspace.
    const std::string_view end = operation.operands->range_end.view();
    const bool is_ordered =
        history::recorded_key(end) == end && history::recorded_key(operation.key.view()) == operation.key.view();
    if (is_ordered) records.back().expected = history::Text(end);
    if (!is_ordered) records.back().key = history::Text();
  }
  return records;
}

// Notes the answer to a transaction or a read of several keys. Only one branch of a transaction has
// run.
void note_steps(std::vector<Operation>& records, const Answer& answer, std::size_t then_steps, bool is_txn) {
  const bool is_done = answer.is_done() && answer.results;
  const bool is_else = is_txn && is_done && !answer.results->succeeded;
  for (std::size_t i = 0; i < records.size(); ++i) {
    Response response = answer;
    response.results.reset();
    const std::size_t item = i - (is_else ? then_steps : 0);
    if (is_done && (i >= then_steps) != is_else) {
      response.outcome = Outcome::not_done;
      response.code = Code::condition_failed;
      response.version = {};
    } else if (is_done && item >= answer.results->items.size()) {
      // A repeated answer may lack the items, if they were too large to be kept.
      response.outcome = Outcome::unknown;
      response.code = Code::timeout;
    } else if (is_done) {
      response.found = answer.results->items[item].found;
      response.value = answer.results->items[item].value;
      response.version = answer.results->items[item].version;
      response.collection = answer.results->items[item].collection;
    }
    history::note_answer(records[i], response);
  }
}

void shorten(history::Value& value) {
  if (value) value = history::recorded_value(*value);
}

// Random, because process ids are used again, and containers have the same ones. A double holds it.
std::uint64_t random_number() { return (std::random_device{}() & 0x1fff'ffffULL) << 24U; }

// The node of clients that are pinned, where the program's user has told it.
NodeId node_of_program() {
  const char* name = std::getenv("RIFT_HISTORY_NODE");
  return name == nullptr || *name != 'n' ? NodeId()
                                         : NodeId(static_cast<std::uint32_t>(std::strtoul(name + 1, nullptr, 10)));
}

std::string boot_id() {
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  std::string id;
  std::getline(file, id);
  return id;
}

}  // namespace

Diary::Diary(int fd) : fd_(fd), first_number_(random_number()) {}

Diary::~Diary() { ::close(fd_); }

Result<std::shared_ptr<Diary>> Diary::open(const std::string& path) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (fd < 0) return fail(Code::io, fmt::format("RIFT_HISTORY: cannot write {}: {}", path, std::strerror(errno)));
  std::shared_ptr<Diary> diary(new Diary(fd));
  diary->note("boot " + boot_id());  // the clock begins again with each
  return diary;
}

Result<std::shared_ptr<Diary>> Diary::of_process() {
  static const Result<std::shared_ptr<Diary>> only = []() -> Result<std::shared_ptr<Diary>> {
    const char* path = std::getenv("RIFT_HISTORY");
    if (path == nullptr || *path == '\0') return std::shared_ptr<Diary>();
    return open(path);
  }();
  return only;
}

Diary::Writer Diary::new_writer(bool is_pinned) {
  return {.client = first_number_ + next_client_++, .node = is_pinned ? node_of_program() : NodeId()};
}

Client::Callback Diary::follow(const Writer& writer, const caller::Operation& operation, Client::Callback done) {
  auto records = std::make_shared<std::vector<Operation>>(records_of(operation));
  for (Operation& record : *records) {
    record.client = writer.client;
    record.node = writer.node;
  }
  const std::size_t then_steps = operation.operands ? operation.operands->then_steps.size() : 0;
  begin(*records);
  const bool has_request_id = !operation.request_id.empty();
  return [this, records, then_steps, has_request_id, verb = operation.verb, done = std::move(done)](Answer answer) {
    if (verb == Verb::txn || verb == Verb::multi_get) {
      note_steps(*records, answer, then_steps, verb == Verb::txn);
    } else {
      history::note_answer(records->front(), answer);
    }
    // The answer may be that of an earlier call with this id, which is recorded by itself.
    for (Operation& record : *records) {
      if (has_request_id && answer.receipt.duplicate)
        history::note_answer(record, refuse({}, Code::timeout, "repeated"));
    }
    end(*records);
    done(std::move(answer));
  };
}

void Diary::note_unsent(const caller::Operation& operation, bool is_pinned, const Error& error) {
  const auto diary = of_process();
  if (!diary || *diary == nullptr) return;
  Answer answer;
  answer.outcome = Outcome::not_done;
  answer.code = Code::unreachable;
  answer.why = error.detail;
  (*diary)->follow((*diary)->new_writer(is_pinned), operation, [](const Answer&) {})(std::move(answer));
}

void Diary::begin(std::vector<Operation>& records) {
  std::string lines;
  history::HistoryWriter writer([&lines](std::string_view line) { lines += line; });
  const Lock lock(mutex_);
  for (Operation& record : records) {
    if (idle_.empty()) idle_.push_back(first_number_ + next_process_++);
    record.process = idle_.back();
    idle_.pop_back();
    record.key = history::recorded_key(record.key);
    record.index = record.completion_index = history::no_index;
    shorten(record.value);
    shorten(record.expected);
    record.scheduled = record.invoke = now();
    writer.invoked(record);
  }
  write(lines);
}

void Diary::end(std::vector<Operation>& records) {
  const Time at = now();
  std::string lines;
  history::HistoryWriter writer([&lines](std::string_view line) { lines += line; });
  const Lock lock(mutex_);
  for (Operation& record : records) {
    record.complete = at;
    shorten(record.value);
    shorten(record.seen);
    writer.completed(record);
    if (record.outcome != Outcome::unknown) idle_.push_back(record.process);
  }
  write(lines);
}

void Diary::note(const std::string& what) {
  std::string lines;
  history::HistoryWriter writer([&lines](std::string_view line) { lines += line; });
  writer.fault({.index = history::no_index, .at = now(), .name = what});
  const Lock lock(mutex_);
  write(lines);
}

void Diary::write(const std::string& lines) {
  if (has_failed_) return;
  has_failed_ = ::write(fd_, lines.data(), lines.size()) != static_cast<ssize_t>(lines.size());
  if (has_failed_)
    std::fprintf(stderr, "rift: cannot write to RIFT_HISTORY, so recording has stopped: %s\n", std::strerror(errno));
}

}  // namespace rift::client
