#include "chaos/lab/sim/message.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/printable.h"
#include "base/text.h"
#include "kv/latencies.h"
#include "wire/two_phase.h"

namespace rift::chaos::lab {
namespace {

std::string key_words(ByteView key) { return printable(key, 40); }

std::string_view verb_words(Verb verb) { return verb == Verb::cas ? "conditional put" : name_of(verb); }

wire::TxnMessage txn_message_in(const Bytes& value) {
  return wire::decode_txn_message(value).value_or(wire::TxnMessage());
}

// Its name, and what it asks a partition to do.
std::pair<std::string_view, std::string_view> phase_words(const wire::TxnMessage& message) {
  switch (message.phase) {
    case wire::TxnPhase::prepare:
      return {"prepare", "to lock its keys and vote"};
    case wire::TxnPhase::decide:
      return {"decide", "to commit the transaction: it has all votes"};
    case wire::TxnPhase::finish:
      if (message.branch == wire::TxnBranch::none) return {"release", "to drop its intent and unlock"};
      return {"finish", "to apply its intent and unlock"};
    case wire::TxnPhase::inquire:
      return {"inquire", "for the decision, because a lock is overdue"};
    case wire::TxnPhase::count_records:
    case wire::TxnPhase::drop_records:
      return {"trim", "to delete old commit records"};
    case wire::TxnPhase::forget:
      break;
  }
  return {"forget", "to delete the decision, which every participant has applied"};
}

std::string command_words(const wire::Command& command) {
  if (command.verb != Verb::two_phase) return fmt::format("{} {}", verb_words(command.verb), key_words(command.key));
  std::string words(phase_words(txn_message_in(command.value)).first);
  if (command.operands && !command.operands->then_steps.empty())
    words += " " + key_words(command.operands->then_steps.front().key);
  return words;
}

// Visits a message. In the sentences, {0} is the sender and {1} the receiver.
class Narration {
 public:
  explicit Narration(fault::Link link) : link_(link), from_(to_string(link.from)), to_(to_string(link.to)) {}

  Gist operator()(const raft::Message& m) const { return std::visit(*this, m); }
  Gist operator()(const raft::PreVote& m) const {
    return {notable, "vote", "pre-vote?",
            say("{0} hears no leader, and asks whether {1} would vote for it in term {2}.", m.term.value())};
  }
  Gist operator()(const raft::PreVoteReply& m) const {
    if (m.granted) return {notable, "vote", "pre-vote", say("{0} would vote for {1}.")};
    return {notable, "vote", "no pre-vote",
            say("{0} would not vote for {1}: it has heard a leader recently, or has a newer log or term.")};
  }
  Gist operator()(const raft::Vote& m) const {
    return {notable, "vote", "vote?",
            say("{0} is a candidate in term {2}, and asks {1} for its vote.", m.term.value())};
  }
  Gist operator()(const raft::VoteReply& m) const {
    if (m.granted) return {notable, "vote", "vote", say("{0} votes for {1} in term {2}.", m.term.value())};
    return {notable, "vote", "no vote", say("{0} does not vote for {1} in term {2}.", m.term.value())};
  }
  Gist operator()(const raft::TimeoutNow&) const {
    return {notable, "vote", "take over", say("{0} asks {1} to become the leader.")};
  }
  Gist operator()(const raft::Append& m) const {
    if (m.entries.empty())
      return {of_load, "append", "log check",
              say("The leader {0} asks whether {1} has log entry {2}.", m.prev_index.value())};
    const raft::Entry& first = m.entries.front();
    if (first.kind == raft::EntryKind::noop && first.term == m.term)
      return {notable, "append", "new leader",
              say("{0} has won term {2}, and sends its first log entry to {1}.", m.term.value())};
    if (m.entries.size() == 1 && !phase_in(first).empty())
      return {of_load, "append", "append",
              say("The leader {0} sends log entry {2} ({3}) to {1}.", first.index.value(), in_words(first))};
    if (m.entries.size() == 1)
      return {of_load, "append", "append", say("The leader {0} sends log entry {2} to {1}.", first.index.value())};
    return {of_load, "append", "append",
            say("The leader {0} sends {1} the log entries {2} to {3}.", first.index.value(),
                m.entries.back().index.value())};
  }
  Gist operator()(const raft::AppendAck& m) const {
    if (m.accepted)
      return {of_load, "ack", "ack",
              say("{0} tells {1} that it has the log on disk up to entry {2}.", m.match.value())};
    return {notable, "ack", "reject",
            say("{0} rejects the entries of {1}: its log does not match, or it knows a newer term.")};
  }
  Gist operator()(const raft::Heartbeat& m) const {
    return {.label = "heartbeat",
            .words = say("{0} tells {1} that it still leads, and that entry {2} is committed.", m.commit.value())};
  }
  Gist operator()(const raft::HeartbeatAck&) const {
    return {.label = "heartbeat ack", .words = say("{0} answers the heartbeat of {1}.")};
  }
  Gist operator()(const wire::ReadIndexRequest&) const {
    return {of_load, "request", "read index?", say("{0} has a read, and asks the leader {1} for its commit index.")};
  }
  Gist operator()(const wire::ReadIndexReply& m) const {
    if (!m.granted) return {of_load, "ack", "no read index", say("{0} cannot confirm the read of {1}.")};
    return {of_load, "ack", "read index",
            say("{0} lets {1} serve the read once it has applied entry {2}.", m.index.value())};
  }
  Gist operator()(const wire::SnapshotChunk&) const {
    return {notable, "repair", "snapshot", say("{1} is far behind, so {0} sends it a snapshot.")};
  }

  Gist operator()(const wire::Store& m) const {
    const std::string key = key_words(m.key);
    if (m.reason == wire::StoreReason::write)
      return {of_load, "copy", "copy", say("{0} sends a copy of {2} to {1}.", key)};
    if (m.reason == wire::StoreReason::stand_in)
      return {of_load, "copy", "copy", say("{0} asks {1} to keep {2} for a replica that is unreachable.", key)};
    if (m.reason == wire::StoreReason::repair)
      return {notable, "repair", "read repair", say("{0} has found that {1} lacks the newest {2}, and sends it.", key)};
    return {notable, "hint", "hint", say("{0} delivers its hint: {1} gets the write of {2} that it missed.", key)};
  }
  Gist operator()(const wire::Stores& m) const {
    return {of_load, "copy", "copy", say("{0} sends copies of {2} writes to {1}.", m.stores.size())};
  }
  Gist operator()(const wire::StoreAcks& m) const {
    return {of_load, "ack", "ack", say("{0} answers {2} copies from {1}.", m.acks.size())};
  }
  Gist operator()(const wire::StoreAck& m) const {
    if (m.result == wire::StoreResult::clock_skew)
      return {of_load, "ack", "refusal", say("{0} refuses the copy from {1}: its timestamp is in the future.")};
    if (m.result == wire::StoreResult::refused)
      return {of_load, "ack", "refusal", say("{0} cannot store the copy from {1}.")};
    if (m.result == wire::StoreResult::superseded)
      return {of_load, "ack", "ack", say("{0} tells {1} that it keeps a newer version.")};
    return {of_load, "ack", "ack", say("{0} tells {1} that it has stored the copy.")};
  }
  Gist operator()(const wire::Versions& m) const {
    return {of_load, "request", "version?", say("{0} asks {1} for its version of {2}.", key_words(m.key))};
  }
  Gist operator()(const wire::VersionsReply&) const {
    return {of_load, "ack", "version", say("{0} tells {1} its version.")};
  }
  Gist operator()(const wire::Fetch& m) const {
    return {of_load, "request", "fetch", say("{0} asks {1} for its newer value of {2}.", key_words(m.key))};
  }
  Gist operator()(const wire::FetchReply&) const {
    return {of_load, "copy", "value", say("{0} sends its value to {1}.")};
  }
  Gist operator()(const wire::HintOffer& m) const {
    return {notable, "hint", "hint offer", say("{0} offers {2} to {1}.", counted(m.items.size(), "hint", "hints"))};
  }
  Gist operator()(const wire::HintWant& m) const {
    if (m.wanted.empty())
      return {notable, "hint", "hint reply",
              say("{0} needs none of the hints of {1}: it has these writes or newer ones.")};
    return {notable, "hint", "hint reply",
            say("{0} asks {1} for {2} that it lacks.", counted(m.wanted.size(), "write", "writes"))};
  }
  Gist operator()(const wire::SumsQuery&) const {
    return {.label = "compare", .words = say("{0} asks {1} for the checksums of its data (anti-entropy).")};
  }
  Gist operator()(const wire::SumsReply&) const {
    return {.label = "checksums", .words = say("{0} sends its checksums to {1}.")};
  }
  Gist operator()(const wire::PullReply& m) const {
    return {m.copies.empty() ? Layer::heartbeat : notable, "repair", "repair",
            say("Their checksums differed, so {0} sends {2} to {1} (anti-entropy).",
                counted(m.copies.size(), "key", "keys"))};
  }

  Gist operator()(const wire::Forward& m) const {
    if (m.request.verb == Verb::two_phase) return gist_of_phase(m.request, m.request.keyspace, link_);
    return {of_load, "request", "forward",
            say("{0} cannot serve the {2} of {3} itself, and forwards it to {1}.", verb_words(m.request.verb),
                key_words(m.request.key))};
  }
  Gist operator()(const wire::ForwardReply&) const {
    return {of_load, "ack", "response", say("{0} returns the response to {1}.")};
  }
  Gist operator()(const wire::Ping&) const {
    return {.label = "ping", .words = say("{0} checks that {1} is reachable.")};
  }
  Gist operator()(const wire::PingAck&) const {
    return {.label = "ping ack", .words = say("{0} answers the ping of {1}.")};
  }
  Gist operator()(const auto&) const {
    return {.label = "maintenance", .words = say("{0} sends a maintenance message to {1}.")};
  }

 private:
  static constexpr Layer notable = Layer::notable;
  static constexpr Layer of_load = Layer::load;

  template <class... More>
  std::string say(fmt::format_string<const std::string&, const std::string&, const More&...> sentence,
                  const More&... more) const {
    return fmt::format(sentence, from_, to_, more...);
  }

  fault::Link link_;
  std::string from_;
  std::string to_;
};

}  // namespace

Gist gist_of(const wire::CpMessage& message, fault::Link link) { return std::visit(Narration(link), message); }
Gist gist_of(const wire::ApMessage& message, fault::Link link) { return std::visit(Narration(link), message); }
Gist gist_of(const wire::NodeMessage& message, fault::Link link) { return std::visit(Narration(link), message); }

Gist gist_of_phase(const Request& request, const std::string& partition, fault::Link link) {
  const auto [name, deed] = phase_words(txn_message_in(request.value));
  return {Layer::notable, "request", name,
          fmt::format("{} asks {} on {} {}.", to_string(link.from), partition, to_string(link.to), deed)};
}

Gist gist_of_reply(const Request& request, const Response& reply, const std::string& partition, fault::Link link) {
  const auto say = [&](std::string_view label, const std::string& news) {
    return Gist{Layer::notable, "ack", label,
                fmt::format("{} tells {} that {} {}.", to_string(link.from), to_string(link.to), partition, news)};
  };
  if (reply.code == Code::not_leader) return say("redirect", "has another leader");
  const auto content = wire::decode_txn_reply(reply.value);
  if (reply.code != Code::ok || !content) return say("failed", "could not complete the step: " + printable(reply.why));
  const wire::TxnPhase phase = txn_message_in(request.value).phase;
  if (phase == wire::TxnPhase::prepare) return say("prepared", "has locked its keys. This is its vote");
  if (phase == wire::TxnPhase::finish) return say("finished", "has unlocked its keys");
  if (phase == wire::TxnPhase::forget) return say("forgotten", "has deleted the decision");
  return content->is_committed ? say("committed", "has committed the transaction")
                               : say("aborted", "has aborted the attempt");
}

std::string_view phase_in(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::command) return {};
  for (const wire::Command& command : wire::decode_commands(entry.payload).value_or(std::vector<wire::Command>())) {
    if (command.verb == Verb::two_phase) return phase_words(txn_message_in(command.value)).first;
  }
  return {};
}

std::string in_words(const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::noop) return "no-op";
  if (entry.kind == raft::EntryKind::config) return "membership change";
  const auto commands = wire::decode_commands(entry.payload);
  if (!commands || commands->empty()) return "maintenance";
  const auto step = std::ranges::find(*commands, Verb::two_phase, &wire::Command::verb);
  if (step == commands->end() && is_internal(commands->front().verb)) return "maintenance";
  return fmt::format("{}{}", command_words(step != commands->end() ? *step : commands->front()),
                     commands->size() > 1 ? fmt::format(" and {} more", commands->size() - 1) : "");
}

std::string in_words(const Message& message) {
  return message.gist.words +
         (message.count > 1 ? fmt::format(" ({} such messages travel together.)", message.count) : "") +
         (message.is_dropped ? " The message never arrives." : "");
}

}  // namespace rift::chaos::lab
