// The part of CpReplica that passes each message to the class that handles it, and sends the
// messages of the Raft core.
#include "cp/replica.h"

namespace rift::cp {
namespace {

env::Lane lane_of(const raft::Message& message) {
  const bool data = std::holds_alternative<raft::Append>(message) || std::holds_alternative<raft::AppendAck>(message);
  return data ? env::Lane::data : env::Lane::control;
}

// Two appends from the same log in the same round are equal if they begin and end alike.
bool is_same_append(const raft::Message& a, const raft::Message& b) {
  const auto* x = std::get_if<raft::Append>(&a);
  const auto* y = std::get_if<raft::Append>(&b);
  if (x == nullptr || y == nullptr) return false;
  return x->term == y->term && x->prev_index == y->prev_index && x->commit == y->commit &&
         x->entries.size() == y->entries.size();
}

}  // namespace

// `mark` is what send(), below, passed to when_durable(). One that arrives while the replica is
// recovering belongs to the Raft core that it has dropped (health.cc).
Result<void> CpReplica::log_durable(const Mark& mark, Round& round) {
  if (core_.health == Health::recovering) return {};
  const auto [writer, index, entry_term, vote] = mark;
  writes_.note_stored(core_.options.self, Term(writer), LogIndex(index), round.turn);
  return core_.raft.log_durable({.writer = Term(writer),
                                 .index = LogIndex(index),
                                 .entry_term = Term(entry_term),
                                 .vote = NodeId(static_cast<std::uint32_t>(vote))},
                                round.context);
}

Result<void> CpReplica::handle(NodeId from, wire::CpMessage& message, Round& round) {
  if (const auto* offer = std::get_if<wire::SnapshotOffer>(&message))
    return incoming_.on_offer(from, *offer, repair_.wants(*offer), round);
  if (const auto* chunk = std::get_if<wire::SnapshotChunk>(&message))
    return TRY(incoming_.on_chunk(from, *chunk, round)) ? install_snapshot(round) : Result<void>();
  if (const auto* reply = std::get_if<wire::RemovalReply>(&message)) {
    membership_.on_removal_reply(*reply);
    return {};
  }
  // A recovering replica is silent (repair.h). What is handled above promises nothing to anybody.
  if (core_.health == Health::recovering) return {};
  if (auto* raft = std::get_if<raft::Message>(&message)) {
    if (const auto* ack = std::get_if<raft::AppendAck>(raft); ack != nullptr && ack->accepted)
      writes_.note_stored(from, ack->term, ack->match, round.turn);
    if (const auto* ack = std::get_if<raft::HeartbeatAck>(raft))
      reads_.note_confirmed(from, {.term = ack->term, .number = ack->read_position}, round.turn);
    return core_.raft.step(from, std::move(*raft), round.context);
  }
  if (const auto* query = std::get_if<wire::RemovalQuery>(&message)) {
    membership_.on_removal_query(from, *query, round);
    return {};
  }
  if (const auto* query = std::get_if<wire::ReadIndexRequest>(&message))
    return remote_reads_.on_query(from, *query, round);
  if (const auto* reply = std::get_if<wire::ReadIndexReply>(&message)) {
    return reads_.on_reply(from, *reply, round);
  }
  if (const auto* pull = std::get_if<wire::SnapshotPull>(&message)) {
    outgoing_.on_pull(from, *pull, round.context.now);  // drive() sends the chunks
    return {};
  }
  if (const auto* request = std::get_if<wire::SnapshotRequest>(&message)) {
    if (const auto want = TRY(repair_.on_request(from, *request, round))) outgoing_.want(*want);
    return {};
  }
  if (const auto* report = std::get_if<wire::StateReport>(&message)) {
    hash_check_.on_report(from, *report, round);
    return judge_state(round);
  }
  outgoing_.on_done(from, std::get<wire::SnapshotDone>(message), round.context.now);
  return {};
}

void CpReplica::send(raft::Effects& effects, Turn& turn) {
  const raft::Message* last_append = nullptr;
  Bytes last_bytes;  // one append to several followers is encoded once
  for (raft::Outbound& out : effects.send_now) {
    const bool same = last_append != nullptr && is_same_append(*last_append, out.message);
    Bytes bytes = same ? last_bytes : wire::encode_message(out.message);
    if (std::holds_alternative<raft::Append>(out.message)) {
      last_append = &out.message;
      last_bytes = bytes;
    }
    turn.send(out.to, lane_of(out.message), std::move(bytes));
  }
  for (raft::Outbound& out : effects.when_durable) {
    turn.send_when_durable(out.to, lane_of(out.message), wire::encode_message(std::move(out.message)));
  }
  if (const auto& ack = effects.self_ack)
    turn.when_durable({ack->writer.value(), ack->index.value(), ack->entry_term.value(), ack->vote.value()});
}

}  // namespace rift::cp
