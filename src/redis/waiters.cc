#include "redis/waiters.h"

#include <algorithm>

namespace rift::redis {
namespace {

constexpr Duration pause_after_failed_watch = std::chrono::milliseconds(100);
constexpr Duration unused_watch_max = std::chrono::seconds(1);

std::span<const Bytes> awaited_keys(const Job& job) {
  const Invocation& invocation = job.invocations.front();
  return std::span(invocation.keys).first(invocation.command->keys == Command::Keys::two ? 1 : invocation.keys.size());
}

Type awaited_type(const Job& job) {
  const std::string_view name = job.invocations.front().command->name;
  return name == "xread" ? Type::stream : name.starts_with("bz") ? Type::zset : Type::list;
}

}  // namespace

void Waiters::add(Job job, Effects effects, Revision revision) {
  if (const auto reply = job.services.why_not_wait()) return job.finish(*reply);
  if (job.keys.size() > limits::watches_per_connection_max)
    return job.finish(reply_of(
        error("a command can wait for at most " + std::to_string(limits::watches_per_connection_max) + " keys")));
  if (!effects.words_while_waiting.empty()) job.invocations.front().words = std::move(effects.words_while_waiting);
  const Time end = *effects.wait == Duration::zero() ? Time::max() : job.deadline - command_budget + *effects.wait;
  ASSERT(!by_session_.contains(job.session));
  const std::uint64_t number = by_session_[job.session] = ++last_number_;
  for (const Bytes& name : awaited_keys(job)) {
    Key& key = keys_[name];
    key.checked = key.waiters.empty() ? revision : std::min(key.checked, revision);
    key.waiters.insert(number);
    key.used_at = store_.now().steady;
    stirred_.insert(name);
  }
  by_end_.emplace(end, number);
  all_.emplace(number, Waiter{std::move(job), end});
}

Job Waiters::take(std::uint64_t number) {
  ASSERT(all_.contains(number));
  Waiter waiter = std::move(all_.extract(number).mapped());
  by_end_.erase({waiter.end, number});
  by_session_.erase(waiter.job.session);
  for (const Bytes& key : awaited_keys(waiter.job)) keys_.at(key).waiters.erase(number);
  return std::move(waiter.job);
}

bool Waiters::serve(std::uint64_t number, const Bytes& key, const Serving& serving) {
  Job& job = all_.at(number).job;
  if (serving.served.contains(number) || serving.served.size() >= serving.most) return true;
  if (serving.draft.at(key).type != awaited_type(job)) return true;
  // Another node may have fed a key of higher priority. Once that is read, serve_found() sees it.
  for (const Bytes& other : awaited_keys(job)) serving.draft.at(other);
  JobRun result = serving.run(job, key);
  if (result.was_stopped) return false;
  if (!result.must_wait) serving.served[number] = std::move(result);
  return true;
}

bool Waiters::serve_fed(const Bytes& key, const Serving& serving) {
  if (!wait_for(key)) return true;
  for (const std::uint64_t number : keys_.at(key).waiters) {
    if (!serving.draft.at(key).exists()) break;
    if (!serve(number, key, serving)) return false;
  }
  return true;
}

bool Waiters::serve_found(std::span<const Bytes> keys, const Serving& serving) {
  const auto exists = [&](const Bytes& key) { return serving.draft.at(key).exists(); };
  std::set<std::uint64_t> numbers;
  for (const Bytes& key : keys) {
    if (exists(key)) numbers.insert(keys_.at(key).waiters.begin(), keys_.at(key).waiters.end());
  }
  for (const std::uint64_t number : numbers) {
    if (std::ranges::none_of(keys, exists)) break;
    for (const Bytes& key : awaited_keys(all_.at(number).job)) {
      if (!serve(number, key, serving)) return false;
    }
  }
  return true;
}

void Waiters::finish(Served served) {
  for (auto& one : served) take(one.first).finish(std::move(one.second));
}

void Waiters::note_checked(const Bytes& key, Revision revision) {
  if (wait_for(key)) keys_.at(key).checked = revision;
}

void Waiters::hurry(std::uint64_t session) {
  const auto found = by_session_.find(session);
  if (found == by_session_.end()) return;
  by_end_.erase({std::exchange(all_.at(found->second).end, Time()), found->second});
  by_end_.emplace(Time(), found->second);
}

std::vector<Job> Waiters::advance() {
  while (next_wake() <= store_.now().steady) take(by_end_.begin()->second).finish(Reply::null_array());
  std::vector<Job> probes;
  for (const Bytes& name : std::exchange(stirred_, {})) {
    Key& key = keys_.at(name);
    if (key.has_probe) continue;
    if (key.waiters.empty()) {
      if (!key.is_watched) keys_.erase(name);
    } else if (std::exchange(key.has_gap, false) || key.changed > key.checked) {
      probes.push_back(probe_of(name));
    } else if (!key.is_watched) {
      watch(name);
    }
  }
  return probes;
}

// If this node cannot read the key, its waiters had better try another node.
Job Waiters::probe_of(const Bytes& key) {
  keys_.at(key).has_probe = true;
  const auto done = [this, key](const EncodedReply& reply) {
    Key& probed = keys_.at(key);
    probed.has_probe = false;
    probed.has_gap = probed.has_gap || !reply.view().empty();
    stirred_.insert(key);
    if (reply.view().empty() || reply.view().starts_with("-UNKNOWN")) return;
    while (!probed.waiters.empty()) take(*probed.waiters.begin()).done(reply);
  };
  return {.deadline = store_.now().steady + command_budget, .done = done, .keys = {key}, .reads = true};
}

void Waiters::watch(const Bytes& key) {
  keys_.at(key).is_watched = true;
  Request request = watch_;
  request.verb = Verb::watch;
  request.key = key;
  request.operands = Operands{.single_key = true, .revision = next(keys_.at(key).checked)};
  store_.watch(std::move(request), [this, key](const Response& response) { return on_watch(key, response); });
}

bool Waiters::on_watch(const Bytes& key, const Response& response) {
  if (response.outcome != Outcome::done || !response.results) {
    store_.call_at(store_.now().steady + pause_after_failed_watch, [this, key] {
      keys_.at(key).is_watched = false;
      keys_.at(key).has_gap = true;
      stirred_.insert(key);
    });
    return false;
  }
  Key& watched = keys_.at(key);
  const std::vector<Event>& events = response.results->events;
  if (!events.empty()) watched.changed = events.back().revision;
  // A node without a replica gets one answer for each request. It goes on from this revision.
  if (!response.more && watched.changed <= watched.checked)
    watched.checked = std::max(watched.checked, response.results->revision);
  if (!watched.waiters.empty()) watched.used_at = store_.now().steady;
  stirred_.insert(key);
  return watched.is_watched = response.more && store_.now().steady - watched.used_at < unused_watch_max;
}

void Waiters::check_invariants() const {
  ASSERT(by_end_.size() == all_.size());
  ASSERT(by_session_.size() == all_.size());
  for (const auto& [number, waiter] : all_) {
    ASSERT(waiter.job.blocks());
    ASSERT(by_end_.contains(std::pair(waiter.end, number)));
    ASSERT(by_session_.at(waiter.job.session) == number);
    for (const Bytes& key : awaited_keys(waiter.job)) ASSERT(keys_.at(key).waiters.contains(number));
  }
  for (const auto& [name, key] : keys_) {
    for (const std::uint64_t number : key.waiters) ASSERT(all_.contains(number));
    // Else a write through another node would never wake these waiters.
    ASSERT(key.waiters.empty() || key.is_watched || key.has_probe || stirred_.contains(name));
  }
  for (const Bytes& name : stirred_) ASSERT(keys_.contains(name));
}

}  // namespace rift::redis
