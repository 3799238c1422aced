// Session: PUBLISH and SUBSCRIBE. Channels belong to the cluster, not to a keyspace. Nothing is
// stored, and a message reaches each subscriber at most once.
#include <fmt/format.h>

#include "base/text.h"
#include "redis/limits.h"
#include "redis/session.h"

namespace rift::redis {
namespace {

// The roles of this name decide about channels, whether or not such a keyspace exists.
constexpr std::string_view channels_name = "pubsub";

void leave(Shared::Subscribers& subscribers, const Bytes& name, Session* session) {
  const auto found = subscribers.find(name);
  if (found != subscribers.end() && found->second.erase(session) > 0 && found->second.empty()) subscribers.erase(found);
}

bool is_for_patterns(const Words& words) { return ascii_lower(words[0]).starts_with('p'); }

Result<void> check_channel(ByteView name) {
  if (name == Claims::channel) return error("this channel is reserved");
  if (name.size() > limits::key_bytes_max)
    return error(fmt::format("a channel name can have at most {} bytes", limits::key_bytes_max));
  return {};
}

Reply confirmation(const Words& words, Reply name, std::size_t subscriptions) {
  return Reply::of(Reply::Kind::push,
                   {Reply::bulk(ascii_lower(words[0])), std::move(name), Reply::integer(subscriptions)});
}

std::size_t count_in(const Shared::Subscribers& subscribers, const Bytes& name) {
  return subscribers.contains(name) ? subscribers.at(name).size() : 0;
}

// As in Redis Cluster, this counts the subscribers of this node only.
Result<std::size_t> count_receivers(Shared& shared, const access::Caller& caller, const Publication& publication) {
  if (const auto allowed = shared.gate.admit(caller, access::Role::write, channels_name); !allowed)
    return fail(Code::denied, "NOPERM " + allowed.error().detail);
  TRY(check_channel(publication.channel));
  if (publication.message.size() > limits::value_bytes_max)
    return error(fmt::format("a message can have at most {} bytes", limits::value_bytes_max));
  std::size_t receivers = count_in(shared.by_channel, publication.channel);
  for (const auto& [pattern, sessions] : shared.by_pattern)
    receivers += matches(pattern, publication.channel) ? sessions.size() : 0;
  return receivers;
}

Result<Census::Query> to_census_query(const Words& words) {
  Census::Query query;
  for (const Bytes& word : words) query.bytes += word.size() + Census::name_overhead_bytes;
  if (is_word(words[1], "numsub")) {
    for (const Bytes& name : std::span(words).subspan(2)) {
      if (check_channel(name)) query.names.emplace(name.view(), 0);
    }
  } else if (is_word(words[1], "numpat") && words.size() == 2) {
    query.kind = CensusMessage::Kind::numpat;
  } else if (is_word(words[1], "channels") && words.size() <= 3) {
    query.kind = CensusMessage::Kind::channels;
    if (words.size() == 3) query.pattern = words[2].view();
    TRY(check_pattern(query.pattern));
  } else {
    return error("PUBSUB supports CHANNELS [pattern], NUMSUB [channel ...] and NUMPAT");
  }
  return query;
}

Reply census_reply(CensusMessage::Kind kind, std::span<const Bytes> asked, const SubscriberCounts& found) {
  if (kind == CensusMessage::Kind::numpat) return Reply::integer(found.size());
  std::vector<Reply> parts;
  if (kind == CensusMessage::Kind::channels) {
    for (const auto& [name, subscribers] : found) parts.push_back(Reply::bulk(name));
    return Reply::array(std::move(parts));
  }
  for (const Bytes& name : asked) {
    const auto sum = found.find(name.view());
    parts.insert(parts.end(), {Reply::bulk(name), Reply::integer(sum == found.end() ? 0 : sum->second)});
  }
  return Reply::array(std::move(parts));
}

}  // namespace

void Session::deliver(Shared& shared, const Publication& publication) {
  const auto push_to = [&](const std::set<Session*>& sessions, const Words& parts) {
    std::map<Protocol, EncodedReply> messages;
    for (Session* session : sessions) {
      const auto [message, is_new] = messages.try_emplace(session->settings_.protocol);
      if (is_new)
        message->second = {encode(Reply::bulks(parts, Reply::Kind::push), message->first), *shared.replies.budget};
      session->push(message->second);
    }
  };
  if (const auto found = shared.by_channel.find(publication.channel); found != shared.by_channel.end())
    push_to(found->second, {"message", publication.channel, publication.message});
  for (const auto& [pattern, sessions] : shared.by_pattern) {
    if (matches(pattern, publication.channel))
      push_to(sessions, {"pmessage", pattern, publication.channel, publication.message});
  }
}

// A message cannot be refused, and publishers may outrun the sweeps. Beyond the budget, a
// subscriber that is behind must go at once, and as a last resort any that needs much memory.
void Session::push(const EncodedReply& message) {
  const std::size_t counted = unsent_bytes() + (budget().is_far_exceeded() ? message.size() : 0);
  if (counted > (budget().is_exceeded() ? ReplyBudget::small_bytes : subscriber_unsent_bytes_max)) drop();
  *is_overrun_ = is_overrun() || !check_role(access::Role::read, channels_name);
  if (!is_overrun() && !is_closing_) {
    outbox_.count(message);
    outbox_.add(message);
  }
  wake();
}

void Session::leave_all() {
  for (const Bytes& name : std::exchange(channels_, {})) leave(shared_.by_channel, name, this);
  for (const Bytes& name : std::exchange(patterns_, {})) leave(shared_.by_pattern, name, this);
}

Session::Answer Session::subscribe(const Words& words) {
  TRY(check_role(access::Role::read, channels_name));
  const bool has_patterns = is_for_patterns(words);
  const auto names = std::span(words).subspan(1);
  if (channels_.size() + patterns_.size() + names.size() > subscriptions_max)
    return error(fmt::format("a connection can have at most {} subscriptions", subscriptions_max));
  for (const Bytes& name : names) TRY(has_patterns ? check_pattern(name) : check_channel(name));
  for (const Bytes& name : names) {
    (has_patterns ? patterns_ : channels_).insert(name);
    (has_patterns ? shared_.by_pattern : shared_.by_channel)[name].insert(this);
    answer(confirmation(words, Reply::bulk(name), channels_.size() + patterns_.size()));
  }
  return std::nullopt;
}

Session::Answer Session::unsubscribe(const Words& words) {
  const bool has_patterns = is_for_patterns(words);
  std::set<Bytes>& held = has_patterns ? patterns_ : channels_;
  const Words names = words.size() > 1 ? Words(words.begin() + 1, words.end()) : Words(held.begin(), held.end());
  if (names.empty()) return confirmation(words, Reply::null(), channels_.size() + patterns_.size());
  for (const Bytes& name : names) {
    held.erase(name);
    leave(has_patterns ? shared_.by_pattern : shared_.by_channel, name, this);
    answer(confirmation(words, Reply::bulk(name), channels_.size() + patterns_.size()));
  }
  return std::nullopt;
}

Services Session::channel_services() const {
  return {
      .count_receivers = [&shared = shared_, caller = visitor_.caller](
                             const Publication& publication) { return count_receivers(shared, caller, publication); },
      .publish = [&shared = shared_](
                     const Publication& publication) { deliver(shared, shared.published.emplace_back(publication)); }};
}

Session::Answer Session::publish(const Words& words) {
  const Publication publication{.channel = words[1], .message = words[2]};
  const std::size_t receivers = TRY(count_receivers(shared_, visitor_.caller, publication));
  deliver(shared_, shared_.published.emplace_back(publication));
  return Reply::integer(receivers);
}

Session::Answer Session::pubsub(const Words& words) {
  TRY(check_role(access::Role::read, channels_name));
  Census::Query query = TRY(to_census_query(words));
  query.done = [done = reserve_alone(), kind = query.kind, words](const Result<SubscriberCounts>& found) {
    done(found ? census_reply(kind, std::span(words).subspan(2), *found) : Reply::error(found.error().detail));
  };
  shared_.census.add(std::move(query));
  return std::nullopt;
}

}  // namespace rift::redis
