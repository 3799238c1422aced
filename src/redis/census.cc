#include "redis/census.h"

#include <algorithm>

#include <fmt/format.h>

#include "redis/shared.h"

namespace rift::redis {
namespace {

constexpr std::size_t query_bytes_min = 2 * limits::kibi;

// Visits one page of a map, and returns the cursor of the next.
std::string visit_page(const auto& by_name, const std::string& cursor, const auto& visit) {
  std::size_t bytes = 0;
  for (auto it = by_name.lower_bound(cursor); it != by_name.end(); ++it) {
    const ByteView name = it->first;
    if (bytes >= Census::page_bytes_soft) return std::string(name);
    bytes += name.size() + Census::name_overhead_bytes;
    visit(name, it->second);
  }
  return {};
}

std::size_t window_share(const Census::Query& query) {
  return std::min(query.kind == CensusMessage::Kind::numsub ? query.bytes : SIZE_MAX, Census::page_bytes_soft);
}

}  // namespace

void Census::add(Query query) {
  query.bytes = std::max(query.bytes, query_bytes_min);
  if (asked_bytes_ + query.bytes > asked_bytes_max)
    return query.done(fail(Code::overloaded, "REFUSED too many PUBSUB commands are waiting on this node"));
  asked_bytes_ += query.bytes;
  waiting_.push_back({.query = std::move(query), .deadline = shared_.store.now().steady + command_budget});
}

void Census::receive(const CensusMessage& message) {
  if (message.kind != CensusMessage::Kind::answer) return send(message.from, answer_to(message));
  silent_.erase(message.from);
  for (Count& count : running_) {
    const auto question = count.awaited.find(message.from);
    if (question == count.awaited.end() || question->second.id != message.id) continue;
    count.awaited.erase(question);
    merge(count, message.names);
    if (!message.cursor.empty()) ask(count, message.from, message.cursor);
  }
}

// Queries start in the order of their deadlines, so one that waits needs no timer.
void Census::advance() {
  while (may_start()) start();
  running_.remove_if([this](Count& count) { return step(count); });
  probe();
}

Time Census::next_wake() const {
  const Time now = shared_.store.now().steady;
  if (may_start()) return now;
  Time first = silent_.empty() ? Time::max() : next_probe_;
  for (const Count& count : running_) {
    first = std::min(first, count.own_cursor ? now : count.deadline);
    for (const auto& [node, question] : count.awaited) first = std::min(first, question.deadline);
  }
  return first;
}

// A release without bulk requests does not reserve the channel, and would show it to its clients.
bool Census::is_peer(NodeId node) const {
  return shared_.has_bulk && node != shared_.node && shared_.catalog->members.contains(node);
}

void Census::send(NodeId to, const CensusMessage& message) {
  shared_.published.push_back({.channel = Bytes(Claims::channel), .message = message.encode(), .to = to});
}

// The id is random, because an answer may arrive after this node has restarted.
CensusMessage Census::question_of(const Query& query, const std::string& cursor) {
  CensusMessage question{.kind = query.kind,
                         .from = shared_.node,
                         .id = shared_.random.next(),
                         .pattern = query.pattern,
                         .cursor = cursor};
  if (query.kind == CensusMessage::Kind::numsub)
    question.cursor =
        visit_page(query.names, cursor, [&](ByteView name, std::uint32_t) { question.names.emplace(name, 0); });
  return question;
}

CensusMessage Census::answer_to(const CensusMessage& question) const {
  CensusMessage answer{.from = shared_.node, .id = question.id, .cursor = question.cursor};
  const auto& subscribers = question.kind == CensusMessage::Kind::numpat ? shared_.by_pattern : shared_.by_channel;
  const auto note = [&](ByteView name, const std::set<Session*>& sessions) {
    if (matches(question.pattern, name)) answer.names.emplace(name, static_cast<std::uint32_t>(sessions.size()));
  };
  if (question.kind != CensusMessage::Kind::numsub) answer.cursor = visit_page(subscribers, question.cursor, note);
  for (const auto& [name, zero] : question.names) {
    if (const auto found = subscribers.find(name); found != subscribers.end()) note(name, found->second);
  }
  return answer;
}

void Census::ask(Count& count, NodeId node, const std::string& cursor) {
  const CensusMessage question = question_of(count.query, cursor);
  count.awaited[node] = {.id = question.id, .deadline = shared_.store.now().steady + answer_time_max};
  send(node, question);
}

void Census::merge(Count& count, const SubscriberCounts& found) {
  for (const auto& [name, subscribers] : found) {
    if (count.found_bytes > found_bytes_max) return;
    const auto [sum, is_new] = count.query.names.try_emplace(name);
    sum->second += subscribers;
    if (is_new) count.found_bytes += name.size() + name_overhead_bytes;
  }
}

bool Census::may_start() const {
  return !waiting_.empty() && window_taken_ + window_share(waiting_.front().query) <= window_bytes;
}

void Census::start() {
  running_.splice(running_.end(), waiting_, waiting_.begin());
  Count& count = running_.back();
  window_taken_ += window_share(count.query);
  if (!shared_.catalog || count.deadline <= shared_.store.now().steady) return;
  for (const auto& [node, member] : shared_.catalog->members) {
    if (is_peer(node) && !silent_.contains(node)) ask(count, node, "");
  }
}

// Examines one page of this node at most, so that other clients get their turn.
bool Census::step(Count& count) {
  const Time now = shared_.store.now().steady;
  if (count.own_cursor && now < count.deadline) {
    const CensusMessage own = answer_to(question_of(count.query, *count.own_cursor));
    merge(count, own.names);
    count.own_cursor = own.cursor.empty() ? std::nullopt : std::optional(own.cursor);
  }
  std::erase_if(count.awaited, [&](const auto& awaited) {
    const bool is_late = awaited.second.deadline <= now;
    if (is_late) silent_.insert(awaited.first);
    return is_late;
  });
  if (count.found_bytes > found_bytes_max) {
    count.query.done(error(fmt::format("PUBSUB can collect at most {} bytes of names", found_bytes_max)));
  } else if (!count.own_cursor && count.awaited.empty()) {
    count.query.done(std::move(count.query.names));
  } else if (count.deadline <= now) {
    count.query.done(fail(Code::overloaded, "REFUSED PUBSUB could not count all subscriptions in time"));
  } else {
    return false;
  }
  asked_bytes_ -= count.query.bytes;
  window_taken_ -= window_share(count.query);
  return true;
}

void Census::probe() {
  const Time now = shared_.store.now().steady;
  if (silent_.empty() || now < next_probe_) return;
  next_probe_ = now + probe_interval;
  std::erase_if(silent_, [this](NodeId node) { return !is_peer(node); });
  for (const NodeId node : silent_) send(node, question_of({}, ""));
}

}  // namespace rift::redis
