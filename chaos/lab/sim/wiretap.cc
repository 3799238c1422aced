#include "chaos/lab/sim/wiretap.h"

#include "wire/frame.h"

namespace rift::chaos::lab {
namespace {

constexpr std::size_t layer_messages_max = 1024;
constexpr int neighbours_max = 40;  // of each layer, before and after now
// The simulator stops a frame at the sender. The page lets it travel to the cut for this long.
constexpr Duration way_to_cut = std::chrono::microseconds(500);

}  // namespace

Wiretap::Wiretap(const topology::Catalog& map) {
  for (const auto& [name, keyspace] : map.keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions)
      partitions_[partition.id] = {&keyspace, &partition};
  }
}

// Returns whether the message belongs to the followed write.
template <class Protocol>
bool Wiretap::read(const Bytes& bytes, Message& message) {
  const auto content = wire::decode<Protocol>(bytes);
  ASSERT(content.has_value());
  message.gist = gist_of(*content, message.link);
  for (Trail& trail : trails) {
    if (!trail.claims(*content, message)) continue;
    message.gist.layer = Layer::notable;
    message.keyspace = &trail.keyspace();
    trail.add(message);
    return true;
  }
  return false;
}

void Wiretap::note(fault::Link link, const Bytes& frame, Time now, std::optional<Duration> takes) {
  const auto decoded = wire::decode_frame(frame);
  ASSERT(decoded.has_value());
  Message* last = nullptr;
  for (const wire::FramePart& part : decoded->parts) {
    Message message{
        .id = ++last_id_, .link = link, .sent = now, .ends = now + takes.value_or(way_to_cut), .is_dropped = !takes};
    if (part.partition != PartitionId()) std::tie(message.keyspace, message.partition) = partitions_.at(part.partition);
    const bool is_followed = message.keyspace == nullptr          ? read<wire::NodeMessage>(part.message, message)
                             : message.keyspace->mode == Mode::cp ? read<wire::CpMessage>(part.message, message)
                                                                  : read<wire::ApMessage>(part.message, message);
    // The cluster map has a Raft group of its own. Its elections would be taken for a keyspace's.
    if (message.keyspace != nullptr && message.keyspace->name == "_system") {
      message.keyspace = nullptr;
      message.gist = {.label = "cluster map", .words = "In the Raft group of the cluster map: " + message.gist.words};
    }
    if (!is_followed && last != nullptr && last->keyspace == message.keyspace &&
        last->gist.label == message.gist.label) {
      ++last->count;
      continue;
    }
    ByEnd& layer = layers_.at(static_cast<std::size_t>(message.gist.layer));
    if (layer.size() == layer_messages_max) layer.erase(layer.begin());
    const Time ends = message.ends;
    last = &layer.emplace(ends, std::move(message))->second;
  }
}

void Wiretap::drop_in_flight(const Situation& situation, Time now) {
  fault::Links lost = situation.cut_links();
  for (const Trouble& trouble : situation.troubles) {
    if (const auto* kill = std::get_if<fault::Kill>(&trouble.fault))
      std::ranges::copy(fault::links_between(situation.nodes, kill->nodes), std::back_inserter(lost));
  }
  const auto drop = [&](ByEnd& messages) {
    for (auto it = messages.upper_bound(now); it != messages.end(); ++it)
      it->second.is_dropped |= std::ranges::count(lost, it->second.link) > 0;
  };
  for (ByEnd& layer : layers_) drop(layer);
  for (Trail& trail : trails) drop(trail.steps());
}

std::vector<const Wiretap::ByEnd*> Wiretap::layers(Shown shown) const {
  const auto& [notable, of_load, heartbeats] = layers_;
  std::vector<const ByEnd*> chosen = {&notable};
  if (shown.load) chosen.push_back(&of_load);
  if (shown.heartbeats) chosen.push_back(&heartbeats);
  return chosen;
}

std::vector<const Message*> Wiretap::around(Time now, Shown shown) const {
  std::vector<const Message*> found;
  for (const ByEnd* layer : layers(shown)) {
    auto before = layer->upper_bound(now);
    auto after = before;
    for (int i = 0; i < neighbours_max; ++i) {
      if (before != layer->begin()) found.push_back(&(--before)->second);
      if (after != layer->end()) found.push_back(&(after++)->second);
    }
  }
  std::ranges::sort(found, {}, [](const Message* it) { return std::pair(it->ends, it->id); });
  return found;
}

Time Wiretap::first_end_after(Time time, Shown shown) const {
  std::vector<const ByEnd*> all = layers(shown);
  for (const Trail& trail : trails) all.push_back(&trail.steps());
  Time first = Time::max();
  for (const ByEnd* messages : all) {
    if (const auto it = messages->upper_bound(time); it != messages->end()) first = std::min(first, it->first);
  }
  return first;
}

}  // namespace rift::chaos::lab
