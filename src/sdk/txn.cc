// Txn and Lock.
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <random>
#include <thread>

#include <fmt/core.h>

#include "base/limits.h"
#include "client/lock.h"
#include "kv/steps.h"
#include "sdk/access.h"

namespace riftkv {

using detail::Access;
using rift::Verb;
using Kind = rift::Condition::Kind;

struct detail::Held {
  std::shared_ptr<Core> core;
  std::string keyspace;
  std::string key;
  std::unique_ptr<rift::HeldLock> lock;
  std::atomic<bool> is_released{false};

  // Releasing waits for the client's thread, so a callback leaves it to another one.
  ~Held() {
    if (!core->runner().is_in_callback()) return;
    std::thread([client = std::move(core), held = std::move(lock)]() mutable { held.reset(); }).detach();
  }
};

struct Txn::Draft {
  std::shared_ptr<detail::Core> core;
  std::string keyspace;
  rift::Operands operands{};
  std::optional<Error> mistake{};

  void compare(std::string_view key, rift::Condition condition) {
    operands.compares.push_back({.key = rift::Bytes(key), .condition = std::move(condition)});
  }
};

namespace {

// The keys as the steps have left them. The answer to a put does not repeat its value, and that to
// a delete says whether the key had one before.
std::vector<Item> items_of(const std::vector<rift::Step>& steps, std::vector<rift::Item> found) {
  std::vector<Item> items;
  for (std::size_t i = 0; i < std::min(steps.size(), found.size()); ++i) {
    if (steps[i].verb == Verb::put) found[i].value = steps[i].value;
    if (steps[i].verb == Verb::del) found[i].found = false;
    items.push_back(Access::item(found[i]));
  }
  return items;
}

Answer<Committed> to_committed(const std::vector<rift::Step>& steps, const rift::Answer& from) {
  // Without a get of its own, only the gets of the compared keys can have read too much. They run
  // when a condition has failed.
  const bool reads =
      std::any_of(steps.begin(), steps.end(), [](const rift::Step& step) { return step.verb == Verb::get; });
  const bool read_too_much = from.code == rift::Code::too_large && from.receipt.index != rift::LogIndex() && !reads;
  if (!from.is_done() && !read_too_much) return Access::failed<Committed>(from);
  const rift::Results results = from.results ? *from.results : rift::Results();
  if (results.succeeded) return Access::done(Access::committed(items_of(steps, results.items), results.parts), from);
  Error error{.code = Code::condition_failed, .why = "the condition did not hold"};
  for (const rift::Item& item : results.items) error.current.push_back(Access::item(item));
  return Access::failed<Committed>(std::move(error), from);
}

// Asks for the compared keys in case a condition fails, if the transaction has room for that.
void read_on_failure(rift::Request& request) {
  rift::Operands& operands = *request.operands;
  for (const rift::Compare& compare : operands.compares) operands.else_steps.push_back({.key = compare.key});
  if (!rift::validate(request)) operands.else_steps.clear();
}

}  // namespace

Txn::Txn(std::shared_ptr<detail::Core> core, std::string keyspace)
    : draft_(std::make_unique<Draft>(Draft{.core = std::move(core), .keyspace = std::move(keyspace)})) {}
Txn::Txn(const Txn& other) : draft_(std::make_unique<Draft>(*other.draft_)) {}
Txn::~Txn() = default;

Txn& Txn::operator=(const Txn& other) {
  *draft_ = *other.draft_;
  return *this;
}

Txn& Txn::if_unchanged(const Item& seen) {
  draft_->compare(seen.key(), detail::unchanged(seen));
  return *this;
}
Txn& Txn::if_version(std::string_view key, const Version& version) {
  draft_->compare(key, {.kind = Kind::version, .version = version.revision(), .value = {}});
  return *this;
}
Txn& Txn::if_equals(std::string_view key, std::string_view value) {
  draft_->compare(key, {.kind = Kind::value, .version = 0, .value = rift::Bytes(value)});
  return *this;
}
Txn& Txn::if_absent(std::string_view key) {
  draft_->compare(key, {.kind = Kind::absent, .version = 0, .value = {}});
  return *this;
}
Txn& Txn::if_exists(std::string_view key) {
  draft_->compare(key, {.kind = Kind::exists, .version = 0, .value = {}});
  return *this;
}
Txn& Txn::if_held(const Lock& lock) {
  const detail::Held& held = Access::held(lock);
  if (held.keyspace != draft_->keyspace)
    draft_->mistake = Error{.why = "the lock belongs to another keyspace: " + held.keyspace};
  draft_->compare(held.key, {.kind = Kind::created, .version = lock.fence(), .value = {}});
  return *this;
}
Txn& Txn::if_less_than(std::string_view key, std::int64_t number) {
  draft_->compare(key, rift::number_condition(Kind::less_than, number));
  return *this;
}
Txn& Txn::if_at_most(std::string_view key, std::int64_t number) {
  draft_->compare(key, rift::number_condition(Kind::at_most, number));
  return *this;
}
Txn& Txn::if_greater_than(std::string_view key, std::int64_t number) {
  draft_->compare(key, rift::number_condition(Kind::greater_than, number));
  return *this;
}
Txn& Txn::if_at_least(std::string_view key, std::int64_t number) {
  draft_->compare(key, rift::number_condition(Kind::at_least, number));
  return *this;
}

Txn& Txn::get(std::string_view key) {
  draft_->operands.then_steps.push_back({.verb = Verb::get, .key = rift::Bytes(key)});
  return *this;
}
Txn& Txn::put(std::string_view key, std::string_view value, Duration ttl) {
  draft_->operands.then_steps.push_back(
      {.verb = Verb::put, .key = rift::Bytes(key), .value = rift::Bytes(value), .ttl = ttl});
  return *this;
}
Txn& Txn::add(std::string_view key, std::int64_t amount, Duration ttl) {
  draft_->operands.then_steps.push_back(
      {.verb = Verb::increment, .key = rift::Bytes(key), .delta = amount, .ttl = ttl});
  return *this;
}
Txn& Txn::del(std::string_view key) {
  draft_->operands.then_steps.push_back({.verb = Verb::del, .key = rift::Bytes(key)});
  return *this;
}

Call<Committed> Txn::async_commit(const WriteOptions& options) const {
  const Draft& built = *draft_;
  if (built.mistake) return Access::refused<Committed>(built.core, *built.mistake);
  if (built.operands.compares.empty() && built.operands.then_steps.empty())
    return Access::refused<Committed>(
        built.core, {.why = "the transaction is empty", .hint = "add a condition or a step before commit()"});
  if (options.ttl != Duration::zero())
    return Access::refused<Committed>(built.core, {.why = "commit() does not accept a TTL",
                                                   .hint = "set the TTL on the transaction's put() or add()"});
  rift::Request request;
  request.verb = Verb::txn;
  request.key = rift::first_key(built.operands);
  request.operands = built.operands;
  read_on_failure(request);
  auto operation = write_of(*built.core, built.keyspace, options);
  operation.verb = request.verb;
  operation.key = request.key;
  operation.operands = std::move(request.operands);
  const auto convert = [steps = built.operands.then_steps](const rift::Answer& from) {
    return to_committed(steps, from);
  };
  return detail::call_of<Committed>(built.core, std::move(operation), convert);
}

// Locks have a thread each for their lease, and wait on threads of their own too.
Call<Lock> Keyspace::async_lock(std::string_view key, const LockOptions& options) const {
  if (options.holder.is_too_long())
    return Access::refused<Lock>(core_, {.code = Code::too_large, .why = "the lock holder's name is too long"});
  rift::LockOptions wanted{.holder = std::string(options.holder.view()), .lease = options.lease, .wait = options.wait};
  if (wanted.holder.empty()) {
    std::random_device random;
    wanted.holder = fmt::format("process-{}-{:08x}{:08x}", ::getpid(), random(), random());
  }
  const auto take = [core = core_, keyspace = name_, name = std::string(key), wanted] {
    auto [from, lock] = rift::HeldLock::take(*core->client, keyspace, name, wanted);
    if (lock != nullptr) {
      const auto held = std::make_shared<detail::Held>();
      held->core = core;
      held->keyspace = keyspace;
      held->key = name;
      held->lock = std::move(lock);
      return Access::done(Access::lock(held), from);
    }
    Error error = detail::error_of(from);
    if (from.code == rift::Code::condition_failed)
      error.current = {Access::item({.key = name, .found = from.found, .value = from.value, .version = from.version})};
    return Access::failed<Lock>(std::move(error), from);
  };
  return Access::call<Lock>(core_, [take](Call<Lock>::Callback done) {
    // The thread lets go of the client before the answer, so that the program's thread ends it.
    std::thread([work = std::optional(take), done = std::move(done)]() mutable {
      Answer<Lock> answer = (*work)();
      work.reset();
      done(std::move(answer));
    }).detach();
  });
}

Answer<Lock> Keyspace::lock(std::string_view key, const LockOptions& options) const {
  return async_lock(key, options).wait();
}

std::uint64_t Lock::fence() const { return held_->lock->fence().value(); }
bool Lock::is_lost() const { return held_->is_released || held_->lock->is_lost(); }

Call<Released> Lock::async_release() const {
  return Access::call<Released>(held_->core, [held = held_](Call<Released>::Callback done) {
    held->is_released = true;
    std::thread([mine = held, done = std::move(done)]() mutable {
      const rift::Answer from = mine->lock->release();
      mine.reset();
      done(from.is_done() ? Access::done(Released(), from) : Access::failed<Released>(from));
    }).detach();
  });
}

}  // namespace riftkv
