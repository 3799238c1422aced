#include "redis/session.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "base/text.h"
#include "redis/ap_jobs.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

constexpr std::size_t read_ahead_bytes = 64 * limits::kibi;

const Session::Own* find_own(std::string_view name) {
  const auto all = Session::own_commands();
  const auto found = std::ranges::find(all, name, &Session::Own::name);
  return found == all.end() ? nullptr : &*found;
}

bool is_allowed_to_subscribers(std::string_view name) {
  return name.ends_with("subscribe") || name == "quit" || name == "reset";
}

bool is_allowed_in_multi(std::string_view name) {
  return name == "exec" || name == "discard" || name == "multi" || name == "watch" || name == "quit" || name == "reset";
}

CpQueue& queue_of(Shared& shared, const CpQueue::Options& options) {
  return shared.queues.try_emplace(options, options, shared).first->second;
}

}  // namespace

Session::Session(SessionId id, Shared& shared)
    : id_(id), shared_(shared), outbox_(*shared.replies.budget, [&shared, id] { shared.replies.on_slow(id); }) {
  shared_.sessions[id] = this;
}

Session::~Session() {
  leave_all();
  end_wait();
  shared_.sessions.erase(id_);
}

void Session::receive(ByteView bytes) {
  if (!shared_.gate.knows(visitor_.caller)) visitor_.bytes_as_stranger += bytes.size();
  if (!is_closing_) parser_.add(bytes);
  wake();
}

void Session::end_input() {
  has_input_ended_ = true;
  end_wait();
  wake();
}

// It reads a little ahead, so that it notices when a client that waits goes away.
bool Session::wants_input() const {
  return !has_input_ended_ && !is_closing_ && (!next_ || parser_.waiting_bytes() < read_ahead_bytes);
}

// The next reply is likely to be as large as the last one.
std::size_t Session::read_weight() const { return std::max(weight_of_a_read, last_reply_bytes_ / bytes_per_weight); }

void Session::wake() {
  if (!std::exchange(is_awake_, true)) shared_.awake.push_back(id_);
}

void Session::advance() {
  is_awake_ = false;
  *is_overrun_ = is_overrun() || must_end_stranger();
  while (true) {
    pass_on_replies();
    if (is_closing_ || is_overrun()) return;
    if (!next_) {
      auto parsed = parser_.next();
      if (!parsed) answer(Reply::error(parsed.error().detail));
      if (!parsed && parsed.error().code == Code::too_large) {
        transaction_.has_failed = transaction_.has_failed || transaction_.queued;
        if (unsent_bytes() < unsent_bytes_soft && weight_ < 2 * weight_max) continue;
      }
      is_closing_ = !parsed || (!*parsed && has_input_ended_);
      if (!parsed || !*parsed) return;
      next_ = std::move(*parsed);
    }
    if (weight_ >= weight_max || has_much_to_read()) return;
    const auto admitted = admit_next();
    const auto has_begun = admitted ? begin(*next_) : Failed(admitted.error());
    if (has_begun && !*has_begun) return;
    if (!has_begun) answer(Reply::error(has_begun.error().detail));
    ++shared_.commands;
    next_.reset();
    visitor_.is_next_admitted = false;
  }
}

Result<const topology::Keyspace*> Session::keyspace(access::Role role) const {
  if (!shared_.catalog)
    return fail(Code::not_ready, "REFUSED nothing was changed: this node is not part of a cluster yet");
  for (const auto& [name, each] : shared_.catalog->keyspaces) {
    if (settings_.user.empty() ? each.redis_db != settings_.db : name != settings_.user || name.starts_with('_'))
      continue;
    TRY(check_role(role, name));
    return &each;
  }
  if (!settings_.user.empty()) return error("there is no keyspace " + in_quotes(settings_.user));
  return error(fmt::format(
      "no keyspace is mapped to database {0}; create one: rift keyspace create NAME --mode cp --redis-db {0}",
      settings_.db));
}

Result<bool> Session::begin(const Words& words) {
  if (!is_subscribed() && !transaction_.queued && HotKeys::is_plain(words)) {
    const topology::Keyspace& chosen = *TRY(keyspace(words.size() == 3 ? access::Role::write : access::Role::read));
    if (chosen.mode == Mode::ap && chosen.merge == topology::Merge::lww) return begin_plain(words, chosen);
  }
  const std::string name = ascii_lower(words[0]);
  if (is_subscribed() && settings_.protocol == Protocol::resp2 && !is_allowed_to_subscribers(name)) {
    if (name != "ping")
      return error(fmt::format(
          "Can't execute {}: only (P)SUBSCRIBE / (P)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context",
          in_quotes(name)));
    answer(Reply::bulks(Words{"pong", words.size() > 1 ? words[1] : ""}));
    return true;
  }
  const Own* own = find_command(name) == nullptr || name == "publish" ? find_own(name) : nullptr;
  if (transaction_.queued && !is_allowed_in_multi(name)) {
    const bool may_queue = own == nullptr || name == "publish" || name == "unwatch";
    const auto queued = may_queue ? enqueue(name, words) : error(in_quotes(name) + " cannot be part of a MULTI");
    transaction_.has_failed = transaction_.has_failed || !queued;
    TRY(queued);
    answer(Reply::status("QUEUED"));
    return true;
  }
  if (own == nullptr) {
    Job job;
    job.add(TRY(to_invocation(name, words)));
    return begin_job(std::move(job));
  }
  if (!replies_.empty()) return false;
  if (!fits_arity(own->arity, words.size())) return arity_error(name);
  if (const auto reply = TRY((this->*own->run)(words))) answer(*reply);
  return true;
}

Result<Invocation> Session::to_invocation(const std::string& name, const Words& words) {
  const Command* found = find_command(name);
  if (found == nullptr)
    return error(fmt::format("unknown command {}; see RiftKV's docs/guides/redis.md for the supported commands",
                             in_quotes(words[0])));
  if (!fits_arity(found->arity, words.size())) return arity_error(name);
  Invocation invocation = TRY(invocation_of(*found, words));
  if ((found->flags & Command::is_script) == 0) return invocation;
  TRY(check_may_script());
  if (!name.starts_with("evalsha")) {
    shared_.scripts.add(words[1]);
    return invocation;
  }
  const Bytes* source = shared_.scripts.find(words[1]);
  if (source == nullptr) return fail(Code::invalid, "NOSCRIPT No matching script. Please use EVAL.");
  invocation.words[1] = *source;
  return invocation;
}

Result<bool> Session::begin_job(Job job) {
  job.protocol = settings_.protocol;
  job.level = settings_.level;
  job.session = static_cast<std::uint64_t>(id_);
  job.deadline = shared_.store.now().steady + command_budget;
  job.budget = &budget();
  job.is_client_dropped = is_overrun_;
  Slot slot{.weight = (job.reads ? read_weight() : 1) + job.bytes / bytes_per_weight,
            .writes = job.writes,
            .reads = job.reads};
  // A script may take long. So other clients get their turn before this one's next command. With
  // keys, the queue sees to that.
  if (!job.scripts.empty() && job.keys.empty()) slot.weight = weight_max;
  if (!job.scripts.empty() || job.is_exec) job.services = channel_services();
  job.services.scripts = &shared_.script_runtime;
  if (job.keys.empty() && !job.scripts.empty() && !replies_.empty()) return false;
  if (job.keys.empty() && run_without_keys(job, slot)) return true;
  const topology::Keyspace& chosen = *TRY(keyspace(job.writes ? access::Role::write : access::Role::read));
  if (chosen.mode == Mode::ap) {
    if (job.is_exec) return Failed(needs_agreement("multi", chosen));
    TRY(check_for_ap(job.invocations.front(), chosen));
    if (job.keys.size() == 1) slot.key = job.keys.front();
    if (must_wait(slot)) return false;
    job.done = reserve(std::move(slot));
    run_on_ap(std::move(job), chosen, shared_.store, shared_.random);
    return true;
  }
  const CpQueue::Options queue = TRY(queue_for(job, chosen));
  if (!replies_.empty() && (job.blocks() || queue != queue_)) return false;
  queue_ = queue;
  job.services.cursors = &shared_.cursors;
  job.services.keyspace = chosen.id;
  if (!job.scripts.empty())
    job.services.is_in_partition = [catalog = shared_.catalog, &chosen, id = queue.partition](const Bytes& key) {
      return topology::place(chosen, key).id == id;
    };
  if (job.blocks()) {
    slot.weight = weight_max;
    job.services.why_not_wait = [weak = weak_from_this(),
                                 role = job.writes ? access::Role::write : access::Role::read] {
      const auto self = weak.lock();
      return self ? self->why_not_wait(role) : Reply::null_array();
    };
  }
  job.done = reserve(std::move(slot));
  queue_of(shared_, queue).add(std::move(job));
  return true;
}

Result<CpQueue::Options> Session::queue_for(const Job& job, const topology::Keyspace& chosen) const {
  const PartitionId partition = topology::place(chosen, job.keys.front()).id;
  const bool spans = std::any_of(job.keys.begin() + 1, job.keys.end(),
                                 [&](const Bytes& key) { return topology::place(chosen, key).id != partition; });
  if (spans && (!job.scripts.empty() || job.blocks() || !shared_.has_bulk)) {
    const char* rule = job.blocks()          ? "a blocking command works within one"
                       : job.scripts.empty() ? "that needs the current release on all nodes"
                       : job.is_exec         ? "a MULTI with a script works within one"
                                             : "a script works within one";
    return fail(Code::invalid, fmt::format("CROSSSLOT the keys are in different partitions of {}, but {}; give them "
                                           "the same {{tag}}, or use a keyspace with one partition",
                                           chosen.name, rule));
  }
  const bool needs_log = job.writes || job.reads_ttl || job.blocks();
  if (needs_log && !shared_.older_members.empty())
    return fail(
        Code::not_ready,
        fmt::format(
            "REFUSED nothing was changed: {} must be upgraded first, or has not "
            "connected yet; if all nodes are up to date, set --redis-db on any keyspace to skip this version check",
            names_of(shared_.older_members)));
  // A read follows this session's writes through their queue, instead of waiting for them.
  const bool follows_writes =
      !replies_.empty() && queue_ && queue_->takes_writes && job.keys.size() <= limits::txn_operations_max;
  const bool takes_writes = needs_log || follows_writes;
  // After WATCH, a stale read would let EXEC overwrite a value that the client has never seen.
  const bool may_be_stale = !spans && !takes_writes && !job.is_exec && transaction_.watched.empty();
  return CpQueue::Options{.keyspace = chosen.name,
                          .partition = spans ? chosen.partitions.front().id : partition,
                          .spans = spans,
                          .level = settings_.level_in(Mode::cp),
                          .takes_writes = takes_writes,
                          .max_staleness = may_be_stale ? settings_.max_staleness : Duration()};
}

bool Session::begin_plain(const Words& words, const topology::Keyspace& chosen) {
  const bool writes = words.size() == 3;
  Slot slot{.weight = writes ? 1 : read_weight(), .key = words[1], .writes = writes, .round = shared_.hot_keys.round()};
  if (must_wait(slot)) return false;
  shared_.hot_keys.add(
      {.keyspace = &chosen, .level = settings_.level, .protocol = settings_.protocol, .writes = writes}, words,
      reserve(std::move(slot)));
  return true;
}

bool Session::must_wait(const Slot& next) const {
  return std::any_of(replies_.begin(), replies_.end(), [&](const Slot& slot) {
    const bool would_overtake = slot.round != 0 && next.round == 0;  // HotKeys sends last
    if (slot.reply || (!slot.writes && !next.writes && !would_overtake)) return false;
    if (slot.writes && next.writes && slot.round != 0 && slot.round == next.round) return false;
    return slot.key.empty() || next.key.empty() || slot.key == next.key;
  });
}

// Returns false if a script has used a key after all. That key then chooses the partition.
bool Session::run_without_keys(Job& job, Slot slot) {
  JobRun result{.was_stopped = true};
  while (result.was_stopped) {
    Snapshot nothing;
    Draft draft(nothing);
    result = job.run(draft, shared_.random, shared_.store.now().wall);
    if (draft.entries().empty()) continue;
    job.keys = {draft.entries().begin()->first};
    return false;
  }
  slot.weight = std::max(slot.weight, weight_of_a_read);
  job.done = reserve(std::move(slot));
  const bool has_script = !job.scripts.empty();
  Task finish = [job = std::move(job), result = std::move(result)] { job.finish(result); };
  has_script ? shared_.store.call_at(shared_.store.now().steady + Duration(1), std::move(finish)) : finish();
  return true;
}

std::optional<Reply> Session::why_not_wait(access::Role role) const {
  if (has_input_ended_) return Reply::null_array();  // nobody might read an element
  const auto allowed = check_role(role, queue_->keyspace);
  return allowed ? std::nullopt : std::optional(Reply::error(allowed.error().detail));
}

void Session::end_wait() {
  if (queue_ && shared_.queues.contains(*queue_)) shared_.queues.at(*queue_).waiters().hurry(id_);
}

}  // namespace rift::redis
