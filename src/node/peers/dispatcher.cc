#include "node/peers/dispatcher.h"

#include <utility>
#include <variant>

#include "base/overloaded.h"
#include "wire/records.h"

namespace rift::node {

Dispatcher::Dispatcher(const Context& context, const Receivers& receivers)
    : env_(context.env), loop_(context.loop), map_(context.map), router_(context.router), receivers_(receivers) {}

void Dispatcher::dispatch(const Source& source, const Bytes& frame) {
  auto decoded = wire::decode_frame(frame);
  if (!decoded) return counters_.add(NodeCounter::frames_malformed);
  map_.note_epoch(source.peer, decoded->epoch);
  map_.pull();
  const Time now = loop_.now().steady;
  for (wire::FramePart& part : decoded->parts) {
    if (source.lane == env::Lane::control && loop_.receive_asleep(source.peer, part, now)) continue;
    if (part.message.empty()) {  // only Links::on_process_ended() may say that
      counters_.add(NodeCounter::messages_malformed);
    } else if (part.partition == PartitionId()) {
      to_node(source, part.message);
    } else {
      to_replica(source, part);
    }
  }
}

void Dispatcher::to_replica(const Source& source, wire::FramePart& part) {
  if (!loop_.hosts(part.partition)) {
    // The partition is unknown here, or its replica was removed. The cluster map will tell which.
    // The sender repeats what matters.
    counters_.add(NodeCounter::messages_unknown_partition);
    map_.note_unknown_partition(source.peer, part.partition);
    receivers_.recoverer.on_unhosted_message(part.partition, part.generation, part.message);
  } else if (loop_.generation(part.partition) != part.generation) {
    // One of the two nodes is in a group that quorum recovery has replaced. The cluster map tells
    // which.
    MARK(env_.recorder, "node.other_generation");
    counters_.add(NodeCounter::messages_other_generation);
    map_.note_unknown_partition(source.peer, part.partition);
  } else {
    loop_.receive(part.partition, source.peer, source.lane, std::move(part.message));
  }
}

void Dispatcher::to_node(const Source& source, const Bytes& message) {
  auto decoded = wire::decode<wire::NodeMessage>(message);
  if (!decoded) return counters_.add(NodeCounter::messages_malformed);
  const NodeId from = source.peer;
  std::visit(overloaded{
                 [&](wire::Ping& ping) { receivers_.pinger.on_ping(source.connection, from, ping); },
                 [&](wire::PingAck& ack) { receivers_.pinger.on_ack(from, ack); },
                 [&](wire::Forward& forward) { router_.take_forward(from, std::move(forward.request)); },
                 [&](wire::ForwardReply& reply) { router_.take_forward_reply(from, std::move(reply.response)); },
                 [&](wire::MapPull& pull) { map_.on_pull(from, pull); },
                 [&](wire::MapPush& push) { on_map_push(source, push); },
                 [&](wire::Publication& publication) { on_publication(publication); },
                 [&](wire::Farewell& farewell) { receivers_.lifecycle.on_farewell(from, farewell); },
             },
             *decoded);
}

void Dispatcher::on_map_push(const Source& source, const wire::MapPush& push) {
  auto catalog = wire::decode_catalog(push.catalog);
  if (!catalog) return counters_.add(NodeCounter::messages_malformed);
  if (!map_.catalog() || catalog->cluster != map_.catalog()->cluster) return;
  if (catalog->epoch == move_epoch) return receivers_.addresses.on_report(source.connection, source.peer, *catalog);
  map_.on_push(source.peer, push, std::move(*catalog));
}

void Dispatcher::on_publication(wire::Publication& publication) {
  if (env_.on_publication) env_.on_publication(std::move(publication.channel), std::move(publication.message));
}

}  // namespace rift::node
