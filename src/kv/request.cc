#include "kv/request.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/limits.h"
#include "kv/bulk.h"

namespace rift {
namespace {

constexpr std::size_t request_overhead_bytes = 128;
constexpr std::size_t step_overhead_bytes = 64;

bool is_ranged(Verb verb) { return verb == Verb::del_range || verb == Verb::scan || verb == Verb::watch; }
// A range may start before every key, a compaction concerns no key, and a resolve may name its
// partition instead. A txn needs a key, because it is routed by it.
bool may_lack_key(Verb verb) { return is_ranged(verb) || verb == Verb::compact || verb == Verb::resolve; }

std::size_t size_of(const Step& step) {
  return step.key.size() + step.value.size() + step.rows.size() + step_overhead_bytes;
}

std::size_t size_of(const Operands& operands) {
  std::size_t bytes =
      operands.range_end.size() + operands.cursor.size() + operands.context.size() + operands.rows.size();
  for (const Bytes& element : operands.elements) bytes += element.size() + step_overhead_bytes;
  for (const Compare& compare : operands.compares)
    bytes += compare.key.size() + compare.condition.value.size() + step_overhead_bytes;
  for (const Step& step : operands.then_steps) bytes += size_of(step);
  for (const Step& step : operands.else_steps) bytes += size_of(step);
  return bytes;
}

Result<void> validate_key(ByteView key) {
  if (key.empty()) return fail(Code::invalid, "a key is empty");
  if (key.size() > limits::key_bytes_max) {
    return fail(Code::too_large, fmt::format("a key has {} bytes, the limit is {}", key.size(), limits::key_bytes_max));
  }
  return {};
}

Result<void> validate_ttl(Duration ttl) {
  if (ttl >= Duration::zero() && ttl <= limits::ttl_max) return {};
  return fail(Code::invalid, fmt::format("the TTL must be between 0 and {} s", to_seconds(limits::ttl_max)));
}

Result<void> validate_condition(const Condition& condition) {
  if (condition.kind > Condition::Kind::at_least) return fail(Code::invalid, "unknown condition");
  return {};
}

// The verb of a step is a get by default, so a forgotten verb would write nothing, and say done.
Result<void> validate_operands_of(const Step& step) {
  if (!step.value.empty() && step.verb != Verb::put)
    return fail(Code::invalid,
                "a transaction step has a value, but is not a put: set its `verb` field, or omit the value");
  if (step.delta != 0 && step.verb != Verb::increment)
    return fail(Code::invalid,
                "a transaction step has a delta, but is not an increment: set its `verb` field, or omit the delta");
  if (step.ttl != Duration::zero() && step.verb != Verb::put && step.verb != Verb::increment)
    return fail(Code::invalid, "a transaction step has a TTL, but is not a put or increment");
  if (step.keeps_ttl && (step.verb != Verb::put || step.ttl != Duration::zero()))
    return fail(Code::invalid, "only a put without a new TTL can keep the existing TTL");
  return {};
}

Result<void> validate_steps(const std::vector<Step>& steps, Verb verb) {
  for (const Step& step : steps) {
    TRY(validate_key(step.key));
    TRY(validate_ttl(step.ttl));
    if (step.value.size() > limits::value_bytes_max)
      return fail(Code::too_large, fmt::format("a value exceeds the limit of {} bytes", limits::value_bytes_max));
    const bool is_step =
        step.verb == Verb::get || step.verb == Verb::put || step.verb == Verb::del || step.verb == Verb::increment;
    if (!is_step || (verb == Verb::multi_get && step.verb != Verb::get))
      return fail(Code::invalid,
                  "a transaction step must be a get, put, delete or increment; a multi-get allows only gets");
    TRY(validate_operands_of(step));
  }
  return {};
}

Result<void> validate_merging(const Request& request) {
  const bool changes_set = request.verb == Verb::add || request.verb == Verb::remove;
  const std::size_t elements = request.operands ? request.operands->elements.size() : 0;
  if (changes_set && elements == 0) return fail(Code::invalid, "add and remove need at least one element");
  if (!changes_set && elements > 0) return fail(Code::invalid, "only add and remove accept elements");
  if (elements > limits::batch_ops_max)
    return fail(Code::too_large,
                fmt::format("the request has {} elements, the limit is {}", elements, limits::batch_ops_max));
  const bool has_context = request.operands && !request.operands->context.empty();
  if (has_context && request.verb != Verb::put && request.verb != Verb::del)
    return fail(Code::invalid, "only a put or delete accepts a causal context");
  return {};
}

Result<void> validate_operands(const Request& request) {
  const bool is_lock = request.verb == Verb::lock || request.verb == Verb::unlock;
  if (is_lock && request.value.empty()) return fail(Code::invalid, "the name of the lock holder must not be empty");
  const bool needs_steps = request.verb == Verb::txn || request.verb == Verb::multi_get;
  if (!request.operands) {
    if (needs_steps) return fail(Code::invalid, "the transaction or multi-get has no operations");
    if (request.verb == Verb::increment) return fail(Code::invalid, "an increment needs a delta");
    if (request.verb == Verb::lock) return fail(Code::invalid, "a lock needs a TTL");
    return {};
  }
  const Operands& operands = *request.operands;
  TRY(validate_bulk(request.verb, request.value, operands));
  if (operands.is_bulk) return {};
  if (operands.range_end.size() > limits::key_bytes_max)
    return fail(Code::too_large, "the end key of the range is too long");
  if (operands.cursor.size() > limits::key_bytes_max) return fail(Code::too_large, "the cursor is too long");
  if (!operands.cursor.empty() && request.verb != Verb::scan)
    return fail(Code::invalid, "only a scan, or a watch without a partition, accepts a cursor");
  if (operands.keys_max > limits::scan_page_keys_max)
    return fail(Code::invalid, fmt::format("a page can have at most {} keys", limits::scan_page_keys_max));
  TRY(validate_ttl(operands.ttl));
  if (request.verb == Verb::lock && operands.ttl == Duration::zero()) return fail(Code::invalid, "a lock needs a TTL");
  const std::size_t steps = operands.then_steps.size() + operands.else_steps.size();
  const std::size_t total = steps + operands.compares.size();
  if (needs_steps ? steps == 0 : total > 0) {
    return fail(Code::invalid, needs_steps ? "the transaction or multi-get has no operations"
                                           : "only a transaction or multi-get accepts steps");
  }
  const bool only_gets = total == operands.then_steps.size() && !has_write(operands);
  const std::size_t most = request.verb == Verb::multi_get || only_gets ? txn_gets_max : limits::txn_operations_max;
  if (total > most)
    return fail(Code::too_large, fmt::format("the request has {} operations, the limit is {}", total, most));
  if (request.verb == Verb::multi_get && total > operands.then_steps.size())
    return fail(Code::invalid, "a multi-get accepts only keys, not comparisons or an else branch");
  for (const Compare& compare : operands.compares) {
    TRY(validate_key(compare.key));
    TRY(validate_condition(compare.condition));
    if (compare.condition.kind == Condition::Kind::none)
      return fail(Code::invalid, "a comparison in the transaction has no condition");
  }
  TRY(validate_steps(operands.then_steps, request.verb));
  TRY(validate_steps(operands.else_steps, request.verb));
  if (size_of(operands) > limits::value_bytes_max)
    return fail(Code::too_large,
                fmt::format("the total size of the operations exceeds {} bytes", limits::value_bytes_max));
  return {};
}

Result<void> validate_sizes(const Request& request) {
  if (request.key.empty() && !may_lack_key(request.verb)) return fail(Code::invalid, "the key is empty");
  if (request.key.size() > limits::key_bytes_max) {
    return fail(Code::too_large,
                fmt::format("the key has {} bytes, the limit is {}", request.key.size(), limits::key_bytes_max));
  }
  const std::size_t value = std::max(request.value.size(), request.condition.value.size());
  if (value > limits::value_bytes_max) {
    return fail(Code::too_large,
                fmt::format("the value has {} bytes, the limit is {}", value, limits::value_bytes_max));
  }
  // A cas carries two values. Together they must fit into one log entry.
  if (request.key.size() + request.value.size() + request.condition.value.size() >
      limits::value_bytes_max + limits::key_bytes_max) {
    return fail(Code::too_large,
                fmt::format("the expected and new values together exceed {} bytes; compare by version instead",
                            limits::value_bytes_max));
  }
  return {};
}

Result<void> validate_enums(const Request& request) {
  if (request.verb < Verb::get || request.verb > Verb::remove) return fail(Code::invalid, "unknown operation type");
  if (request.level > Level::each_majority)
    return fail(Code::invalid,
                "unknown consistency level; use ONE, MAJORITY or ALL; ap keyspaces also have LOCAL_MAJORITY, "
                "EACH_MAJORITY and ANY");
  if (request.level == Level::any && request.verb != Verb::put && request.verb != Verb::del && !is_update(request.verb))
    return fail(Code::invalid, "consistency level ANY is only for single-key writes; use ONE, MAJORITY or ALL");
  return validate_condition(request.condition);
}

Result<void> validate_op(const Request& request) {
  if (request.verb == Verb::resolve && !request.op)
    return fail(Code::invalid, "resolve needs the operation id of the write to look up");
  if (!request.op) return {};
  if (request.op->client.is_zero() || request.op->sequence == 0)
    return fail(Code::invalid, "an op id needs a non-zero client id and a sequence number of at least 1");
  if (request.op->floor > request.op->sequence)
    return fail(Code::invalid, "the `floor` of an op id must not exceed its `sequence`");
  if (request.op->sequence - request.op->floor >= limits::dedup_window_max) {
    return fail(Code::invalid,
                fmt::format("more than {} operations are in flight for one client", limits::dedup_window_max));
  }
  return {};
}

// `seen` must be a version of an ap keyspace, and only requests for a single key can carry it.
Result<void> validate_seen(const Request& request) {
  const Version& seen = request.seen;
  if (seen == Version{}) return {};
  if (!is_single(request.verb) && !is_update(request.verb))
    return fail(Code::invalid, "only a single-key read or write accepts a `seen` version (read token)");
  const bool of_ap = seen.create_revision == Revision() && seen.modify_revision == Revision() && seen.version == 0;
  if (of_ap && seen.hlc != 0 && seen.dot_node != NodeId() && seen.dot_sequence != 0) return {};
  return fail(Code::invalid,
              "the `seen` version is not from an ap keyspace; pass hlc and dot unchanged from an earlier response");
}

Result<void> validate_staleness(const Request& request) {
  if (request.max_staleness == Duration::zero()) return {};
  if (request.max_staleness < Duration::zero() || request.max_staleness > limits::staleness_max)
    return fail(Code::invalid, "the maximum staleness must be positive, and at most 24 hours");
  if (is_write(request.verb) || request.verb == Verb::watch)
    return fail(Code::invalid, "only a get or a scan accepts a maximum staleness");
  if (request.level == Level::all || is_regional(request.level))
    return fail(Code::invalid, "a maximum staleness takes the place of the consistency level; give only one of them");
  return {};
}

}  // namespace

bool has_write(const Operands& txn) {
  const auto writes = [](const Step& step) { return step.verb != Verb::get; };
  return std::ranges::any_of(txn.then_steps, writes) || std::ranges::any_of(txn.else_steps, writes);
}

bool compares_numbers(const Request& request) {
  const auto is_on_number = [](const Condition& condition) { return condition.kind >= Condition::Kind::less_than; };
  return is_on_number(request.condition) ||
         (request.operands && std::ranges::any_of(request.operands->compares, is_on_number, &Compare::condition));
}

Result<void> validate(const Request& request) {
  TRY(validate_enums(request));
  TRY(validate_sizes(request));
  TRY(validate_op(request));
  TRY(validate_operands(request));
  TRY(validate_merging(request));
  TRY(validate_seen(request));
  TRY(validate_staleness(request));
  const bool conditional = request.condition.kind != Condition::Kind::none;
  if (request.verb == Verb::cas && !conditional)
    return fail(Code::invalid, "cas needs a condition: expected value, version or absent");
  const bool is_fenced = request.verb == Verb::lock && request.condition.kind == Condition::Kind::created;
  if (request.verb != Verb::cas && conditional && !is_fenced)
    return fail(Code::invalid, "a condition is allowed only in a cas, or as the fencing token of a lock renewal");
  if (request.budget < Duration::zero() || request.budget > limits::request_budget_max) {
    return fail(Code::invalid,
                fmt::format("the timeout must be between 0 and {} s", to_seconds(limits::request_budget_max)));
  }
  return {};
}

Response refuse(RequestId id, Code code, std::string why, std::string hint) {
  Response response;
  response.id = id;
  response.code = code;
  response.outcome = outcome_of(code);
  response.why = std::move(why);
  response.hint = std::move(hint);
  return response;
}

Duration budget_to_pass_on(Duration left) {
  const Duration margin =
      std::min(left / 2, std::clamp(left / 32, limits::answer_margin_min, limits::answer_margin_max));
  return std::max<Duration>(left - margin, std::chrono::milliseconds(1));
}

Duration budget_of(const Request& request) {
  return request.budget > Duration::zero() ? std::min(request.budget, limits::request_budget_max)
                                           : limits::request_budget_default;
}

std::size_t footprint(const Request& request) {
  const std::size_t operands = request.operands ? size_of(*request.operands) : 0;
  return request.key.size() + request.value.size() + request.condition.value.size() + operands + request_overhead_bytes;
}

}  // namespace rift
