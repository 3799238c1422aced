// The part of kv_messages.h for requests. Their conditions and steps are in txn_messages.h.
#include <fmt/format.h>

#include "base/limits.h"
#include "kv/request_id.h"
#include "kv/steps.h"
#include "riftkv/v1/kv.pb.h"
#include "rpc/catalog.h"
#include "rpc/kv_messages.h"
#include "rpc/txn_messages.h"

namespace rift::rpc {
namespace {

constexpr std::size_t traceparent_bytes_max = 64;  // the node reads the first 56
namespace v1 = riftkv::v1;

constexpr std::uint64_t budget_ms_max = static_cast<std::uint64_t>(limits::request_budget_max.count()) / 1'000'000;

std::uint64_t ttl_ms(const Request& request) { return request.operands ? to_ms(request.operands->ttl) : 0; }

void take_ttl(std::uint64_t ttl_ms, Request& request) {
  if (ttl_ms > 0) request.operands.ensure().ttl = to_ttl(ttl_ms);
}

Result<void> take_multi_get(v1::MultiGetOperation& message, Request& request) {
  if (static_cast<std::size_t>(message.keys_size()) > limits::batch_ops_max)
    return fail(Code::too_large,
                fmt::format("the request has {} keys, the limit is {}", message.keys_size(), limits::batch_ops_max));
  request.verb = Verb::multi_get;
  Operands& operands = request.operands.ensure();
  for (std::string& key : *message.mutable_keys())
    operands.then_steps.push_back(Step{.verb = Verb::get, .key = Bytes(std::move(key)), .value = {}});
  return {};
}

using Elements = google::protobuf::RepeatedPtrField<std::string>;

Result<void> take_elements(Verb verb, Elements& elements, Request& request) {
  if (static_cast<std::size_t>(elements.size()) > limits::batch_ops_max)
    return fail(Code::too_large,
                fmt::format("the request has {} elements, the limit is {}", elements.size(), limits::batch_ops_max));
  request.verb = verb;
  for (std::string& element : elements) request.operands.ensure().elements.emplace_back(std::move(element));
  return {};
}

void fill_elements(const Operands& operands, Elements& elements) {
  for (const Bytes& element : operands.elements) elements.Add(element.to_string());
}

void take_range(std::string* end, Request& request) { request.operands.ensure().range_end = Bytes(std::move(*end)); }

void fill_scan(const Operands& operands, v1::ScanOperation& message) {
  message.set_end(operands.range_end.data(), operands.range_end.size());
  message.set_keys_max(operands.keys_max);
  message.set_keys_only(operands.keys_only);
  message.set_cursor(operands.cursor.data(), operands.cursor.size());
}

void fill_watch(const Operands& operands, v1::WatchOperation& message) {
  message.set_range(!operands.single_key);
  message.set_end(operands.range_end.data(), operands.range_end.size());
  message.set_from_revision(operands.revision.value());
  message.set_cursor(operands.cursor.data(), operands.cursor.size());
}

void take_watch(v1::WatchOperation& message, Request& request) {
  request.verb = Verb::watch;
  take_range(message.mutable_end(), request);
  request.operands->single_key = !message.range();
  request.operands->revision = Revision(message.from_revision());
  request.operands->cursor = Bytes(std::move(*message.mutable_cursor()));
}

void take_lock(v1::LockOperation& message, Request& request) {
  request.verb = Verb::lock;
  request.value = Bytes(std::move(*message.mutable_holder()));
  request.operands.ensure().ttl = message.ttl_ms() == 0 ? limits::lock_ttl_default : to_ttl(message.ttl_ms());
  if (message.fence() == 0) return;  // takes the lock; with a fence, only keeps it alive
  request.condition.kind = Condition::Kind::created;
  request.condition.version = message.fence();
}

void fill_verb(const Request& request, v1::Operation& operation) {
  const Operands none;
  const Operands& operands = request.operands ? *request.operands : none;
  switch (request.verb) {
    case Verb::get:
      operation.mutable_get();
      return;
    case Verb::put:
      operation.mutable_put()->set_value(request.value.data(), request.value.size());
      operation.mutable_put()->set_ttl_ms(ttl_ms(request));
      if (!operands.rows.empty()) operation.mutable_put()->set_rows(operands.rows.to_string());
      return;
    case Verb::del:
      operation.mutable_delete_();
      return;
    case Verb::cas: {
      v1::CompareAndSetOperation& cas = *operation.mutable_compare_and_set();
      cas.set_value(request.value.data(), request.value.size());
      fill(request.condition, *cas.mutable_condition());
      cas.set_ttl_ms(ttl_ms(request));
      return;
    }
    case Verb::resolve:
      operation.mutable_resolve();
      return;
    case Verb::increment:
      operation.mutable_increment()->set_delta(operands.delta);
      operation.mutable_increment()->set_ttl_ms(ttl_ms(request));
      return;
    case Verb::del_range:
      operation.mutable_delete_range()->set_end(operands.range_end.data(), operands.range_end.size());
      return;
    case Verb::txn:
      fill(operands, *operation.mutable_txn());
      return;
    case Verb::lock:
      operation.mutable_lock()->set_holder(request.value.data(), request.value.size());
      operation.mutable_lock()->set_ttl_ms(ttl_ms(request));
      if (request.condition.kind == Condition::Kind::created)
        operation.mutable_lock()->set_fence(request.condition.version);
      return;
    case Verb::unlock:
      operation.mutable_unlock()->set_holder(request.value.data(), request.value.size());
      return;
    case Verb::multi_get:
      for (const Step& step : operands.then_steps)
        operation.mutable_multi_get()->add_keys(step.key.data(), step.key.size());
      return;
    case Verb::scan:
      fill_scan(operands, *operation.mutable_scan());
      return;
    case Verb::watch:
      fill_watch(operands, *operation.mutable_watch());
      return;
    case Verb::compact:
      operation.mutable_compact()->set_revision(operands.revision.value());
      return;
    case Verb::add:
      return fill_elements(operands, *operation.mutable_add()->mutable_elements());
    case Verb::remove:
      return fill_elements(operands, *operation.mutable_remove()->mutable_elements());
    case Verb::expire:
    case Verb::verify:
    case Verb::two_phase:
      return;  // never a request
  }
}

Result<void> take_verb(v1::Operation& operation, Request& request) {
  switch (operation.verb_case()) {
    case v1::Operation::kGet:
      request.verb = Verb::get;
      return {};
    case v1::Operation::kPut:
      request.verb = Verb::put;
      request.value = Bytes(std::move(*operation.mutable_put()->mutable_value()));
      take_ttl(operation.put().ttl_ms(), request);
      if (!operation.put().rows().empty()) request.operands.ensure().rows = operation.put().rows();
      return {};
    case v1::Operation::kDelete:
      request.verb = Verb::del;
      return {};
    case v1::Operation::kCompareAndSet:
      request.verb = Verb::cas;
      request.value = Bytes(std::move(*operation.mutable_compare_and_set()->mutable_value()));
      request.condition = to_condition(*operation.mutable_compare_and_set()->mutable_condition());
      take_ttl(operation.compare_and_set().ttl_ms(), request);
      return {};
    case v1::Operation::kResolve:
      request.verb = Verb::resolve;
      return {};
    case v1::Operation::kIncrement:
      request.verb = Verb::increment;
      request.operands.ensure().delta = operation.increment().delta();
      take_ttl(operation.increment().ttl_ms(), request);
      return {};
    case v1::Operation::kDeleteRange:
      request.verb = Verb::del_range;
      take_range(operation.mutable_delete_range()->mutable_end(), request);
      return {};
    case v1::Operation::kTxn:
      return take_txn(*operation.mutable_txn(), request);
    case v1::Operation::kLock:
      take_lock(*operation.mutable_lock(), request);
      return {};
    case v1::Operation::kUnlock:
      request.verb = Verb::unlock;
      request.value = Bytes(std::move(*operation.mutable_unlock()->mutable_holder()));
      return {};
    case v1::Operation::kMultiGet:
      return take_multi_get(*operation.mutable_multi_get(), request);
    case v1::Operation::kScan:
      request.verb = Verb::scan;
      take_range(operation.mutable_scan()->mutable_end(), request);
      request.operands->keys_max = operation.scan().keys_max();
      request.operands->keys_only = operation.scan().keys_only();
      request.operands->cursor = Bytes(std::move(*operation.mutable_scan()->mutable_cursor()));
      return {};
    case v1::Operation::kWatch:
      take_watch(*operation.mutable_watch(), request);
      return {};
    case v1::Operation::kCompact:
      request.verb = Verb::compact;
      request.operands.ensure().revision = Revision(operation.compact().revision());
      return {};
    case v1::Operation::kAdd:
      return take_elements(Verb::add, *operation.mutable_add()->mutable_elements(), request);
    case v1::Operation::kRemove:
      return take_elements(Verb::remove, *operation.mutable_remove()->mutable_elements(), request);
    case v1::Operation::VERB_NOT_SET:
      break;
  }
  return fail(Code::invalid, "the operation type is missing, or this node does not support it");
}

void fill_op(const OpId& id, v1::OpId& message) {
  message.set_client_high(id.client.high);
  message.set_client_low(id.client.low);
  message.set_sequence(id.sequence);
  message.set_floor(id.floor);
  message.set_first(id.first);
  message.set_retry(id.retry);
}

OpId to_op(const v1::OpId& op) {
  return {.client = {op.client_high(), op.client_low()},
          .sequence = op.sequence(),
          .floor = op.floor(),
          .first = op.first(),
          .retry = op.retry()};
}

}  // namespace

void fill(const Request& request, v1::Operation& operation) {
  operation.set_keyspace(request.keyspace);
  operation.set_key(request.key.data(), request.key.size());
  operation.set_level(static_cast<v1::Level>(request.level));
  if (request.max_staleness > Duration::zero()) {
    // Rounded down. A node that gets 0, or ignores the field, reads linearizably.
    operation.set_max_staleness_ms(static_cast<std::uint64_t>(request.max_staleness / std::chrono::milliseconds(1)));
    operation.set_level(v1::LEVEL_MAJORITY);
  }
  // Round up: 0 would select the node's default.
  operation.set_budget_ms(to_ms(request.budget));
  operation.set_map_epoch(request.epoch.value());
  operation.set_no_write_back(!request.write_back);
  operation.set_token(request.token);
  operation.set_partition(request.partition.value());
  if (request.op) fill_op(*request.op, *operation.mutable_op());
  if (request.seen != Version{}) fill(request.seen, *operation.mutable_seen());
  operation.set_mints_token(request.mints_token);
  operation.set_restores(request.restores);
  if (request.tracing) {
    operation.set_traceparent(request.tracing->traceparent);
    operation.set_explain(request.tracing->explains);
  }
  if (request.operands && !request.operands->context.empty())
    operation.set_context(request.operands->context.to_string());
  fill_verb(request, operation);
}

Result<Request> to_request(RequestId id, v1::Operation& operation) {
  Request request;
  request.id = id;
  if (operation.keyspace().empty()) return fail(Code::invalid, "the operation does not specify a keyspace");
  if (operation.keyspace().size() > limits::keyspace_name_bytes_max) {
    return fail(Code::unknown_keyspace,
                fmt::format("a keyspace name can have at most {} bytes", limits::keyspace_name_bytes_max));
  }
  if (operation.budget_ms() > budget_ms_max) {
    return fail(Code::invalid, fmt::format("budget_ms is {}, the limit is {}", operation.budget_ms(), budget_ms_max));
  }
  request.level = TRY(to_level(operation.level()));
  TRY(take_verb(operation, request));
  request.keyspace = std::move(*operation.mutable_keyspace());
  request.key = Bytes(std::move(*operation.mutable_key()));
  if (request.key.empty() && request.operands) request.key = first_key(*request.operands);
  request.epoch = MapEpoch(operation.map_epoch());
  request.budget = std::chrono::milliseconds(operation.budget_ms());
  // Capped against an overflow; validate() refuses what is too long.
  request.max_staleness =
      std::chrono::milliseconds(std::min(operation.max_staleness_ms(), to_ms(limits::staleness_max) + 1));
  request.write_back = !operation.no_write_back();
  request.token = operation.token();
  request.partition = PartitionId(operation.partition());
  if (operation.has_op()) request.op = to_op(operation.op());
  if (!operation.request_id().empty()) request.op = TRY(op_of_request_id(operation.request_id(), request));
  if (operation.has_seen()) request.seen = to_version(operation.seen());
  request.mints_token = operation.mints_token();
  request.restores = operation.restores();
  if (operation.explain() || !operation.traceparent().empty())
    request.tracing = Tracing{.traceparent = operation.traceparent().substr(0, traceparent_bytes_max),
                              .explains = operation.explain()};
  if (!operation.context().empty()) request.operands.ensure().context = Bytes(std::move(*operation.mutable_context()));
  return request;
}

}  // namespace rift::rpc
