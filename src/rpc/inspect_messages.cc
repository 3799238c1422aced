// The part of admin_messages.h for what a node says about its keys.
#include "riftkv/v1/admin.pb.h"
#include "rpc/admin_messages.h"
#include "rpc/kv_messages.h"

namespace rift::rpc {

namespace v1 = riftkv::v1;

void fill(const InspectPage& page, v1::InspectResponse& message) {
  for (const InspectedKey& key : page.keys) {
    v1::InspectedKey& k = *message.add_keys();
    k.set_partition(key.partition.value());
    k.set_key(key.key);
    fill(key.version, *k.mutable_version());
    k.set_deleted(key.deleted);
    k.set_value_hash(key.value_hash);
  }
  message.set_next(page.next);
}

InspectPage to_page(const v1::InspectResponse& message) {
  InspectPage page;
  for (const v1::InspectedKey& key : message.keys()) {
    page.keys.push_back({.partition = PartitionId(key.partition()),
                         .key = key.key(),
                         .version = to_version(key.version()),
                         .deleted = key.deleted(),
                         .value_hash = key.value_hash()});
  }
  page.next = message.next();
  return page;
}

void fill(const KeyView& view, v1::InspectKeyResponse& message) {
  message.set_partition(view.partition.value());
  for (const NodeId owner : view.owners) message.add_owners(owner.value());
  message.set_role(std::string(to_string(view.role)));
  message.set_leader(view.leader.value());
  message.set_applied(view.applied.value());
  message.set_pending(view.pending);
  message.set_found(view.found);
  fill(view.version, *message.mutable_version());
  message.set_deleted(view.deleted);
  message.set_value_bytes(view.value_bytes);
  message.set_value_hash(view.value_hash);
  message.set_expiry_ms(static_cast<std::uint64_t>(view.expiry.time_since_epoch().count()));
  for (const KeyView::Seen& seen : view.seen) {
    v1::Seen& s = *message.add_seen();
    s.set_node(seen.node.value());
    s.set_incarnation(seen.incarnation);
    s.set_sequence(seen.sequence);
  }
  for (const NodeId owner : view.hinted) message.add_hinted(owner.value());
  for (const NodeId owner : view.dirty) message.add_dirty(owner.value());
  for (const KeyView::Part& part : view.parts) {
    v1::KeyPart& p = *message.add_parts();
    p.set_node(part.node.value());
    p.set_hlc(part.hlc);
    p.set_value(part.value);
    p.set_delta(part.delta);
  }
}

KeyView to_key_view(const v1::InspectKeyResponse& message) {
  KeyView view;
  view.partition = PartitionId(message.partition());
  for (const std::uint32_t owner : message.owners()) view.owners.emplace_back(owner);
  view.role = parse_replica_role(message.role());
  view.leader = NodeId(message.leader());
  view.applied = LogIndex(message.applied());
  view.pending = message.pending();
  view.found = message.found();
  view.version = to_version(message.version());
  view.deleted = message.deleted();
  view.value_bytes = message.value_bytes();
  view.value_hash = message.value_hash();
  view.expiry = WallTime(std::chrono::milliseconds(message.expiry_ms()));
  for (const v1::Seen& seen : message.seen())
    view.seen.push_back({.node = NodeId(seen.node()), .incarnation = seen.incarnation(), .sequence = seen.sequence()});
  for (const std::uint32_t owner : message.hinted()) view.hinted.emplace_back(owner);
  for (const std::uint32_t owner : message.dirty()) view.dirty.emplace_back(owner);
  for (const v1::KeyPart& part : message.parts())
    view.parts.push_back(
        {.node = NodeId(part.node()), .hlc = part.hlc(), .value = part.value(), .delta = part.delta()});
  return view;
}

namespace {

void fill_kept(const KeptVersion& kept, v1::KeptVersion& message) {
  fill(kept.version, *message.mutable_version());
  message.set_deleted(kept.deleted);
  message.set_omitted(kept.omitted);
  message.set_value(kept.value.data(), kept.value.size());
}

KeptVersion to_kept(const v1::KeptVersion& message) {
  return {.version = to_version(message.version()),
          .deleted = message.deleted(),
          .omitted = message.omitted(),
          .value = Bytes(message.value())};
}

}  // namespace

void fill(const LossPage& page, v1::ConflictsResponse& message) {
  for (const ConcurrentLoss& loss : page.losses) {
    v1::ConcurrentLoss& l = *message.add_losses();
    l.set_partition(loss.partition.value());
    l.set_key(loss.key);
    l.set_seen_at_ms(static_cast<std::uint64_t>(loss.seen_at.time_since_epoch().count()));
    l.set_seen_by(loss.seen_by.value());
    fill_kept(loss.loser, *l.mutable_loser());
    fill_kept(loss.winner, *l.mutable_winner());
  }
  message.set_next(page.next);
}

LossPage to_loss_page(const v1::ConflictsResponse& message) {
  LossPage page;
  for (const v1::ConcurrentLoss& loss : message.losses()) {
    page.losses.push_back({.partition = PartitionId(loss.partition()),
                           .key = loss.key(),
                           .seen_at = WallTime(std::chrono::milliseconds(loss.seen_at_ms())),
                           .seen_by = NodeId(loss.seen_by()),
                           .loser = to_kept(loss.loser()),
                           .winner = to_kept(loss.winner())});
  }
  page.next = message.next();
  return page;
}

void fill(const DumpPage& page, v1::DumpResponse& message) {
  message.set_dump(page.dump);
  message.set_placement(page.placement);
  message.set_revision(page.revision.value());
  message.set_next(page.next);
  if (page.position) {
    v1::DumpPosition& position = *message.mutable_position();
    position.set_index(page.position->index.value());
    position.set_txn_commits(page.position->txn_commits);
    position.set_write_intent(page.position->write_intent.value());
    position.set_intent_home(page.position->intent_home.value());
    position.set_txn_records_dropped(page.position->txn_records_dropped);
    position.set_txn_dropped_index(page.position->txn_dropped_index.value());
  }
  for (const DumpRecord& record : page.records) {
    v1::DumpRecord& made = *message.add_records();
    made.set_expiry_ms(static_cast<std::uint64_t>(record.expiry.time_since_epoch().count()));
    made.set_state(record.state.to_string());
    made.set_rows(record.item.rows.to_string());
    fill(record.item, *made.mutable_item());
  }
}

DumpPage to_dump_page(v1::DumpResponse& message) {
  DumpPage page{.dump = message.dump(),
                .revision = Revision(message.revision()),
                .next = message.next(),
                .placement = message.placement()};
  if (message.has_position()) {
    page.position = DumpPosition{.index = LogIndex(message.position().index()),
                                 .txn_commits = message.position().txn_commits(),
                                 .write_intent = LogIndex(message.position().write_intent()),
                                 .intent_home = PartitionId(message.position().intent_home()),
                                 .txn_records_dropped = message.position().txn_records_dropped(),
                                 .txn_dropped_index = LogIndex(message.position().txn_dropped_index())};
  }
  for (v1::DumpRecord& record : *message.mutable_records()) {
    page.records.push_back({.item = to_item(*record.mutable_item()),
                            .expiry = WallTime(std::chrono::milliseconds(record.expiry_ms())),
                            .state = Bytes(std::move(*record.mutable_state()))});
    if (!record.rows().empty()) page.records.back().item.rows = std::move(*record.mutable_rows());
  }
  return page;
}

}  // namespace rift::rpc
