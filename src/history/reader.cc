// LineReader parses one line, HistoryReader joins completions with their invocations.
#include <algorithm>
#include <charconv>
#include <unordered_map>

#include <fmt/core.h>

#include "history/json.h"
#include "history/lines.h"

namespace rift::history {
namespace {

constexpr std::size_t line_bytes_max = 8 * 1024 * 1024;
constexpr std::size_t group_members_max = 1024;

enum class Type : std::uint8_t { invoke, ok, fail, info };

// One parsed line: an invocation, a completion, or a fault.
struct Line {
  std::optional<Type> type;
  std::string f;
  bool is_nemesis = false;
  bool has_index = false, has_process = false, has_value = false;
  std::optional<std::int64_t> time{};
  std::optional<std::int64_t> start{};  // of an operation that is one line
  // The value of an operation is [key, item], [key, [items]], or a key alone.
  bool has_key = false;
  bool has_items = false;  // a list
  std::vector<Value> items{};
  Operation op;
  FaultRecord fault;
};

template <class Integer>
bool parse_number(std::string_view text, Integer& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc{} && end == text.data() + text.size() && !text.empty();
}

bool parse_prefixed(std::string_view text, char prefix, auto& out) {
  return !text.empty() && text.front() == prefix && parse_number(text.substr(1), out);
}

std::string_view expected_of(std::string_view member) {
  if (member == "time" || member == "start") return ": expected an integer number of nanoseconds, without quotes";
  if (member == "index" || member == "process") return ": expected an integer, without quotes";
  if (member == "type") return ": expected invoke, ok, fail or info";
  if (member != "value") return "; see docs/reference/history.md";
  return ": expected [\"key\", value], with a string as the key. Jepsen's single-register histories have no keys; add "
         "one: jq -c 'select(.process != \"nemesis\") | .value |= [\"k\", .]'. Elle's transactions cannot be checked";
}

class LineReader {
 public:
  LineReader(std::string_view text, TextPool& texts) : json_(text), texts_(texts) {}

  // Returns the line, or what is wrong with it.
  Result<Line> read() {
    const bool is_array = json_.take('[');
    const bool is_object = json_.take('{');
    if (json_.peek(':') || json_.peek('#'))
      return wrong("this looks like EDN; convert it to JSON, one object per line");
    if (is_array)
      return wrong("found a JSON array, but a history has one object per line: jq -c '.[]' FILE | rift check -");
    if (!is_object) return wrong("not a JSON object; a history has one object per line");
    if (json_.at_end()) return wrong("an object spans several lines; join them: jq -c . FILE | rift check -");
    if (!json_.take('}')) {
      do {
        const auto name = json_.string_in(name_);
        if (!name || !json_.take(':')) return wrong("no key");
        const std::string_view key = *name;
        if (!member(key)) return wrong(fmt::format("the field \"{}\" is malformed{}", key, expected_of(key)));
      } while (json_.take(','));
      if (!json_.take('}')) return wrong("unterminated JSON object");
    }
    if (!json_.at_end()) return wrong("unexpected text after the JSON object");
    if (!line_.time)
      return wrong(
          "\"time\" is missing: each line needs a monotonic timestamp in nanoseconds. If the lines are in order of "
          "time, number them: jq "
          "-c '.time = input_line_number'");
    if (!line_.type) return wrong("\"type\" is missing: invoke, ok, fail or info");
    if (!line_.has_value) return wrong("\"value\" is missing, such as [\"key\", \"value\"]");
    return std::move(line_);
  }

 private:
  static tl::unexpected<Error> wrong(std::string what) { return rift::fail(Code::invalid, std::move(what)); }

  bool member(std::string_view key) {
    Operation& op = line_.op;
    if (key == "index") return line_.has_index = natural(op.index), line_.has_index;
    if (key == "time") return moment(line_.time);
    if (key == "start") return moment(line_.start);
    if (key == "process") return line_.has_process = process(), line_.has_process;
    if (key == "type") return type();
    if (key == "f") return text(line_.f);
    if (key == "value") return line_.has_value = value(), line_.has_value;
    if (key == "ks") return shared(op.keyspace);
    if (key == "node") return node(op.node);
    if (key == "side") return one_of(op.side, {Side::none, Side::majority, Side::minority});
    if (key == "level")
      return one_of(op.level, {Level::unspecified, Level::one, Level::majority, Level::all, Level::any});
    if (key == "held") return one_of(op.held, {Level::one, Level::majority, Level::all, Level::any});
    if (key == "sess") return prefixed('c', op.client);
    if (key == "seq") return natural(op.sequence);
    if (key == "scheduled") return instant(op.scheduled);
    if (key == "ttl") return duration(op.ttl);
    if (key == "outcome") return one_of(op.outcome, {Outcome::done, Outcome::not_done, Outcome::unknown});
    if (key == "code") return code();
    if (key == "error") return shared(op.error);
    if (key == "seen") return op.has_seen = item(op.seen), op.has_seen;
    if (key == "base") return item(op.expected);
    if (key == "version") return shared(op.version);
    if (key == "revision") return natural_text(op.revision);
    if (key == "links") return links();
    return json_.skip_value();
  }

  bool shared(Text& out) {
    const auto found = json_.string_in(buffer_);
    if (found) out = texts_.share(*found);
    return found.has_value();
  }
  bool text(std::string& out) {
    const auto found = json_.string_in(buffer_);
    if (found) out = *found;
    return found.has_value();
  }
  bool integer(std::int64_t& out) {
    const auto found = json_.integer();
    if (found) out = *found;
    return found.has_value();
  }
  bool moment(std::optional<std::int64_t>& out) {
    out = json_.integer();
    return out.has_value();
  }
  bool natural(std::uint64_t& out) {
    std::int64_t found = -1;
    if (!integer(found) || found < 0) return false;
    out = static_cast<std::uint64_t>(found);
    return true;
  }
  bool instant(Time& out) {
    std::int64_t found = 0;
    if (!integer(found)) return false;
    out = Time(Duration(found));
    return true;
  }
  bool duration(Duration& out) {
    std::int64_t found = 0;
    if (!integer(found) || found < 0) return false;
    out = Duration(found);
    return true;
  }
  bool natural_text(std::uint64_t& out) {
    if (!json_.peek('"')) return natural(out);
    const auto found = json_.string_in(buffer_);
    return found && parse_number(*found, out);
  }
  bool prefixed(char prefix, std::uint64_t& out) {
    const auto found = json_.string_in(buffer_);
    return found && parse_prefixed(*found, prefix, out);
  }
  bool node(NodeId& out) {
    std::uint32_t number = 0;
    const auto found = json_.string_in(buffer_);
    if (!found || !parse_prefixed(*found, 'n', number)) return false;
    out = NodeId(number);
    return true;
  }
  template <class Enum>
  bool one_of(Enum& out, std::initializer_list<Enum> all) {
    const auto found = json_.string_in(buffer_);
    if (!found) return false;
    for (Enum candidate : all) {
      if (*found == to_string(candidate)) return out = candidate, true;
    }
    return false;
  }
  bool type() {
    const auto found = json_.string_in(buffer_);
    if (!found) return false;
    if (*found == "invoke") line_.type = Type::invoke;
    if (*found == "ok") line_.type = Type::ok;
    if (*found == "fail") line_.type = Type::fail;
    if (*found == "info") line_.type = Type::info;
    return line_.type.has_value();
  }
  bool code() {
    const auto found = json_.string_in(buffer_);
    const auto code = found ? parse_code(*found) : std::nullopt;
    if (code) line_.op.code = *code;
    return code.has_value();
  }
  bool process() {
    if (!json_.peek('"')) return natural(line_.op.process);
    const auto found = json_.string_in(buffer_);
    line_.is_nemesis = found && *found == "nemesis";
    return line_.is_nemesis;
  }

  // A text, a whole number, or null.
  bool item(Value& out) {
    if (json_.take_null()) return out.reset(), true;
    if (json_.peek('"')) return shared(out.emplace());
    std::int64_t number = 0;
    if (!integer(number)) return false;
    out = texts_.share(std::to_string(number));
    return true;
  }
  bool value() {
    if (json_.peek('"')) return line_.has_key = shared(line_.op.key), line_.has_key;
    if (!json_.take('[')) return false;
    if (json_.take(']')) return true;
    if (json_.peek('[')) return groups();
    line_.has_key = shared(line_.op.key);
    if (!line_.has_key) return false;
    if (json_.take(']')) return true;
    if (!json_.take(',')) return false;
    if (!json_.take('[')) return item(line_.items.emplace_back()) && json_.take(']');
    line_.has_items = true;
    if (json_.take(']')) return json_.take(']');
    do {
      if (!item(line_.items.emplace_back())) return false;
    } while (json_.take(','));
    return json_.take(']') && json_.take(']');
  }
  // The value of a fault is a list of lists of nodes.
  bool groups() {
    do {
      auto& group = line_.fault.groups.emplace_back();
      if (!json_.take('[')) return false;
      if (json_.take(']')) continue;
      do {
        if (group.size() == group_members_max || !node(group.emplace_back())) return false;
      } while (json_.take(','));
      if (!json_.take(']')) return false;
    } while (json_.take(',') && line_.fault.groups.size() < group_members_max);
    return json_.take(']');
  }
  bool links() {
    if (!json_.take('[')) return false;
    if (json_.take(']')) return true;
    do {
      if (!link(line_.fault.links.emplace_back())) return false;
    } while (json_.take(','));
    return json_.take(']');
  }
  bool link(LinkProof& out) {
    if (!json_.take('{')) return false;
    do {
      const auto key = json_.string();
      if (!key || !json_.take(':')) return false;
      const bool is_good = *key == "from"          ? node(out.from)
                           : *key == "to"          ? node(out.to)
                           : *key == "bytes_held"  ? natural_text(out.bytes_held)
                           : *key == "connections" ? natural_text(out.connections)
                                                   : json_.skip_value();
      if (!is_good) return false;
    } while (json_.take(','));
    return json_.take('}');
  }

  JsonScanner json_;
  TextPool& texts_;
  std::string name_;
  std::string buffer_;
  Line line_;
};

std::string join(const std::vector<Value>& items) {
  std::string text;
  for (const Value& item : items) {
    if (!text.empty()) text += ' ';
    if (item) text += item->view();
  }
  return text;
}

}  // namespace

class HistoryReader::Impl {
 public:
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
    Line line = TRY(LineReader(text, texts_).read());
    if (!line.has_index) line.op.index = number_;
    if (line.is_nemesis) return add_fault(std::move(line));
    TRY(interpret(line));
    if (*line.type == Type::invoke) return invoke(std::move(line));
    if (!line.start) return complete(line);
    Line begun = line;
    begun.time = line.start;
    if (line.op.kind == Kind::read) begun.op.value.reset();
    // Two lines would have two indexes; this one has room for one.
    TRY(invoke(std::move(begun)));
    return complete(line);
  }

  // Finds the operation's kind, and what its value means for it.
  Result<void> interpret(Line& line) {
    const auto kind = parse_kind(line.f);
    if (!kind) {
      return rift::fail(Code::invalid, fmt::format("unknown operation \"{}\"; expected read, write, cas, delete, add, "
                                                   "append, incr, buy, lock, unlock, transfer or other",
                                                   line.f));
    }
    if (!line.has_key) return rift::fail(Code::invalid, "the operation has no key");
    Operation& op = line.op;
    op.kind = *kind;
    if (op.kind == Kind::cas) {
      if (!line.has_items || line.items.size() != 2)
        return rift::fail(Code::invalid, "the value of a cas must be [key, [expected, new]]");
      op.expected = line.items[0];
      op.value = line.items[1];
    } else if (line.has_items) {
      op.value = texts_.share(join(line.items));
    } else if (!line.items.empty()) {
      op.value = line.items[0];
    }
    if (op.kind != Kind::increment) return {};
    if (op.value && !parse_number(op.value->view(), op.amount))
      return rift::fail(Code::invalid, "the value of an incr must be [key, number]");
    if (!op.value) op.amount = 1;
    op.value.reset();
    return {};
  }

  Result<void> add_fault(Line line) {
    FaultRecord record = std::move(line.fault);
    record.index = line.op.index;
    record.at = Time(Duration(*line.time));
    record.name = std::move(line.f);
    record.keyspace = line.op.keyspace.str();
    record.node = line.op.node;
    history_.faults.push_back(std::move(record));
    return {};
  }

  Result<void> invoke(Line line) {
    Operation& op = line.op;
    const bool needs_value = op.kind == Kind::write || op.kind == Kind::cas || op.kind == Kind::add ||
                             op.kind == Kind::append || op.kind == Kind::lock;
    if (needs_value && !op.value) return rift::fail(Code::invalid, "the write has no value");
    op.invoke = Time(Duration(*line.time));
    op.outcome = Outcome::unknown;
    const auto [at, is_new] = open_.emplace(op.process, history_.operations.size());
    if (!is_new)
      return rift::fail(Code::invalid, fmt::format("process {} already has a pending operation", op.process));
    history_.operations.push_back(std::move(op));
    return {};
  }

  Result<void> complete(const Line& line) {
    const auto found = open_.find(line.op.process);
    if (found == open_.end()) {
      return rift::fail(
          Code::invalid,
          fmt::format("process {} has no pending operation; an operation recorded in a single line needs \"start\"",
                      line.op.process));
    }
    Operation& op = history_.operations[found->second];
    open_.erase(found);
    if (op.kind != line.op.kind || op.key != line.op.key)
      return rift::fail(Code::invalid, "the completion does not match the pending operation of its process");
    op.completion_index = line.op.index;
    op.complete = Time(Duration(*line.time));
    if (op.complete < op.invoke) return rift::fail(Code::invalid, "an operation ends before it begins");
    if (op.kind == Kind::read) op.value = line.op.value;
    op.code = line.op.code;
    op.error = line.op.error;
    op.seen = line.op.seen;
    op.has_seen = line.op.has_seen;
    if (line.op.expected) op.expected = line.op.expected;
    op.version = line.op.version;
    op.revision = line.op.revision;
    op.held = line.op.held;
    op.outcome = *line.type == Type::ok     ? Outcome::done
                 : *line.type == Type::fail ? Outcome::not_done
                                            : Outcome::unknown;
    // Only a condition that failed has seen a value.
    if (op.outcome == Outcome::not_done && op.has_seen && op.code == Code::ok) op.code = Code::condition_failed;
    return {};
  }

  History history_;
  TextPool texts_;
  std::size_t number_ = 0;                               // of the line
  std::unordered_map<std::uint64_t, std::size_t> open_;  // by process
};

HistoryReader::HistoryReader() : impl_(std::make_unique<Impl>()) {}
HistoryReader::~HistoryReader() = default;
HistoryReader::HistoryReader(HistoryReader&&) noexcept = default;
HistoryReader& HistoryReader::operator=(HistoryReader&&) noexcept = default;
Result<void> HistoryReader::add(std::string_view line) { return impl_->add(line); }
void HistoryReader::expect(std::size_t operations) { impl_->expect(operations); }
History HistoryReader::take() { return impl_->take(); }

Result<History> read_history(std::string_view text) {
  HistoryReader reader;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    TRY(reader.add(text.substr(0, end)));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return reader.take();
}

}  // namespace rift::history
