#include "client/lock.h"

#include <algorithm>
#include <future>
#include <memory>
#include <optional>
#include <thread>

#include "base/mutex.h"
#include "base/steady.h"
#include "client/runner.h"
#include "client/time_limit.h"

namespace rift {

namespace {

// The holder may be another process, so nothing reports its release.
constexpr Duration retry_interval = std::chrono::milliseconds(100);

caller::Operation operation_of(Verb verb, const std::string& keyspace, const std::string& key,
                               const LockOptions& options) {
  caller::Operation operation{.keyspace = keyspace, .verb = verb, .key = Bytes(key), .value = Bytes(options.holder)};
  if (verb == Verb::lock) operation.operands.emplace().ttl = options.lease;
  return operation;
}

// How long a lock counts as held after the request that took or renewed it was sent.
Duration held_for(const LockOptions& options) {
  return options.lease - std::clamp(options.notice, Duration::zero(), options.lease / 2);
}

}  // namespace

class HeldLock::Impl {
 public:
  Impl(Client& client, std::string keyspace, std::string key, LockOptions options, const Answer& taken, Time asked)
      : state_(std::make_shared<State>(client, std::move(keyspace), std::move(key), std::move(options), taken, asked)),
        thread_([state = state_] { state->keep_alive(); }),
        thread_id_(thread_.get_id()) {}
  ~Impl() {
    if (is_in_callback()) {
      if (state_->end()) state_->unlock_later();
    } else {
      release();
    }
    // Still joinable if on_lost or a callback destroys the lock. The thread keeps the state alive.
    if (thread_.joinable()) thread_.detach();
  }

  bool is_in_callback() const { return state_->client.runner().is_in_callback(); }
  Revision fence() const { return state_->fence; }
  bool is_lost() const { return state_->is_lost(); }
  Duration left() const { return state_->left(); }

  // Returns nothing if the lock is known not to be held, or if another call has released it.
  std::optional<Answer> release() {
    const bool is_first = state_->end();
    // on_lost must not wait: its thread cannot join itself, and another call may be joining it.
    if (std::this_thread::get_id() == thread_id_) return is_first ? state_->release() : std::nullopt;
    Lock lock(releasing_);
    if (thread_.joinable()) thread_.join();
    return is_first ? state_->release() : std::nullopt;
  }

 private:
  struct State {
    State(Client& owner, std::string in_keyspace, std::string lock_key, LockOptions lock_options, const Answer& taken,
          Time asked)
        : fence(taken.version.create_revision),
          client(owner),
          keyspace(std::move(in_keyspace)),
          key(std::move(lock_key)),
          options(std::move(lock_options)),
          held_until(asked + held_for(options)) {}

    // Once lost, the lock stays lost, even if a late answer says otherwise.
    bool is_lost() {
      Lock lock(mutex);
      has_lost = has_lost || steady_now() >= held_until;
      return has_lost;
    }
    // Returns true for the first call.
    bool end() {
      Lock lock(mutex);
      changed.notify_all();
      return !std::exchange(is_released, true);
    }
    // Returns nothing if the lock is known not to be held.
    std::optional<Answer> release() {
      {
        Lock lock(mutex);
        if (is_proven_free) return std::nullopt;
        if (unlock_answer) return unlock_answer;
      }
      return unlock();
    }
    void unlock_later() {
      client.submit(operation_of(Verb::unlock, keyspace, key, options), [](const Answer&) {});
    }
    Answer unlock() { return client.execute(operation_of(Verb::unlock, keyspace, key, options)); }

    // For the lock's own thread. Once the lock is released, the client may be gone.
    std::optional<Answer> execute_unless_released(caller::Operation operation) {
      const auto answer = std::make_shared<std::promise<Answer>>();
      std::future<Answer> future = answer->get_future();
      {
        Lock lock(mutex);
        if (is_released) return std::nullopt;
        client.submit(std::move(operation), [answer](Answer ended) { answer->set_value(std::move(ended)); });
      }
      return future.get();
    }

    // The lease counts from the moment at which the answered request was sent, not from its answer.
    void keep_alive() {
      while (!sleep_unless_released()) {
        if (is_lost()) return lose(not_renewed());
        const Time asked = steady_now();
        caller::Operation operation = operation_of(Verb::lock, keyspace, key, options);
        // Renew only. If this request arrives after the unlock, it must not take the lock again.
        operation.condition.kind = Condition::Kind::created;
        operation.condition.version = fence.value();
        operation.deadline = std::max<Duration>(left(), retry_interval);
        auto asking = execute_unless_released(std::move(operation));
        if (!asking) return;
        Answer& answer = *asking;
        const bool is_mine = answer.is_done() && answer.version.create_revision == fence;
        if (is_mine) extend(asked + held_for(options));
        // If the refusal may be temporary, try again for as long as the lease is certain.
        const bool is_taken = answer.is_done() || answer.code == Code::condition_failed;
        if (!is_lost() && (is_mine || !is_taken)) continue;
        // `done` is no reason for a loss: the renewal came too late, or it has taken the lock anew.
        return lose(answer.is_done() ? not_renewed() : std::move(answer));
      }
    }
    static Response not_renewed() { return refuse({}, Code::timeout, "the lock's lease could not be renewed in time"); }
    // Sleeps for a third of the lease, or half of the rest if that is less. Returns true when the
    // lock was released.
    bool sleep_unless_released() {
      const Time until = steady_now() + std::min<Duration>(options.lease / 3, left() / 2);
      Lock lock(mutex);
      while (!is_released) {
        const Duration rest = until - steady_now();
        if (rest <= Duration::zero()) return false;
        // The wait stands still while the machine is suspended. steady_now() does not.
        changed.wait_for(mutex, std::min<Duration>(rest, std::chrono::seconds(1)));
      }
      return true;
    }
    Duration left() {
      Lock lock(mutex);
      return held_until - steady_now();
    }
    void extend(Time until) {
      Lock lock(mutex);
      if (!has_lost && steady_now() < held_until) held_until = until;
    }
    void lose(Response why) {
      {
        Lock lock(mutex);
        has_lost = true;
        is_proven_free = why.code == Code::condition_failed;
        if (is_released) return;  // what on_lost uses may be gone
      }
      if (options.on_lost) options.on_lost(std::move(why));
      unlock_lost_lock();
    }
    // Unlocks a lost lock. A renewal whose answer was lost may have succeeded, and would block
    // others for a whole lease. Holder names are unique, so this takes the lock from nobody else.
    // If the user has released the lock, release() sends the unlock, and the client may already be
    // destroyed.
    void unlock_lost_lock() {
      {
        Lock lock(mutex);
        if (is_proven_free) return;
      }
      auto answer = execute_unless_released(operation_of(Verb::unlock, keyspace, key, options));
      Lock lock(mutex);
      unlock_answer = std::move(answer);
    }

    const Revision fence;
    Client& client;
    const std::string keyspace;
    const std::string key;
    const LockOptions options;
    Mutex mutex;  // shared with the user's thread
    CondVar changed;
    Time held_until GUARDED_BY(mutex);
    bool is_released GUARDED_BY(mutex) = false;
    bool has_lost GUARDED_BY(mutex) = false;
    // A node has answered condition_failed. No other answer proves that the lock is not held.
    bool is_proven_free GUARDED_BY(mutex) = false;
    // The answer to the unlock of a lost lock.
    std::optional<Answer> unlock_answer GUARDED_BY(mutex);
  };

  std::shared_ptr<State> state_;
  Mutex releasing_;  // several threads may release the lock, but only one can join its thread
  std::thread thread_ GUARDED_BY(releasing_);
  const std::thread::id thread_id_;
};

HeldLock::Taken HeldLock::take(Client& client, std::string keyspace, std::string key, LockOptions options) {
  const Time give_up = steady_now() + client::bounded(options.wait);
  while (true) {
    const Time asked = steady_now();
    Answer answer = client.execute(operation_of(Verb::lock, keyspace, key, options));
    const bool is_late = answer.is_done() && steady_now() >= asked + held_for(options);
    if (answer.is_done() && !is_late) {
      auto impl =
          std::make_unique<Impl>(client, std::move(keyspace), std::move(key), std::move(options), answer, asked);
      return {.answer = std::move(answer), .lock = std::unique_ptr<HeldLock>(new HeldLock(std::move(impl)))};
    }
    // If the lock was taken all the same, it would keep others out for a whole lease: unlock it.
    // Before that, forbid the copies that may still be on their way.
    if (is_late || answer.outcome == Outcome::unknown) {
      if (answer.op) (void)client.resolve(keyspace, key, *answer.op);
      const Answer freed = client.execute(operation_of(Verb::unlock, keyspace, key, options));
      if (is_late) {
        static_cast<Response&>(answer) =
            refuse({}, Code::timeout, "the lock's lease expired before the response arrived");
        answer.outcome = freed.is_done() || freed.code == Code::condition_failed ? Outcome::not_done : Outcome::unknown;
      }
    }
    // A late copy of an unlock that ended unknown could free the lock that the next attempt takes.
    const bool is_temporary = (is_late && answer.outcome == Outcome::not_done) || answer.code == Code::condition_failed;
    if (!is_temporary || steady_now() >= give_up) return {.answer = std::move(answer), .lock = {}};
    std::this_thread::sleep_for(retry_interval);
    // Right before the next attempt: whoever gives up must not get the lock.
    if (options.is_given_up && options.is_given_up()) return {.answer = std::move(answer), .lock = {}};
  }
}

HeldLock::HeldLock(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HeldLock::~HeldLock() = default;
Revision HeldLock::fence() const { return impl_->fence(); }
bool HeldLock::is_lost() const { return impl_->is_lost(); }
Duration HeldLock::left() const { return impl_->left(); }

Answer HeldLock::release() {
  if (impl_->is_in_callback()) return client::answer_of(client::Runner::refuse_to_wait());
  auto answer = impl_->release();
  if (answer) return std::move(*answer);
  Answer lost;
  static_cast<Response&>(lost) = refuse({}, Code::condition_failed, "the lock was no longer held");
  return lost;
}

}  // namespace rift
