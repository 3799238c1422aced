// The fields of requests, responses and the commands in a log entry, as nodes send and store them
// (codec.h). The public protocol has messages of its own (rpc). Internal to wire.
#pragma once

#include "base/limits.h"
#include "kv/request.h"
#include "wire/proto_parser.h"
#include "wire/records.h"

namespace rift::wire::proto {

void fields(auto& io, Is<Uuid> auto& m) {
  io.fixed(1, m.high);
  io.fixed(2, m.low);
}

void fields(auto& io, Is<OpId> auto& m) {
  io.fixed(1, m.client.high);
  io.fixed(2, m.client.low);
  io.scalar(3, m.sequence);
  io.scalar(4, m.floor);
  io.scalar(5, m.first);
  io.scalar(6, m.retry);
}

void fields(auto& io, Is<Condition> auto& m) {
  io.enumeration(1, m.kind);
  io.scalar(2, m.version);
  io.bytes(3, m.value);
  io.scalar(4, m.number);
}

void fields(auto& io, Is<Compare> auto& m) {
  io.bytes(1, m.key);
  io.message(2, m.condition);
}

void fields(auto& io, Is<Step> auto& m) {
  io.enumeration(1, m.verb);
  io.bytes(2, m.key);
  io.bytes(3, m.value);
  io.scalar(4, m.delta);
  io.scalar(5, m.ttl);
  io.scalar(6, m.keeps_ttl);
  io.scalar(7, m.tells_ttl);
  io.scalar(8, m.is_checked);
  io.bytes(9, m.rows);
  io.bytes(10, m.rows_of);
}

// An element of a list.
void fields(auto& io, Is<Bytes> auto& m) { io.bytes(1, m); }

void fields(auto& io, Is<Operands> auto& m) {
  io.bytes(1, m.range_end);
  io.scalar(2, m.single_key);
  io.scalar(3, m.delta);
  io.scalar(4, m.ttl);
  io.scalar(5, m.revision);
  io.scalar(6, m.keys_max);
  io.scalar(7, m.keys_only);
  io.messages(8, m.compares, limits::txn_operations_max);
  io.messages(9, m.then_steps, limits::bulk_steps_max);  // also the keys of a multi_get
  io.messages(10, m.else_steps, limits::txn_operations_max);
  io.bytes(11, m.cursor);
  io.messages(12, m.elements, limits::batch_ops_max);
  io.bytes(13, m.context);
  io.scalar(14, m.is_bulk);
  io.bytes(15, m.rows);
}

// Do not use a new field of a command, or of a type in it, before all replicas know it. A node
// refuses any message with an unknown field. Here it would skip the whole log entry, and its state
// would differ from then on.
void fields(auto& io, Is<Command> auto& m) {
  io.enumeration(1, m.verb);
  io.bytes(2, m.key);
  io.bytes(3, m.value);
  io.message(4, m.condition);
  io.maybe_message(5, m.op);
  io.maybe_message(6, m.operands);
}

void fields(auto& io, Is<Version> auto& m) {
  io.scalar(1, m.create_revision);
  io.scalar(2, m.modify_revision);
  io.scalar(3, m.version);
  io.fixed(4, m.hlc);
  io.scalar(5, m.dot_node);
  io.fixed(6, m.dot_incarnation);
  io.scalar(7, m.dot_sequence);
}

void fields(auto& io, Is<Request> auto& m) {
  io.scalar(1, m.id);
  io.bytes(2, m.keyspace);
  io.scalar(3, m.partition);
  io.scalar(4, m.epoch);
  io.enumeration(5, m.verb);
  io.enumeration(6, m.level);
  io.bytes(7, m.key);
  io.bytes(8, m.value);
  io.message(9, m.condition);
  io.maybe_message(10, m.op);
  io.scalar(11, m.budget);
  io.scalar(12, m.forwarded);
  io.scalar(13, m.write_back);
  io.maybe_message(14, m.operands);
  io.scalar(15, m.token);
  io.message(16, m.seen);
  io.scalar(17, m.mints_token);
  io.scalar(18, m.max_staleness);
}

void fields(auto& io, Is<Teaching> auto& m) {
  io.scalar(1, m.sloppy);
  io.scalar(2, m.wall_clock);
  io.scalar(3, m.no_durability);
  io.scalar(4, m.grace);
}

void fields(auto& io, Is<Receipt> auto& m) {
  io.enumeration(1, m.asked);
  io.enumeration(2, m.reached);
  io.packed(3, m.acknowledged_by);
  io.scalar(4, m.served_by);
  io.scalar(5, m.leader);
  io.scalar(6, m.term);
  io.scalar(7, m.index);
  io.enumeration(8, m.read_path);
  io.maybe(9, m.staleness_bound);
  io.scalar(10, m.hints_left);
  io.scalar(11, m.superseded);
  io.scalar(12, m.duplicate);
  io.scalar(13, m.wal_durability);
  io.scalar(14, m.epoch);
  io.scalar(15, m.map_age);
  io.scalar(16, m.refounded);
  io.message(17, m.superseded_by);
  io.packed(18, m.hinted);
  io.scalar(19, m.degraded);
  io.message(20, m.teaching);
  io.packed(21, m.stand_ins);
}

void fields(auto& io, Is<Collection> auto& m) {
  io.messages(1, m.values, limits::merged_entries_max);
  io.bytes(2, m.context);
}

void fields(auto& io, Is<Item> auto& m) {
  io.bytes(1, m.key);
  io.scalar(2, m.found);
  io.bytes(3, m.value);
  io.message(4, m.version);
  io.maybe_message(5, m.collection);
  io.scalar(6, m.ttl);
  io.bytes(7, m.rows);
}

void fields(auto& io, Is<Event> auto& m) {
  io.enumeration(1, m.kind);
  io.scalar(2, m.revision);
  io.bytes(3, m.key);
  io.bytes(4, m.value);
  io.message(5, m.version);
}

void fields(auto& io, Is<TxnPart> auto& m) {
  io.scalar(1, m.partition);
  io.scalar(2, m.index);
  io.scalar(3, m.revision);
}

void fields(auto& io, Is<Results> auto& m) {
  io.scalar(1, m.succeeded);
  io.messages(2, m.items, limits::batch_ops_max);
  io.bytes(3, m.next_key);
  io.scalar(4, m.revision);
  io.scalar(5, m.compacted);
  io.scalar(6, m.deleted);
  io.messages(7, m.events, limits::watch_events_max);
  io.messages(8, m.parts, limits::partitions_per_keyspace_max);
}

void fields(auto& io, Is<DedupOutcome> auto& m) {
  io.required(1, m.sequence);
  io.enumeration(2, m.code);
  io.scalar(3, m.revision);
  io.scalar(4, m.seen_found);
  io.scalar(5, m.seen_omitted);
  io.bytes(6, m.seen);
  io.scalar(7, m.create_revision);
  io.scalar(8, m.version);
  io.maybe_message(9, m.results);
}

void fields(auto& io, Is<Response> auto& m) {
  io.scalar(1, m.id);
  io.enumeration(2, m.code);
  io.enumeration(3, m.outcome);
  io.scalar(4, m.found);
  io.bytes(5, m.value);
  io.message(6, m.version);
  io.bytes(7, m.why);
  io.bytes(8, m.hint);
  io.message(9, m.receipt);
  io.scalar(10, m.more);
  io.maybe_message(11, m.results);
  io.maybe_message(12, m.collection);
}

}  // namespace rift::wire::proto
