#include "chaos/lab/sim/trail.h"

#include <fmt/format.h>

#include "base/node_list.h"
#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/words.h"
#include "wire/records.h"

namespace rift::chaos::lab {
namespace {

bool writes_key(const raft::Entry& entry, const std::string& key) {
  const auto commands = wire::decode_commands(entry.payload);
  return commands && std::ranges::any_of(*commands, [&](const wire::Command& it) { return it.key.view() == key; });
}

}  // namespace

Trail::Trail(const topology::Keyspace& keyspace, load::SingleRequest request, Time now)
    : keyspace_(keyspace), request_(std::move(request)) {
  const std::string deed =
      request_.is_transfer()
          ? fmt::format("coordinate a transfer of {} from {} to {}", request_.amount, request_.key, request_.to)
          : fmt::format("set {} to “{}”", request_.key, printable(*request_.value));
  tell({NodeId(), request_.node},
       {.kind = "request",
        .label = request_.is_transfer() ? "transfer" : "put",
        .words = fmt::format("A client asks {} to {}, at level {}.", to_string(request_.node), deed,
                             ascii_upper(to_string(request_.level)))},
       now);
}

void Trail::tell(fault::Link link, Gist gist, Time now) {
  add({.link = link, .sent = now, .ends = now, .keyspace = &keyspace_, .gist = std::move(gist)});
}

// A node may try again and again, at a cut or without a quorum. The first attempt tells the story.
void Trail::add(const Message& message) {
  const bool is_futile = message.is_dropped || message.gist.label == "inquire" || message.gist.label == "failed" ||
                         message.gist.label == "redirect";
  const bool is_repeated = is_futile && message.id != 0 && std::ranges::any_of(steps_, [&](const auto& step) {
                             return step.second.is_dropped == message.is_dropped && step.second.link == message.link &&
                                    step.second.gist.label == message.gist.label;
                           });
  if (is_repeated || steps_.size() == trail_steps_max) return;
  Gist& gist = steps_.emplace(message.ends, message)->second.gist;
  if (gist.kind == "repair" && holds(hinted_, message.link.to))
    gist.words += " This repair does not wait for the hint.";
}

bool Trail::expect_reply(const Message& message, std::uint64_t token) {
  if (!message.is_dropped && awaited_.size() < trail_steps_max)
    awaited_.insert({{message.link.to, message.link.from}, token});
  return true;
}

bool Trail::is_reply(const Message& message, std::uint64_t token) { return awaited_.erase({message.link, token}) > 0; }

bool Trail::claims(const wire::CpMessage& content, const Message& message) {
  const auto* of_raft = std::get_if<raft::Message>(&content);
  if (message.keyspace != &keyspace_ || of_raft == nullptr) return false;
  if (request_.is_transfer()) return claims_for_transfer(*of_raft, message);
  if (message.partition != &topology::place(keyspace_, request_.key)) return false;
  if (const auto* ack = std::get_if<raft::AppendAck>(of_raft))
    return ack->accepted && ack->match >= index_ && is_reply(message, 0);
  const auto* append = std::get_if<raft::Append>(of_raft);
  if (append == nullptr) return false;
  for (const raft::Entry& entry : append->entries) {
    const bool is_new = coordinator_ == NodeId() && !is_answered_ && entry.index > append->commit;
    if (is_new && writes_key(entry, request_.key)) {
      coordinator_ = message.link.from;
      index_ = entry.index;
      term_ = entry.term;
      tell({coordinator_, coordinator_},
           {.kind = "append",
            .label = "log entry",
            .words = fmt::format("The leader {} appends the write to its log, as entry {}.", to_string(coordinator_),
                                 index_.value())},
           message.sent);
    }
    if (entry.index == index_ && entry.term == term_) return expect_reply(message, 0);
  }
  return false;
}

bool Trail::claims(const wire::ApMessage& content, const Message& message) {
  if (message.keyspace != &keyspace_) return false;
  const auto is_ours = [this](const Bytes& key, const causal::Stamp& stamp) {
    return key.view() == request_.key && stamp.hlc.bits() == hlc_;
  };
  const auto is_copy = [&](const auto& it) { return is_ours(it.key, it.envelope.stamp); };
  const auto is_offered = [&](const wire::HintOffer::Item& it) { return is_ours(it.key, it.stamp); };
  const auto is_claimed = [&](const auto& part) { return claims(wire::ApMessage(part), message); };
  if (const auto* batch = std::get_if<wire::Stores>(&content)) return std::ranges::any_of(batch->stores, is_claimed);
  if (const auto* batch = std::get_if<wire::StoreAcks>(&content)) return std::ranges::any_of(batch->acks, is_claimed);
  if (const auto* ack = std::get_if<wire::StoreAck>(&content)) return is_reply(message, ack->token);
  if (const auto* want = std::get_if<wire::HintWant>(&content)) return is_reply(message, want->token);
  if (const auto* pulled = std::get_if<wire::PullReply>(&content)) return std::ranges::any_of(pulled->copies, is_copy);
  if (const auto* offer = std::get_if<wire::HintOffer>(&content))
    return std::ranges::any_of(offer->items, is_offered) && expect_reply(message, offer->token);
  const auto* store = std::get_if<wire::Store>(&content);
  if (store == nullptr || store->key.view() != request_.key) return false;
  if (store->reason == wire::StoreReason::write && !is_answered_)
    note_coordinator(message.link.from, store->envelope.stamp.hlc.bits(), message.sent);
  return is_copy(*store) && expect_reply(message, store->token);
}

bool Trail::claims(const wire::NodeMessage& content, Message& message) {
  if (request_.is_transfer()) return claims_for_transfer(content, message);
  if (is_answered_) return false;
  if (const auto* reply = std::get_if<wire::ForwardReply>(&content))
    return is_reply(message, reply->response.id.value());
  const auto* forward = std::get_if<wire::Forward>(&content);
  return forward != nullptr && forward->request.keyspace == keyspace_.name &&
         forward->request.key.view() == request_.key && expect_reply(message, forward->request.id.value());
}

void Trail::note_coordinator(NodeId node, std::uint64_t hlc, Time now) {
  if (coordinator_ != NodeId()) return;
  coordinator_ = node;
  hlc_ = hlc;
  tell({node, node},
       {.kind = "copy",
        .label = "store",
        .words = to_string(node) + " needs no leader: it gives the write a timestamp and stores it."},
       now);
}

void Trail::note_status(const NodeStatus& status, Time now) {
  const NodeId node = coordinator_;
  const topology::Partition& partition = topology::place(keyspace_, request_.key);
  is_committed_ = std::ranges::any_of(status.replicas, [&](const ReplicaStatus& it) {
    return it.partition == partition.id && it.term == term_ && it.commit >= index_;
  });
  if (!is_committed_) return;
  tell(
      {node, node},
      {.kind = "ack",
       .label = "commit",
       .words = fmt::format("A majority ({} of {} replicas) has entry {} on disk, so {} commits it.",
                            partition.owners.size() / 2 + 1, partition.owners.size(), index_.value(), to_string(node))},
      now);
}

void Trail::note_copies(const std::vector<Copy>& copies, Time now) {
  const auto own = std::ranges::find(copies, coordinator_, &Copy::node);
  if (own == copies.end() || !own->view) return;
  fault::Nodes hinted = own->view->hinted;
  std::sort(hinted.begin(), hinted.end());
  const fault::Nodes before = std::exchange(hinted_, hinted);
  const std::string name = to_string(coordinator_);
  if (hinted.size() > before.size() && own->view->version.hlc == hlc_) {
    tell({coordinator_, coordinator_},
         {.kind = "hint",
          .label = "keep hint",
          .words = fmt::format("{} cannot get the write to {}, so it keeps a hint to deliver it later.", name,
                               report::listed(hinted))},
         now);
  } else if (hinted.empty() && !before.empty()) {
    tell({coordinator_, coordinator_},
         {.kind = "hint",
          .label = "delete hint",
          .words = fmt::format("Every replica has the write or a newer one, so {} has deleted its hints.", name)},
         now);
  }
}

void Trail::note_response(const Response& response, Time now) {
  const bool is_done = response.outcome == Outcome::done;
  if (is_done && keyspace_.mode == Mode::ap) note_coordinator(response.version.dot_node, response.version.hlc, now);
  is_answered_ = true;
  const std::string outcome =
      response.code == Code::no_leader && response.outcome == Outcome::not_done && !request_.is_transfer()
          ? to_string(request_.node) + " refuses the write, because it cannot reach a leader."
          : response_in_words(request_, response);
  tell({request_.node, NodeId()},
       {.kind = "ack",
        .label = is_done                                ? "done"
                 : response.outcome == Outcome::unknown ? "unknown"
                                                        : "refused",
        .words = fmt::format("The client has its outcome after {:.1f} ms. {}",
                             to_milliseconds(now - steps_.begin()->first), outcome)},
       now);
}

}  // namespace rift::chaos::lab
