#include "reactor/reactor.h"

#include <pthread.h>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <atomic>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/steady.h"

namespace rift::reactor {
namespace {

class SystemClock final : public env::Clock {
 public:
  Now now() override {
    const auto wall = std::chrono::system_clock::now().time_since_epoch();
    return Now{.steady = steady_now(), .wall = WallTime(std::chrono::duration_cast<std::chrono::milliseconds>(wall))};
  }
};

}  // namespace

// Tasks wait in a vector, not in the io_context: a post costs one lock and a push, and only the
// first post since the last drain wakes the io_context.
class Reactor::Impl final : public env::Executor {
 public:
  explicit Impl(std::string name) : name_(std::move(name)), work_(context_.get_executor()) {}

  ~Impl() override {
    stop();
    join();
  }

  Result<void> start() {
    try {
      thread_ = std::thread([this] { run(); });
    } catch (const std::system_error& e) {
      return fail(Code::io, "cannot start worker thread " + name_ + ": " + e.what());
    }
    return {};
  }

  void stop() {
    {
      const Lock lock(mutex_);
      if (closed_) return;
      closed_ = true;
    }
    asio::post(context_, [this] { finish(); });
  }

  void join() {
    if (thread_.joinable()) thread_.join();
  }

  void post(Task task) override {
    bool wake = false;
    {
      const Lock lock(mutex_);
      if (closed_) return;
      wake = queue_.empty() && !draining_;
      queue_.push_back(std::move(task));
    }
    if (wake) asio::post(context_, [this] { drain(); });
  }

  void arm(Time at, Task task) override {
    ASSERT(on_shard_thread());
    timer_task_ = std::move(task);
    timer_at_ = at;
  }

  env::Clock& clock() { return clock_; }
  bool on_shard_thread() const { return std::this_thread::get_id() == thread_id_.load(std::memory_order_relaxed); }

 private:
  // An Asio timer would bring in epoll and a timerfd: three more system calls for each wake-up.
  void run() {
    thread_id_.store(std::this_thread::get_id(), std::memory_order_relaxed);
    pthread_setname_np(pthread_self(), name_.substr(0, 15).c_str());
    while (!context_.stopped()) {
      const Time now = steady_now();
      if (timer_at_ > now) {
        // Pass a duration: Asio's clock, unlike steady_now(), stops while the machine is suspended.
        context_.run_one_for(std::min<Duration>(timer_at_ - now, std::chrono::seconds(1)));
        continue;
      }
      timer_at_ = Time::max();
      std::exchange(timer_task_, {})();
      context_.poll_one();  // even if the timer is always due
    }
  }

  // Runs the queued tasks. If more have arrived meanwhile, the next drain goes through the
  // io_context, so that a due timer gets its turn.
  void drain() {
    {
      const Lock lock(mutex_);
      draining_ = true;
      running_.swap(queue_);
    }
    for (Task& task : running_) task();
    running_.clear();
    bool more = false;
    {
      const Lock lock(mutex_);
      more = !queue_.empty();
      draining_ = more;
    }
    if (more) asio::post(context_, [this] { drain(); });
  }

  // Runs what was posted before stop(), then ends the thread. post() drops new tasks by now.
  void finish() {
    {
      const Lock lock(mutex_);
      running_.swap(queue_);
    }
    for (Task& task : running_) task();
    running_.clear();
    work_.reset();
    context_.stop();
  }

  const std::string name_;
  SystemClock clock_;
  asio::io_context context_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  std::thread thread_;
  std::atomic<std::thread::id> thread_id_{};

  Mutex mutex_;  // posts come from other threads, such as those of gRPC and the disk
  std::vector<Task> queue_ GUARDED_BY(mutex_);
  bool draining_ GUARDED_BY(mutex_) = false;  // drain() runs, or is posted again
  bool closed_ GUARDED_BY(mutex_) = false;

  // Used by the shard's thread only.
  std::vector<Task> running_;
  Time timer_at_ = Time::max();
  Task timer_task_;
};

Reactor::Reactor(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Reactor::~Reactor() = default;

Result<std::unique_ptr<Reactor>> Reactor::create(const std::string& name) {
  try {
    return std::unique_ptr<Reactor>(new Reactor(std::make_unique<Impl>(name)));
  } catch (const std::system_error& e) {  // from Asio
    return fail(Code::io, "cannot create the event loop of worker thread " + name + ": " + e.what());
  }
}

Result<void> Reactor::start() { return impl_->start(); }
void Reactor::stop() { impl_->stop(); }
void Reactor::join() { impl_->join(); }
env::Executor& Reactor::executor() { return *impl_; }
env::Clock& Reactor::clock() { return impl_->clock(); }
bool Reactor::on_shard_thread() const { return impl_->on_shard_thread(); }

}  // namespace rift::reactor
