// ShardLoop: what a round has decided. Messages and answers leave, and the store gets the batch.
#include <utility>

#include "base/assert.h"
#include "base/limits.h"
#include "node/loop/shard_loop.h"

namespace rift::node {
namespace {

constexpr std::size_t waiting_message_bytes_max = 16 * limits::mebi;

}  // namespace

void ShardLoop::stop_failed_replicas() {
  for (const auto& [partition, reason] : output_.failures) {
    if (const auto it = hosted_.find(partition); it != hosted_.end() && !it->second.stopped) {
      it->second.stopped = true;
      ++counters_.stopped_replicas;
      LOG_ERROR(env_.log, "node.replica_stopped", "partition={} reason={}", partition.value(), reason);
      events_.on_stopped(partition, reason);
    }
  }
}

void ShardLoop::carry_out(Time copies_due) {
  note_senders();
  for (Outgoing& message : output_.send_now) send(message, message.may_wait ? copies_due : Time::min());
  for (const auto& [partition, at] : output_.wakes) {
    if (hosts(partition)) timers_.wake(partition, at);
  }
  const std::size_t first = pending_.take_new();
  if (output_.batch.size() > first) events_.on_applied(output_.batch, first);
  for (const Note& note : output_.notes) events_.on_note(note);
  for (Reply& reply : output_.reply_now) events_.on_reply(std::move(reply.response), reply.last);
  events_.on_flush();  // what may overtake the disk leaves before the store is touched
  if (!store()) return keep_waiting_output();
  for (Reply& reply : output_.reply_when_stored) events_.on_reply(std::move(reply.response), reply.last);
  queue_release();
  output_.clear_effects();
}

// The store had no room for the batch. The batch stays, with the messages and answers that depend
// on it, and is offered again with what later rounds add.
void ShardLoop::keep_waiting_output() {
  if (pending_.has_failed()) return;
  refuse_waiting_reads(output_.reply_when_stored);
  refuse_waiting_reads(output_.reply_when_durable);
  drop_excess_messages();
  output_.clear_immediate();
}

// Refuses the reads among answers that have to wait: they would hold the values that were read,
// for an unknown time. Refusals depend on nothing in the batch and leave at once.
void ShardLoop::refuse_waiting_reads(std::vector<Reply>& replies) {
  std::vector<Reply> waiting;
  for (Reply& reply : replies) {
    const bool is_read = reply.response.receipt.read_path != ReadPath::none;
    if (is_read) reply.response = no_room(reply.response.id);
    if (reply.response.outcome == Outcome::not_done) {
      events_.on_reply(std::move(reply.response), reply.last);
    } else {
      waiting.push_back(std::move(reply));
    }
  }
  replies = std::move(waiting);
}

Response ShardLoop::no_room(RequestId request) const {
  return refuse(request, Code::overloaded,
                "the disk of " + to_string(options_.self) + " has no space for the write-ahead log",
                "use another node, or free disk space");
}

// Drops waiting messages above the limit. Peers ask again for what they need, and replicas repeat
// what was not answered.
void ShardLoop::drop_excess_messages() {
  std::size_t bytes = 0;
  std::erase_if(output_.send_when_durable, [&](const Outgoing& message) {
    bytes += sizeof(message) + message.message.size();
    return bytes > waiting_message_bytes_max && !message.mark;
  });
}

// Notes which replica has sent each message, before another one can take its place. The messages
// may wait for a full disk, and for the next sync.
void ShardLoop::note_senders() {
  for (std::vector<Outgoing>* messages : {&output_.send_now, &output_.send_when_durable}) {
    for (Outgoing& message : *messages) {
      if (message.sender) continue;
      const auto it = hosted_.find(message.partition);
      message.sender = it == hosted_.end() ? Sender{} : it->second.sender;
    }
  }
}

void ShardLoop::send(Outgoing& message, Time due) {
  outbox_.add_by(due, message.to, message.lane,
                 {.partition = message.partition,
                  .message = std::move(message.message),
                  .generation = message.sender->generation});
}

bool ShardLoop::store() {
  if (output_.batch.empty()) return true;
  const auto stored = pending_.store();
  if (!stored) env_.fatal(stored.error());
  if (!stored || !*stored) return false;
  syncs_.on_stored();
  ++counters_.batches;
  counters_.store_keys += output_.batch.size();
  cache_.applied(output_.batch);
  output_.batch.clear();
  return true;
}

env::Reader& ShardLoop::reader() {
  ASSERT(!round_.is_running);  // a Turn may be reading the batch
  return cache_;
}

void ShardLoop::queue_release() {
  if (!syncs_.hold(std::exchange(output_.send_when_durable, {}), std::exchange(output_.reply_when_durable, {}))) return;
  // Nothing was stored since the last sync: no other one is needed.
  if (auto ready = syncs_.take()) return release(std::move(*ready));
  ++counters_.syncs;
  if (syncs_.held() == 1) sync_progress_ = now().steady;
  env_.storage.sync([this, batches = syncs_.stored()] { on_synced(batches); });
}

void ShardLoop::on_synced(std::uint64_t batches) {
  if (pending_.has_failed()) return;
  syncs_.on_synced(batches);
  sync_progress_ = now().steady;
  while (auto ready = syncs_.take()) release(std::move(*ready));
  events_.on_flush();  // others need not wait for the next round, which may be long
}

void ShardLoop::release(Release ready) {
  for (Outgoing& message : ready.sends) {
    if (message.mark) {
      return_mark(message);
    } else {
      send(message);
    }
  }
  for (Reply& reply : ready.replies) events_.on_reply(std::move(reply.response), reply.last);
  for (Task& task : ready.tasks) task();
}

// Only the replica that asked gets the mark: another one would take its own writes for durable. The
// mark waits among the messages of peers. A full inbox takes it too: nobody would repeat it.
void ShardLoop::return_mark(const Outgoing& marked) {
  const auto it = hosted_.find(marked.partition);
  if (it == hosted_.end() || it->second.sender != marked.sender) return;
  it->second.messages.add(PeerMessage{.from = NodeId(), .message = {}, .mark = marked.mark});
  activate(marked.partition, it->second);
}

}  // namespace rift::node
