#include "chaos/record/redis_dialogue.h"

#include <algorithm>
#include <utility>

#include "access/token.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/units.h"
#include "redis/limits.h"
#include "redis/words.h"

namespace rift::chaos::record {
namespace {

using redis::Reply;

// TCP slows a pipelining client down long before this.
constexpr std::size_t pending_bytes_max = 256 * limits::mebi;

std::size_t memory_of(const redis::Words& words) { return redis::bytes_of(words) + words.size() * sizeof(Bytes); }

// Client libraries send these on their own, and they touch no data.
bool is_housekeeping(std::string_view name) {
  constexpr auto names = std::to_array<std::string_view>({"auth", "client", "command", "config", "discard", "echo",
                                                          "exec", "hello", "info", "multi", "ping", "quit", "reset",
                                                          "rift.level", "script", "select", "unwatch", "watch"});
  return std::ranges::find(names, name) != names.end();
}

bool is_error(const Reply& reply, ByteView prefix) {
  return reply.kind == Reply::Kind::error && reply.text.view().starts_with(prefix);
}

}  // namespace

Result<void> RedisDialogue::from_client(ByteView bytes, Time now) {
  commands_.add(bytes);
  while (pending_bytes_ <= pending_bytes_max) {
    auto words = TRY(commands_.next());
    if (!words) return {};
    pending_bytes_ += memory_of(*words);
    pending_.push_back({.words = std::move(*words), .at = now});
  }
  return fail(Code::overloaded, "too many Redis commands are waiting for a reply");
}

Result<void> RedisDialogue::from_server(ByteView bytes, Time now) {
  replies_.add(bytes);
  while (true) {
    const auto reply = TRY(replies_.next());
    if (!reply) return {};
    if (!pending_.empty() && completes_command(*reply)) complete(*reply, now);
  }
}

void RedisDialogue::end(Time now) {
  if (pending_.empty()) return;
  const Sent first = pending_.front();
  const std::uint64_t before = reported_;
  while (!pending_.empty()) complete(no_reply(), now);
  if (reported_ == 0 && expected_database_) state_.database = *expected_database_;
  // The library got no further than its handshake. For the program, a request has failed.
  if (reported_ == before && is_housekeeping(ascii_lower(first.words[0])) && !redis::is_word(first.words[0], "quit"))
    report(first, no_reply(), now);
}

// A published message answers no command, and SUBSCRIBE gets one confirmation for each channel.
bool RedisDialogue::completes_command(const Reply& reply) {
  const redis::Words& words = pending_.front().words;
  const ByteView topic = reply.elements.size() < 3 ? ByteView() : reply.elements[0].text.view();
  const bool is_push = reply.kind == Reply::Kind::push;
  if (!topic.ends_with("subscribe") || !redis::is_word(words[0], topic))
    return !is_push && !(state_.is_resp2_subscriber && topic.ends_with("message"));
  std::set<Bytes>& names = state_.subscriptions.at(topic.starts_with('p') ? 1 : 0);
  if (topic.ends_with("unsubscribe")) {
    names.erase(reply.elements[1].text);
  } else if (names.size() < redis::subscriptions_max) {
    names.insert(reply.elements[1].text);
  }
  state_.is_resp2_subscriber = !is_push && reply.elements[2].number > 0;
  ++confirmations_;
  return words.size() == 1 ? names.empty() : confirmations_ == words.size() - 1;
}

void RedisDialogue::complete(const Reply& reply, Time now) {
  Sent sent = std::move(pending_.front());
  pending_.pop_front();
  pending_bytes_ -= memory_of(sent.words);
  confirmations_ = 0;
  const std::string name = ascii_lower(sent.words[0]);
  const bool is_bare = sent.words.size() == 1;
  const bool is_refused = is_error(reply, "") && !is_error(reply, "UNKNOWN");
  if (state_.is_resp2_subscriber && is_refused) return;
  if (name == "evalsha" && is_error(reply, "NOSCRIPT No matching")) return;  // the library retries
  if (name == "reset" && is_bare) {
    state_ = State();
  } else if (!state_.queued) {
    if (name == "multi" && is_bare) state_.queued.emplace();
    follow_settings(name, sent.words);
    if (!is_housekeeping(name) || is_error(reply, "REFUSED")) report(sent, reply, now);
  } else if ((name == "exec" || name == "discard") && is_bare) {
    if (name == "exec") execute(*state_.queued, reply, now);
    state_.queued.reset();
  } else if (is_refused) {
    report(sent, reply, now);
  } else if (state_.queued->size() < 2 * redis::queued_commands_max) {  // else EXEC must fail
    state_.queued->push_back(std::move(sent));
  }
}

void RedisDialogue::execute(const std::vector<Sent>& queued, const Reply& reply, Time now) {
  const Reply failure = reply.kind == Reply::Kind::null ? watch_failed() : is_error(reply, "") ? reply : no_reply();
  for (std::size_t i = 0; i < queued.size(); ++i) {
    if (is_housekeeping(ascii_lower(queued[i].words[0]))) continue;
    report(queued[i], reply.elements.size() == queued.size() ? reply.elements[i] : failure, now);
  }
}

// Ignores the reply: it may never come, and a node keeps some settings despite an error.
void RedisDialogue::follow_settings(const std::string& name, const redis::Words& words) {
  if (name == "hello") follow_hello(words);
  if (name == "auth" && words.size() == 3) log_in(words[1], words[2]);
  if (name == "select" && words.size() == 2) {
    const auto number = redis::to_count(words[1]);
    if (!number || *number > topology::redis_db_max) return;
    state_.database = *number;
    expected_database_.reset();
    state_.user = "default";
  }
  if (name == "rift.level" && words.size() == 2) follow_level(ascii_lower(words[1]));
}

// A maximum staleness applies to the reads of cp keyspaces. All other commands then use MAJORITY.
void RedisDialogue::follow_level(const std::string& word) {
  const Duration bound = parse_duration(word).value_or(Duration());
  const bool is_bound = bound >= std::chrono::milliseconds(1) && bound <= limits::staleness_max;
  const auto level = is_bound ? Level::majority : word == "default" ? Level::unspecified : parse_level(word);
  if (!level || level == Level::any) return;
  state_.level = *level;
  state_.max_staleness = bound;
}

void RedisDialogue::follow_hello(const redis::Words& words) {
  if (words.size() < 2 || (words[1].view() != "2" && words[1].view() != "3")) return;
  const auto is_client_name = [](ByteView text) {
    return text.size() <= redis::name_bytes_max &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
  };
  for (std::size_t i = 2; i + 2 < words.size(); i += 2) {
    if (redis::is_word(words[i], "setname") && is_client_name(words[i + 1])) continue;
    if (!redis::is_word(words[i], "auth") || !log_in(words[i + 1], words[i + 2])) return;
    ++i;
  }
}

// The cluster of an experiment has no users, so it refuses every token.
bool RedisDialogue::log_in(ByteView user, ByteView password) {
  if (password.starts_with(access::token_prefix)) return false;
  state_.user = user;
  return true;
}

// Reports nothing without a valid keyspace: then the node refuses the command.
void RedisDialogue::report(const Sent& sent, const Reply& reply, Time now) {
  for (std::size_t number = 0; number < databases_.size(); ++number) {
    const topology::KeyspaceSpec& keyspace = databases_[number];
    if (state_.user == "default" ? number != state_.database : keyspace.name != state_.user) continue;
    for (history::Operation& op : operations_of(sent.words, reply, keyspace.merge)) {
      op.keyspace = keyspace.name;
      op.level = keyspace.mode == Mode::cp && is_regional(state_.level) ? Level::majority : state_.level;
      if (keyspace.mode == Mode::cp && op.kind == history::Kind::read && state_.max_staleness > Duration()) {
        op.level = Level::one;
        op.max_staleness = state_.max_staleness;
      }
      op.scheduled = op.invoke = sent.at;
      op.complete = now;
      sink_(std::move(op));
      ++reported_;
    }
  }
}

}  // namespace rift::chaos::record
