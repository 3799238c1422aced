#include "node/peers/address_changes.h"

#include <utility>

#include "topology/move.h"
#include "wire/records.h"

namespace rift::node {

AddressChanges::AddressChanges(const Context& context, Roster& roster, MapEditor& editor)
    : env_(context.env),
      options_(context.options),
      map_(context.map),
      router_(context.router),
      roster_(roster),
      editor_(editor) {}

void AddressChanges::advertise(std::string client_address, std::string peer_address) {
  client_address_ = std::move(client_address);
  peer_address_ = std::move(peer_address);
}

std::optional<Bytes> AddressChanges::own_report() const {
  const topology::Member* self = map_.catalog() ? map_.catalog()->member(options_.self) : nullptr;
  if (self == nullptr || client_address_.empty() || peer_address_.empty()) return std::nullopt;
  if (self->client_address == client_address_ && self->peer_address == peer_address_) return std::nullopt;
  topology::Catalog own_map = *map_.catalog();
  own_map.epoch = move_epoch;
  // Leave out the keyspaces, which would fill a slow line: this message is repeated until the map
  // has changed.
  std::erase_if(own_map.keyspaces, [](const auto& it) { return it.first != topology::system_keyspace_name; });
  own_map.members.at(options_.self).client_address = client_address_;
  own_map.members.at(options_.self).peer_address = peer_address_;
  return wire::encode_message(wire::MapPush{.revision = 0, .catalog = wire::encode(own_map)});
}

// A member that has proved its identity on this connection has another address than the map says.
// Dial it there at once, because the majority that can change the map may need it. Then change the
// map for everybody. Nothing but the member's own addresses is taken from its message.
void AddressChanges::on_report(env::ConnectionId connection, NodeId from, const topology::Catalog& report) {
  const topology::Member* known = map_.catalog()->member(from);
  const topology::Member* now = report.member(from);
  if (known == nullptr || now == nullptr) return;
  const topology::Member member = *now;
  const auto moved = topology::move_member(*map_.catalog(), member);
  if (!moved || moved->epoch == map_.catalog()->epoch) return;
  if (!roster_.peers().note_address(connection, member.peer_address)) return;
  roster_.dial_members();
  if (router_.is_stopping() || !being_written_.insert(from).second) return;
  MARK(env_.recorder, "node.member_moved");
  editor_.edit([member](const topology::Catalog& catalog) { return topology::move_member(catalog, member); },
               [this, member](const Result<topology::Catalog>& changed) {
                 being_written_.erase(member.node);
                 if (!changed) return;  // the member repeats its message
                 LOG_INFO(env_.log, "node.member_moved", "{} now serves clients at {} and peers at {}",
                          to_string(member.node), member.client_address, member.peer_address);
               });
}

void AddressChanges::check_invariants() const { ASSERT(being_written_.size() <= editor_.open_edits()); }

}  // namespace rift::node
