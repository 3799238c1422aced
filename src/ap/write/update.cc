#include "ap/write/update.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "ap/storage/states.h"
#include "base/coding.h"
#include "kv/request_id.h"
#include "wire/records.h"

namespace rift::ap {
namespace {

using topology::Merge;

// What the contexts of clients may bring a key to. All members together must not be able to exceed
// what a state can hold.
constexpr std::size_t context_writers_max = 256;
static_assert(context_writers_max * limits::members_max < limits::merged_entries_max * 3 / 4);

bool has_verb(Merge policy, Verb verb) {
  switch (policy) {
    case Merge::lww:
    case Merge::siblings:
      return verb == Verb::put || verb == Verb::del;
    case Merge::set:
      return verb == Verb::add || verb == Verb::remove || verb == Verb::del;
    case Merge::counter:
      return verb == Verb::increment;
  }
  return false;
}

Response refuse_verb(const Request& request, Merge policy, const std::string& name) {
  const auto refusal = [&](std::string_view why, std::string hint) {
    return refuse(request.id, Code::unsupported, fmt::format("{} {}", name, why), std::move(hint));
  };
  if (policy == Merge::set) return refusal("is a keyspace of sets", "add or remove elements, or delete the key");
  if (policy == Merge::counter && request.verb == Verb::del)
    return refusal(
        "is a keyspace of counters, which cannot be deleted: two concurrent deletes would subtract the value twice",
        "increment by the negative of its value");
  if (policy == Merge::counter) return refusal("is a keyspace of counters", "increment the key");
  if (request.verb == Verb::increment)
    return refusal("is an ap keyspace without counters: its replicas would overwrite each other's increments",
                   "use a cp keyspace, or create one with `--mode ap --merge counter`");
  return refusal("is not a keyspace of sets", "create a keyspace with `--mode ap --merge set`");
}

std::size_t entry_bytes(const causal::State& state) {
  return causal::bytes_of(state) - state.writers.size() * limits::merged_entry_bytes;
}

}  // namespace

std::optional<Response> refuse_for_policy(const Request& request, const Core& core) {
  const Merge policy = core.placement.keyspace().merge;
  const std::string& name = core.placement.keyspace().name;
  if (!has_verb(policy, request.verb)) return refuse_verb(request, policy, name);
  if (!request.operands) return std::nullopt;
  if (has_context(request) && policy != Merge::siblings)
    return refuse(request.id, Code::unsupported,
                  name + " does not keep siblings, so it does not accept a causal context", "omit the context");
  if (request.operands->ttl > Duration::zero() && policy != Merge::lww)
    return refuse(request.id, Code::unsupported, name + " merges concurrent writes, so it does not support a TTL",
                  "omit the TTL, or use a keyspace with `--merge lww`");
  return std::nullopt;
}

Result<Update> Update::prepare(const Core& core, const Request& request, const Slot& slot) {
  Update update(core);
  update.deletes_damage_ = slot.is_damaged();  // LocalWriter refuses every other write to it
  const Merge policy = core.placement.keyspace().merge;
  if (slot.held) update.state_ = TRY(wire::decode_state(slot.held->payload));
  // An absent counter has nothing to retire, and was never purged.
  if (slot.held || policy != Merge::counter) causal::raise_horizon(update.state_, core.horizon.settled());
  if (policy == Merge::counter) causal::retire_request_ids(update.state_);
  const causal::State before = update.state_;
  if (policy == Merge::siblings) TRY(update.replace_siblings(request));
  if (policy == Merge::set) update.change_set(request);
  if (request.verb == Verb::increment) TRY(update.increment(request));
  TRY(update.check_size(before));
  return update;
}

// The context may name values that have not arrived here. The merged vector removes them when they
// do.
Result<void> Update::replace_siblings(const Request& request) {
  if (has_context(request)) {
    const ContextOwner owner{.partition = core_->options.partition, .key = request.key};
    causal::State context = TRY(open_context(request.operands->context, owner));
    // A horizon that nobody has proved would remove writes that are still to come.
    context.horizon = std::min(context.horizon, std::max(state_.horizon, core_->horizon.known()));
    const auto is_news = [this](const causal::State::Writer& writer) {
      return !causal::has_seen(state_, writer.newest);
    };
    const bool brings_writers = std::any_of(context.writers.begin(), context.writers.end(), is_news);
    state_ = causal::merge(state_, context);
    if (brings_writers && state_.writers.size() > context_writers_max)
      return fail(Code::invalid,
                  "the causal context would add too many entries to the key's version vector; send the write to the "
                  "node that returned the context");
  } else if (request.verb == Verb::del) {
    state_.entries.clear();
  }
  if (request.verb == Verb::put) added_ = {request.value};
  return {};
}

// An add replaces the element's entries too, so that a remove which has seen only those loses.
void Update::change_set(const Request& request) {
  if (request.verb == Verb::del) return state_.entries.clear();
  const std::set<ByteView> elements(request.operands->elements.begin(), request.operands->elements.end());
  std::erase_if(state_.entries, [&](const causal::State::Entry& entry) { return elements.contains(entry.value); });
  if (request.verb != Verb::add) return;
  for (const ByteView element : elements) added_.emplace_back(element);
}

Result<void> Update::increment(const Request& request) {
  if (request.op && is_of_request_id(*request.op)) {
    std::string id;
    put_u64(id, request.op->client.high);
    put_u64(id, request.op->client.low + request.op->sequence);  // a client may have several
    is_repeated_ = std::any_of(state_.entries.begin(), state_.entries.end(),
                               [&](const causal::State::Entry& entry) { return entry.value.view() == id; });
    if (is_repeated_) return {};
    added_.emplace_back(std::move(id));
  }
  delta_ = request.operands->delta;
  std::int64_t sum = 0;
  if (__builtin_add_overflow(causal::total_of(state_), delta_, &sum))
    return fail(Code::invalid, "the result would overflow a 64-bit integer");
  return {};
}

// Merges may have made the key larger than the limits. Writes that do not add to it still pass.
Result<void> Update::check_size(const causal::State& before) const {
  const Merge policy = core_->placement.keyspace().merge;
  const std::size_t count = state_.entries.size() + added_.size();
  const bool adds_entries = count > before.entries.size();
  // A restore brings such keys back.
  const bool is_restoring = core_->placement.keyspace().is_restoring;
  const std::size_t bytes_max = is_restoring ? limits::value_bytes_max : limits::merged_bytes_max;
  if (policy == Merge::counter && adds_entries && count > limits::counter_ids_max) {
    return fail(Code::overloaded, fmt::format("the counter has reached its limit of {} request ids; old ids expire "
                                              "once all members have been reachable for a few minutes",
                                              limits::counter_ids_max));
  }
  if (policy == Merge::siblings && adds_entries && count > limits::siblings_max && !is_restoring) {
    return fail(Code::too_large, fmt::format("the key has {} siblings, the limit is {}: read it, and write with the "
                                             "context of that read",
                                             before.entries.size(), limits::siblings_max));
  }
  std::size_t bytes = entry_bytes(state_);
  for (const Bytes& value : added_) bytes += value.size() + limits::merged_entry_bytes;
  const bool grows = adds_entries || policy == Merge::counter;
  if (grows && state_.writers.size() * limits::merged_entry_bytes > limits::merged_bytes_max)
    return fail(Code::overloaded,
                "the key's version vector has too many entries; it is pruned once all members are reachable");
  const auto is_large = [](const Bytes& value) { return value.size() > limits::merged_bytes_max; };
  if (std::any_of(added_.begin(), added_.end(), is_large))
    return fail(Code::too_large,
                fmt::format("values in this keyspace are limited to {} bytes", limits::merged_bytes_max));
  if (bytes <= bytes_max || bytes <= entry_bytes(before)) return {};
  return fail(
      Code::too_large,
      fmt::format(
          "this write would grow the key to {} bytes, the limit is {} (including {} bytes of overhead per value)",
          bytes, bytes_max, limits::merged_entry_bytes));
}

// A life may go on only while this copy holds all its writes. That is sure if it began after the
// replica has last let a record go.
std::uint64_t Update::life_for(const causal::Stamp& stamp) const {
  for (const causal::State::Writer& writer : state_.writers) {
    if (writer.newest.node != stamp.dot.node) continue;
    const auto began = causal::beginning_of(writer.newest.life, stamp.dot.incarnation);
    if (!began) continue;
    // A life has only the lower 32 bits of its beginning.
    const auto writes_since = static_cast<std::uint32_t>(stamp.dot.sequence - *began);
    const bool is_whole = writes_since > 0 && writes_since < stamp.dot.sequence - core_->lives_end_at;
    if (is_whole && stamp.hlc.wall() - writer.newest.hlc.wall() < causal::life_idle_max) return writer.newest.life;
  }
  return causal::life_since(stamp.dot.incarnation, stamp.dot.sequence);
}

causal::Envelope Update::apply(causal::Stamp stamp) {
  stamp.dot.incarnation = life_for(stamp);
  causal::add(state_, causal::id_of(stamp), std::move(added_), delta_);
  return envelope_of(state_, stamp, core_->placement.keyspace().merge);
}

Bytes Update::answer() const {
  return core_->placement.keyspace().merge == Merge::counter ? Bytes(std::to_string(causal::total_of(state_)))
                                                             : Bytes();
}

}  // namespace rift::ap
