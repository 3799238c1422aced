// Finds what each line means, and joins completions with their invocations.
#include <algorithm>
#include <unordered_map>

#include <fmt/core.h>

#include "history/adds.h"
#include "history/line.h"
#include "history/lines.h"
#include "history/txn.h"

namespace rift::history {
namespace {

using Shape = Datum::Shape;

constexpr std::size_t line_bytes_max = std::size_t{8} * 1024 * 1024;

Failed refuse(std::string why) { return rift::fail(Code::invalid, std::move(why)); }

Result<Kind> kind_of(const Line& line) {
  if (const auto kind = parse_kind(line.f)) return *kind;
  return refuse(
      fmt::format("unknown operation \"{}\"; expected read, write, cas, delete, add, append, incr, buy, "
                  "lock, unlock, transfer, enqueue, run, txn or other",
                  line.f));
}

// Whether the value of an invocation is [key, ...] or a key alone. A keyless cas is a pair too.
bool names_key(Kind kind, const Datum& value) {
  if (kind == Kind::cas) return value.items.size() != 2 || value.items[1].is_list();
  if (kind == Kind::write || kind == Kind::add || kind == Kind::append) return !value.value;
  if (kind == Kind::read || kind == Kind::erase || kind == Kind::increment)
    return value.is_list() || value.shape == Shape::text;
  return true;
}

// A single integer keeps its brackets: otherwise the set [3] would look like a counter.
std::string join(const std::vector<Datum>& items, Kind kind) {
  std::string text;
  for (const Datum& item : items) {
    if (!text.empty()) text += ' ';
    if (item.value) text += item.value->view();
  }
  const bool is_element = kind == Kind::add || kind == Kind::append || kind == Kind::increment;
  return !is_element && parse_integer<std::int64_t>(text) ? '[' + text + ']' : text;
}

bool have_same_steps(const Operation& asked, const Operation& answered) {
  return std::ranges::equal(steps_of(asked), steps_of(answered), [](const MicroOp& a, const MicroOp& b) {
    return a.kind == b.kind && a.key == b.key && a.element == b.element;
  });
}

// The sides of a cut are lists of nodes. Other tools describe their faults in other ways.
std::vector<std::vector<NodeId>> groups_in(const Datum& value) {
  std::vector<std::vector<NodeId>> groups;
  for (const Datum& side : value.items) {
    if (!side.is_list()) return {};
    auto& group = groups.emplace_back();
    for (const Datum& name : side.items) {
      const auto node = name.value ? parse_node_name(*name.value) : std::nullopt;
      if (!node) return {};
      group.push_back(*node);
    }
  }
  return groups;
}

}  // namespace

class HistoryReader::Impl {
 public:
  explicit Impl(ReaderOptions options) : options_(options) {}

  Result<void> add(std::string_view text) {
    ++number_;
    if (text.find_first_not_of(" \t\r") == std::string_view::npos) return {};
    const auto added = text.size() > line_bytes_max ? rift::fail(Code::too_large, "the line is too long") : parse(text);
    if (added) return {};
    return rift::fail(added.error().code, fmt::format("line {}: {}", number_, added.error().detail));
  }

  void expect(std::size_t operations) { history_.operations.reserve(operations); }

  History take() {
    const auto by_index = [](const Operation& a, const Operation& b) { return a.index < b.index; };
    if (!std::is_sorted(history_.operations.begin(), history_.operations.end(), by_index))
      std::stable_sort(history_.operations.begin(), history_.operations.end(), by_index);
    return std::move(history_);
  }

 private:
  Result<void> parse(std::string_view text) {
    Line line = TRY(parse_line(text, texts_));
    if (!line.has_index) line.op.index = number_;
    TRY(find_time(line));
    if (line.is_nemesis) return add_fault(std::move(line));
    line.op.kind = TRY(kind_of(line));
    if (line.type != LineType::invoke && !line.start) return complete_pending(line);
    TRY(interpret_invocation(line));
    if (line.type == LineType::invoke) return invoke(std::move(line));
    Line begun = line;
    begun.time = line.start;
    if (line.op.kind == Kind::read) begun.op.value.reset();
    // Two lines would have two indexes; this one has room for one.
    TRY(invoke(std::move(begun)));
    return complete(line);
  }

  Result<void> find_time(Line& line) const {
    if (options_.is_in_order && (line.start || line.op.ttl != Duration::zero()))
      return refuse("\"start\" and \"ttl\" need real times; check this history without --in-order");
    if (options_.is_in_order && line.op.max_staleness != Duration::zero())
      return refuse("\"max_staleness_ms\" needs real times; check this history without --in-order");
    if (options_.is_in_order) line.time = Duration(std::chrono::seconds(number_)).count();
    if (line.time) return {};
    return refuse(fmt::format("\"time\" is missing: each line needs a monotonic timestamp in nanoseconds{}",
                              options_.is_whole ? ". If all clients appended each event to this file as it happened, "
                                                  "use --in-order"
                                                : ""));
  }

  // The first operation decides whether the history has keys. If the others differed, a pair could
  // mean two things.
  Result<void> interpret_invocation(Line& line) {
    if (line.op.kind == Kind::txn) return interpret(line);
    const bool is_result = line.op.kind == Kind::read && line.type == LineType::ok;
    const bool is_open = is_result && has_keys_ == false;  // a set may look like [key, value]
    const bool has_key = !is_open && names_key(line.op.kind, line.value);
    if (!has_keys_) has_keys_ = has_key || !options_.is_whole;
    if (has_key == has_keys_ || line.value.shape == Shape::missing || line.value.shape == Shape::other)
      return interpret(line);
    if (!options_.is_whole)
      return refuse("the operation has no key: expected [key, value]. Only a single file may do without keys");
    return refuse(
        fmt::format("this operation has {} key, but the first one has {}. Give every value the form [key, "
                    "value], and a cas [key, [expected, new]]",
                    has_key ? "a" : "no", has_key ? "none" : "one"));
  }

  Result<void> interpret(Line& line) {
    if (line.op.kind == Kind::txn) return take_steps(line);
    const Datum& value = line.value;
    if (value.shape == Shape::missing) {
      if (has_keys_ == false && line.op.kind == Kind::read && line.type == LineType::invoke) return {};
      return refuse("\"value\" is missing, such as [\"key\", \"value\"]");
    }
    if (has_keys_ == false) return take_value(value, line.op);
    const Datum& key = value.items.empty() ? value : value.items.front();
    if (!key.value || value.items.size() > 2 || value.shape == Shape::number)
      return refuse(
          "expected [key, value] as the \"value\", with a string or an integer as the key; fractions, Booleans and "
          "objects are no keys and no values");
    TRY(take_key(key, line.op));
    return value.items.size() == 2 ? take_value(value.items[1], line.op) : take_value({.shape = Shape::null}, line.op);
  }

  Result<void> take_steps(Line& line) {
    line.op.value = txn_value(TRY(parse_txn(line.steps)));
    Operation of_step;
    for (const Datum& step : line.value.items) TRY(take_key(step.items[1], of_step));
    return {};
  }

  Result<void> take_key(const Datum& key, Operation& op) {
    op.key = *key.value;
    if (!parse_integer<std::int64_t>(op.key)) return {};
    if (key_shapes_.try_emplace(op.key, key.shape).first->second == key.shape) return {};
    return refuse(
        fmt::format("the keys {0} and \"{0}\" may be one key or two; write one key in one way, and give two "
                    "keys different names",
                    op.key.view()));
  }

  Result<void> take_value(const Datum& value, Operation& op) {
    if (!value.is_scalar() && !(value.is_list() && std::ranges::all_of(value.items, &Datum::is_scalar)))
      return refuse("a value must be a string, a 64-bit integer, null, or a list of these");
    if (op.kind == Kind::cas) {
      if (value.items.size() != 2) return refuse("the value of a cas must be [key, [expected, new]]");
      op.expected = value.items[0].value;
      op.value = value.items[1].value;
      return {};
    }
    op.value = value.is_list() ? Value(texts_.share(join(value.items, op.kind))) : value.value;
    op.is_number = op.kind == Kind::read && value.shape == Shape::number;
    if (op.kind != Kind::increment) return {};
    const auto amount = op.value ? parse_integer<std::int64_t>(*op.value) : 1;
    if (!amount) return refuse("the value of an incr must be [key, number]");
    op.amount = *amount;
    op.value.reset();
    return {};
  }

  Result<void> add_fault(Line line) {
    history_.faults.push_back({.index = line.op.index,
                               .at = Time(Duration(*line.time)),
                               .name = std::move(line.f),
                               .groups = groups_in(line.value),
                               .links = std::move(line.links),
                               .keyspace = line.op.keyspace.str(),
                               .node = line.op.node});
    return {};
  }

  Result<void> invoke(Line line) {
    Operation& op = line.op;
    const bool needs_value = op.kind == Kind::write || op.kind == Kind::cas || op.kind == Kind::add ||
                             op.kind == Kind::append || op.kind == Kind::lock;
    if (needs_value && !op.value) return refuse("the write has no value");
    if (op.kind == Kind::read && op.max_staleness != Duration::zero()) op.level = Level::one;
    op.invoke = Time(Duration(*line.time));
    op.outcome = Outcome::unknown;
    const auto [at, is_new] = open_.emplace(op.process, history_.operations.size());
    if (!is_new) return refuse(fmt::format("process {} already has a pending operation", op.process));
    history_.operations.push_back(std::move(op));
    return {};
  }

  Result<void> complete_pending(Line& line) {
    const auto found = open_.find(line.op.process);
    if (found == open_.end()) {
      return refuse(
          fmt::format("process {} has no pending operation; an operation recorded in a single line needs \"start\"",
                      line.op.process));
    }
    const Operation& op = history_.operations[found->second];
    line.op.key = op.key;
    if (line.type == LineType::ok) {
      TRY(interpret(line));
    } else if (line.value.is_list()) {
      (void)interpret(line);  // the value of a failure may be anything, such as its cause
    }
    if (op.kind != line.op.kind || op.key != line.op.key ||
        (line.type == LineType::ok && !have_same_steps(op, line.op)))
      return refuse("the completion does not match the pending operation of its process");
    return complete(line);
  }

  // The process must have a pending operation.
  Result<void> complete(const Line& line) {
    Operation& op = history_.operations[open_.extract(line.op.process).mapped()];
    op.completion_index = line.op.index;
    op.complete = Time(Duration(*line.time));
    if (op.complete < op.invoke) return refuse("an operation ends before it begins");
    if (op.kind == Kind::read || (op.kind == Kind::txn && line.type == LineType::ok)) op.value = line.op.value;
    op.is_number = line.op.is_number;
    op.code = line.op.code;
    op.error = line.op.error;
    op.seen = line.op.seen;
    op.has_seen = line.op.has_seen;
    if (line.op.expected) op.expected = line.op.expected;
    op.version = line.op.version;
    op.revision = line.op.revision;
    op.held = line.op.held;
    op.outcome = line.type == LineType::ok     ? Outcome::done
                 : line.type == LineType::fail ? Outcome::not_done
                                               : Outcome::unknown;
    // Only a condition that failed has seen a value.
    if (op.outcome == Outcome::not_done && op.has_seen && op.code == Code::ok) op.code = Code::condition_failed;
    return {};
  }

  ReaderOptions options_;
  History history_;
  TextPool texts_;
  std::size_t number_ = 0;                                  // of the line
  std::unordered_map<std::uint64_t, std::size_t> open_;     // by process
  std::optional<bool> has_keys_;                            // unknown before the first operation
  std::unordered_map<std::string_view, Shape> key_shapes_;  // of keys that are integers; in texts_
};

HistoryReader::HistoryReader(ReaderOptions options) : impl_(std::make_unique<Impl>(options)) {}
HistoryReader::~HistoryReader() = default;
HistoryReader::HistoryReader(HistoryReader&&) noexcept = default;
HistoryReader& HistoryReader::operator=(HistoryReader&&) noexcept = default;
Result<void> HistoryReader::add(std::string_view line) { return impl_->add(line); }
void HistoryReader::expect(std::size_t operations) { impl_->expect(operations); }
History HistoryReader::take() { return impl_->take(); }

Result<History> read_history(std::string_view text) {
  HistoryReader reader({.is_whole = true});
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    TRY(reader.add(text.substr(0, end)));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  History history = reader.take();
  TRY(resolve_adds({&history, 1}));
  return history;
}

}  // namespace rift::history
