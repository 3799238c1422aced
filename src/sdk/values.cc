// The functions of the public values, and their conversions.
#include <charconv>

#include <fmt/core.h>

#include "base/coding.h"
#include "base/limits.h"
#include "base/text.h"
#include "client/collection.h"
#include "sdk/access.h"

namespace riftkv {
namespace {

// The public enumerations have the numbers of the inner ones.
template <class To, class From>
constexpr To same(From value) {
  return static_cast<To>(value);
}
static_assert(same<Outcome>(rift::Outcome::unknown) == Outcome::unknown);
static_assert(same<Level>(rift::Level::any) == Level::any);
static_assert(same<Level>(rift::Level::each_majority) == Level::each_majority);
static_assert(same<Code>(rift::Code::unreachable) == Code::unreachable);

static_assert(std::is_trivially_copyable_v<WriteOptions> && std::is_trivially_copyable_v<WatchOptions> &&
              std::is_trivially_copyable_v<LockOptions> && std::is_trivially_copyable_v<ScanOptions>);

[[noreturn]] void raise_no_value(std::string why, std::string hint) {
  detail::raise({.code = Code::no_value, .why = std::move(why), .hint = std::move(hint)});
}

}  // namespace

std::string_view to_string(Outcome outcome) { return rift::to_string(same<rift::Outcome>(outcome)); }
std::string_view to_string(Level level) { return rift::to_string(same<rift::Level>(level)); }
std::string_view to_string(Code code) {
  if (code == Code::in_callback) return "in_callback";
  return code == Code::no_value ? "no_value" : rift::to_string(same<rift::Code>(code));
}

std::string Error::message() const {
  if (outcome == Outcome::done) return std::string(to_string(outcome));
  return fmt::format("{} ({}): {}{}{}", to_string(outcome), to_string(code), why, hint.empty() ? "" : "; ", hint);
}

const std::string& Item::value() const {
  if (!found_) raise_no_value(fmt::format("the key '{}' is absent", key_), "check found() first, or use value_or()");
  if (!values_.empty()) {
    const std::string what = context_.bytes().empty() ? "a set" : fmt::format("{} siblings", values_.size());
    raise_no_value(fmt::format("the key '{}' holds {}, not one value", key_, what), "use values()");
  }
  if (!value_)
    raise_no_value(fmt::format("this result contains the key '{}' but not its value", key_), "read it with get()");
  return *value_;
}

std::string Item::value_or(std::string_view absent) const { return found_ ? value() : std::string(absent); }

std::vector<std::string> Item::values() const {
  if (!found_ || !values_.empty()) return values_;
  return {value()};
}

std::int64_t Item::number() const {
  if (!found_) return 0;
  const std::string& text = value();
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size())
    raise_no_value(fmt::format("the key '{}' does not hold a 64-bit decimal integer", key_), "use value()");
  return number;
}

bool Deleted::existed() const {
  if (!existed_) raise_no_value("an ap keyspace does not report whether a deleted key existed", "read the key first");
  return *existed_;
}

const Item& Committed::step(std::size_t index) const {
  if (steps_.empty())
    raise_no_value("the transaction committed, but the response has no step results", "read the keys with get()");
  if (index >= steps_.size())
    raise_no_value(fmt::format("step {} is out of range: the transaction has {} steps", index, steps_.size()),
                   "steps are numbered from 0");
  return steps_[index];
}

Range Range::all() { return {Kind::all, "", ""}; }
Range Range::from(std::string_view first) { return {Kind::part, std::string(first), ""}; }
Range Range::key(std::string_view key) { return {Kind::key, std::string(key), std::string(key) + '\0'}; }

// An empty end would mean the end of the keyspace. No key lies before "\0".
Range Range::between(std::string_view first, std::string_view end) {
  return {Kind::part, std::string(first), end.empty() ? std::string(1, '\0') : std::string(end)};
}

Range Range::prefix(std::string_view prefix) { return {Kind::part, std::string(prefix), rift::end_of_prefix(prefix)}; }

std::optional<Level> parse_level(std::string_view name) {
  const auto level = rift::parse_level(rift::ascii_lower(name));
  return level ? std::optional(same<Level>(*level)) : std::nullopt;
}

namespace detail {

void raise(Error error) { throw Failure(std::move(error)); }

std::optional<Error> refusal_to_wait(const Core* core) {
  if (core == nullptr || !core->runner().is_in_callback()) return std::nullopt;
  return Error{.code = Code::in_callback,
               .why = "a callback cannot make a blocking call, because it runs on the client's thread",
               .hint = "use the async_ form of the call, or make it on another thread"};
}

Error error_of(const rift::Response& response) {
  return {.outcome = same<Outcome>(response.outcome),
          .code = same<Code>(response.code),
          .why = response.why,
          .hint = response.hint};
}

Receipt receipt_of(const rift::Answer& answer) {
  const rift::Receipt& from = answer.receipt;
  Receipt receipt{.asked = same<Level>(from.asked),
                  .reached = same<Level>(from.reached),
                  .served_by = from.served_by.value(),
                  .leader = from.leader.value(),
                  .staleness_bound = from.staleness_bound,
                  .hints_left = from.hints_left,
                  .superseded = from.superseded,
                  .duplicate = from.duplicate,
                  .degraded = from.degraded,
                  .attempts = answer.attempts,
                  .region = from.region};
  for (const rift::NodeId node : from.acknowledged_by) receipt.acknowledged_by.push_back(node.value());
  return receipt;
}

rift::caller::RetryPolicy policy_of(const Retry& retry) {
  return {.attempts_max = retry.attempts_max, .back_off_min = retry.back_off_min, .back_off_max = retry.back_off_max};
}

Version Access::version(const rift::Version& from) {
  Version version;
  version.parts_ = {from.modify_revision.value(), from.hlc, from.dot_node.value(), from.dot_incarnation,
                    from.dot_sequence};
  return version;
}

Item Access::item(const rift::Item& from, bool has_value) {
  Item item;
  item.key_ = from.key.to_string();
  item.found_ = from.found;
  item.version_ = version(from.version);
  if (from.collection) item.context_ = Context(from.collection->context.to_string());
  if (!from.found || !has_value) return item;
  if (rift::client::is_one_value(from.collection)) {
    item.value_ = from.value.to_string();
  } else {
    for (const rift::Bytes& value : from.collection->values) item.values_.push_back(value.to_string());
  }
  return item;
}

Deleted Access::deleted(std::optional<bool> existed) {
  Deleted deleted;
  deleted.existed_ = existed;
  return deleted;
}

Committed Access::committed(std::vector<Item> steps, const std::vector<rift::TxnPart>& parts) {
  Committed committed;
  committed.steps_ = std::move(steps);
  committed.parts_.reserve(parts.size());
  for (const rift::TxnPart& part : parts)
    committed.parts_.push_back({.partition = part.partition.value(), .revision = part.revision.value()});
  return committed;
}

Access::Keys Access::keys(const Range& range) {
  return {.first = range.first_,
          .end = range.end_,
          .is_single = range.kind_ == Range::Kind::key,
          .is_all_by_mistake = range.kind_ == Range::Kind::part && range.first_.empty() && range.end_.empty()};
}

rift::Condition unchanged(const Item& seen) {
  using Kind = rift::Condition::Kind;
  if (!seen.found()) return {.kind = Kind::absent, .version = 0, .value = {}};
  return {.kind = Kind::version, .version = seen.version().revision(), .value = {}};
}

rift::caller::Operation read_of(const std::string& keyspace, const ReadOptions& options) {
  rift::caller::Operation operation{.keyspace = keyspace, .level = same<rift::Level>(options.level)};
  // A deadline that has passed must not become the default.
  operation.deadline = options.deadline < Duration::zero() ? Duration(1) : options.deadline;
  operation.max_staleness = options.max_staleness;
  if (options.retry) operation.retry = policy_of(*options.retry);
  return operation;
}

rift::caller::Operation write_of(const Core& core, const std::string& keyspace, const WriteOptions& options) {
  auto operation = read_of(keyspace, {.level = options.level, .deadline = options.deadline, .retry = options.retry});
  if (options.ttl != Duration::zero()) operation.operands.ensure().ttl = options.ttl;
  operation.request_id = options.request_id.view();
  if (!options.sure) return operation;
  const Duration most = rift::limits::request_budget_max;
  operation.sure_within = operation.deadline > Duration::zero() ? std::min(operation.deadline, most) : most;
  operation.deadline = std::clamp(core.runner().deadline(), Duration(1), operation.sure_within / 2 + Duration(1));
  return operation;
}

}  // namespace detail
}  // namespace riftkv
