// The part of kv_messages.h for answers.
#include "kv/retry.h"
#include "riftkv/v1/kv.pb.h"
#include "rpc/catalog.h"
#include "rpc/kv_messages.h"

namespace rift::rpc {

namespace v1 = riftkv::v1;

void fill(const Version& version, v1::Version& message) {
  message.set_create_revision(version.create_revision.value());
  message.set_modify_revision(version.modify_revision.value());
  message.set_version(version.version);
  message.set_hlc(version.hlc);
  message.set_dot_node(version.dot_node.value());
  message.set_dot_incarnation(version.dot_incarnation);
  message.set_dot_sequence(version.dot_sequence);
}

Version to_version(const v1::Version& message) {
  return {.create_revision = Revision(message.create_revision()),
          .modify_revision = Revision(message.modify_revision()),
          .version = message.version(),
          .hlc = message.hlc(),
          .dot_node = NodeId(message.dot_node()),
          .dot_incarnation = message.dot_incarnation(),
          .dot_sequence = message.dot_sequence()};
}

Duration to_duration(std::uint64_t milliseconds) {
  constexpr auto longest = std::chrono::duration_cast<std::chrono::milliseconds>(Duration::max());
  if (milliseconds >= static_cast<std::uint64_t>(longest.count())) return Duration::max();
  return std::chrono::milliseconds(milliseconds);
}

namespace {

v1::Outcome from_outcome(Outcome outcome) {
  if (outcome == Outcome::done) return v1::OUTCOME_DONE;
  return outcome == Outcome::not_done ? v1::OUTCOME_NOT_DONE : v1::OUTCOME_UNKNOWN;
}

Outcome to_outcome(v1::Outcome outcome) {
  if (outcome == v1::OUTCOME_DONE) return Outcome::done;
  if (outcome == v1::OUTCOME_NOT_DONE) return Outcome::not_done;
  return Outcome::unknown;  // also for outcomes that only newer servers know
}

// A code that only newer servers know becomes one that fits the outcome and the retry advice.
Code nearest_code(const v1::Reply& reply, Outcome outcome) {
  if (outcome == Outcome::done) return Code::ok;
  if (outcome == Outcome::unknown) return Code::io;
  return reply.retry() == v1::RETRY_SAFE ? Code::not_ready : Code::invalid;
}

void fill_receipt(const Receipt& receipt, v1::Receipt& message) {
  message.set_asked(static_cast<v1::Level>(receipt.asked));
  message.set_reached(static_cast<v1::Level>(receipt.reached));
  for (const NodeId node : receipt.acknowledged_by) message.add_acknowledged_by(node.value());
  message.set_served_by(receipt.served_by.value());
  message.set_leader(receipt.leader.value());
  message.set_term(receipt.term.value());
  message.set_index(receipt.index.value());
  message.set_read_path(static_cast<v1::ReadPath>(receipt.read_path));
  if (receipt.staleness_bound)
    message.set_staleness_bound_ns(static_cast<std::uint64_t>(receipt.staleness_bound->count()));
  message.set_hints_left(receipt.hints_left);
  message.set_superseded(receipt.superseded);
  message.set_duplicate(receipt.duplicate);
  message.set_wal_durability(receipt.wal_durability);
  message.set_refounded(receipt.refounded);
  message.set_map_epoch(receipt.epoch.value());
  message.set_map_age_ms(whole_milliseconds(receipt.map_age));
  if (receipt.superseded_by != Version{}) fill(receipt.superseded_by, *message.mutable_superseded_by());
  for (const NodeId node : receipt.hinted) message.add_hinted(node.value());
  message.set_degraded(receipt.degraded);
  for (const NodeId node : receipt.stand_ins) message.add_stand_ins(node.value());
  if (!receipt.region.empty()) message.set_region(receipt.region);
  if (receipt.teaching == Teaching{}) return;
  v1::Teaching& teaching = *message.mutable_teaching();
  teaching.set_sloppy(receipt.teaching.sloppy);
  teaching.set_wall_clock(receipt.teaching.wall_clock);
  teaching.set_no_durability(receipt.teaching.no_durability);
  teaching.set_grace(receipt.teaching.grace);
}

Receipt to_receipt(const v1::Receipt& message) {
  Receipt receipt;
  receipt.asked = to_level(message.asked()).value_or(Level::unspecified);
  receipt.reached = to_level(message.reached()).value_or(Level::unspecified);
  for (const std::uint32_t node : message.acknowledged_by()) receipt.acknowledged_by.push_back(NodeId(node));
  receipt.served_by = NodeId(message.served_by());
  receipt.leader = NodeId(message.leader());
  receipt.term = Term(message.term());
  receipt.index = LogIndex(message.index());
  receipt.read_path =
      v1::ReadPath_IsValid(message.read_path()) ? static_cast<ReadPath>(message.read_path()) : ReadPath::none;
  if (message.has_staleness_bound_ns())
    receipt.staleness_bound = Duration(static_cast<std::int64_t>(message.staleness_bound_ns()));
  receipt.hints_left = message.hints_left();
  receipt.superseded = message.superseded();
  receipt.duplicate = message.duplicate();
  receipt.wal_durability = message.wal_durability();
  receipt.refounded = message.refounded();
  receipt.epoch = MapEpoch(message.map_epoch());
  receipt.map_age = to_duration(message.map_age_ms());
  if (message.has_superseded_by()) receipt.superseded_by = to_version(message.superseded_by());
  for (const std::uint32_t node : message.hinted()) receipt.hinted.emplace_back(node);
  receipt.degraded = message.degraded();
  for (const std::uint32_t node : message.stand_ins()) receipt.stand_ins.emplace_back(node);
  receipt.region = message.region();
  receipt.teaching = Teaching{.sloppy = message.teaching().sloppy(),
                              .wall_clock = message.teaching().wall_clock(),
                              .no_durability = message.teaching().no_durability(),
                              .grace = message.teaching().grace()};
  return receipt;
}

void fill_collection(const Collection& collection, v1::Collection& message) {
  for (const Bytes& value : collection.values) message.add_values(value.data(), value.size());
  message.set_context(collection.context.data(), collection.context.size());
}

Collection to_collection(v1::Collection& message) {
  Collection collection{.values = {}, .context = Bytes(std::move(*message.mutable_context()))};
  for (std::string& value : *message.mutable_values()) collection.values.emplace_back(std::move(value));
  return collection;
}

void fill_results(const Results& results, v1::Results& message) {
  message.set_succeeded(results.succeeded);
  for (const Item& item : results.items) fill(item, *message.add_items());
  message.set_next_key(results.next_key.data(), results.next_key.size());
  message.set_revision(results.revision.value());
  message.set_compacted(results.compacted.value());
  message.set_deleted(results.deleted);
  message.set_partition(results.partition.value());
  for (const TxnPart& part : results.parts) {
    v1::TxnPart& out = *message.add_parts();
    out.set_partition(part.partition.value());
    out.set_index(part.index.value());
    out.set_revision(part.revision.value());
  }
  for (const Event& event : results.events) {
    v1::Event& out = *message.add_events();
    out.set_kind(static_cast<v1::EventKind>(event.kind));
    out.set_revision(event.revision.value());
    out.set_key(event.key.data(), event.key.size());
    out.set_value(event.value.data(), event.value.size());
    if (event.version != Version{}) fill(event.version, *out.mutable_version());
  }
}

Results to_results(v1::Results& message) {
  Results results;
  results.succeeded = message.succeeded();
  for (v1::Item& item : *message.mutable_items()) results.items.push_back(to_item(item));
  results.next_key = Bytes(std::move(*message.mutable_next_key()));
  results.revision = Revision(message.revision());
  results.compacted = Revision(message.compacted());
  results.deleted = message.deleted();
  results.partition = PartitionId(message.partition());
  for (const v1::TxnPart& part : message.parts()) {
    results.parts.push_back({.partition = PartitionId(part.partition()),
                             .index = LogIndex(part.index()),
                             .revision = Revision(part.revision())});
  }
  for (v1::Event& event : *message.mutable_events()) {
    // Leave out kinds that only newer servers know.
    if (!v1::EventKind_IsValid(event.kind()) || event.kind() == v1::EVENT_KIND_UNSPECIFIED) continue;
    results.events.push_back(Event{.kind = static_cast<Event::Kind>(event.kind()),
                                   .revision = Revision(event.revision()),
                                   .key = Bytes(std::move(*event.mutable_key())),
                                   .value = Bytes(std::move(*event.mutable_value())),
                                   .version = to_version(event.version())});
  }
  return results;
}

void fill_trace(const Trace& trace, v1::Trace& message) {
  message.set_traceparent(trace.traceparent);
  for (const Trace::Step& step : trace.steps) {
    v1::Trace::Step& made = *message.add_steps();
    made.set_at_ns(static_cast<std::uint64_t>(step.at.count()));
    made.set_node(step.node.value());
    made.set_what(step.what);
  }
}

Trace to_trace(const v1::Trace& message) {
  Trace trace{.traceparent = message.traceparent()};
  for (const v1::Trace::Step& step : message.steps())
    trace.steps.push_back({.at = Duration(step.at_ns()), .node = NodeId(step.node()), .what = step.what()});
  return trace;
}

}  // namespace

void fill(const Item& item, v1::Item& message) {
  message.set_key(item.key.data(), item.key.size());
  message.set_found(item.found);
  message.set_value(item.value.data(), item.value.size());
  if (item.version != Version{}) fill(item.version, *message.mutable_version());
  if (item.collection) fill_collection(*item.collection, *message.mutable_collection());
}

Item to_item(v1::Item& message) {
  Item item{.key = Bytes(std::move(*message.mutable_key())),
            .found = message.found(),
            .value = Bytes(std::move(*message.mutable_value())),
            .version = to_version(message.version())};
  if (message.has_collection()) item.collection = to_collection(*message.mutable_collection());
  return item;
}

void fill(Response&& response, v1::Reply& reply) {
  const std::string_view code = to_string(response.code);
  reply.set_code(code.data(), code.size());
  reply.set_outcome(from_outcome(response.outcome));
  reply.set_retry(static_cast<v1::Retry>(advise_retry(response)));
  reply.set_found(response.found);
  if (!response.value.empty()) reply.set_value(response.value.data(), response.value.size());
  if (response.version != Version{}) fill(response.version, *reply.mutable_version());
  reply.set_why(std::move(response.why));
  reply.set_hint(std::move(response.hint));
  fill_receipt(response.receipt, *reply.mutable_receipt());
  reply.set_more(response.more);
  if (response.results) fill_results(*response.results, *reply.mutable_results());
  if (response.collection) fill_collection(*response.collection, *reply.mutable_collection());
  if (response.trace) fill_trace(*response.trace, *reply.mutable_trace());
}

Response to_response(RequestId id, v1::Reply& reply) {
  Response response;
  response.id = id;
  response.outcome = to_outcome(reply.outcome());
  const std::optional<Code> code = parse_code(reply.code());
  response.code = code ? *code : nearest_code(reply, response.outcome);
  response.found = reply.found();
  if (!reply.value().empty()) response.value = Bytes(std::move(*reply.mutable_value()));
  if (reply.has_version()) response.version = to_version(reply.version());
  response.why = std::move(*reply.mutable_why());
  if (!code && response.outcome != Outcome::done) response.why = reply.code() + ": " + response.why;
  response.hint = std::move(*reply.mutable_hint());
  response.receipt = to_receipt(reply.receipt());
  response.more = reply.more();
  if (reply.has_results()) response.results = Boxed<Results>(to_results(*reply.mutable_results()));
  if (reply.has_collection()) response.collection = to_collection(*reply.mutable_collection());
  if (reply.has_trace()) response.trace = to_trace(reply.trace());
  return response;
}

}  // namespace rift::rpc
