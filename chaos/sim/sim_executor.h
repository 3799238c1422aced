// One shard thread in virtual time. Tasks run in order and each takes a random service time, so
// that inboxes fill meanwhile and batches form. It is also the node's clock: a steady clock with
// drift and a wall clock with an offset. Only now() and arm() use that clock; all other times are
// those of the world. It lives as long as one incarnation of its node; tasks that are left at the
// end never run.
#pragma once

#include <deque>
#include <memory>

#include "chaos/sim/world.h"
#include "env/clock.h"
#include "env/executor.h"

namespace rift::chaos::sim {

// The time at which all simulated wall clocks begin, since 1970. Any fixed date works.
constexpr std::chrono::milliseconds wall_begin{1'700'000'000'000};

class SimExecutor final : public env::Executor, public env::Clock {
 public:
  struct Options {
    Duration service_min = std::chrono::microseconds(5);
    Duration service_max = std::chrono::microseconds(150);
    double rate = 1.0;  // speed of the steady clock
    Duration steady_offset{};
    std::chrono::milliseconds wall_offset{};
  };
  SimExecutor(World& world, const Options& options)
      : world_(world), options_(options), alive_(std::make_shared<bool>(true)) {}
  ~SimExecutor() override { *alive_ = false; }

  void post(Task task) override;
  void arm(Time at, Task task) override;
  Now now() override;

  // Makes the running task take this much longer. Without a running task, does nothing.
  void charge(Duration extra) {
    if (is_running_) extra_ += extra;
  }
  // Returns a number that identifies the running task, or 0 outside of tasks.
  std::uint64_t task_number() const { return is_running_ ? tasks_ : 0; }
  std::uint64_t tasks_begun() const { return tasks_; }

  // Like SIGSTOP: nothing runs before `until`, and new tasks wait in the queue.
  void pause(Time until) { busy_until_ = std::max(busy_until_, until); }
  // The same, for a pause whose end is not known yet.
  void suspend() { is_suspended_ = true; }
  void resume();
  void step_wall(std::chrono::milliseconds by) { set_wall_offset(options_.wall_offset + by); }
  void set_wall_offset(std::chrono::milliseconds offset) {
    options_.wall_offset = offset;
    wall_stepped_ = world_.now();
  }
  Time wall_stepped() const { return wall_stepped_; }  // when the wall clock last jumped

 private:
  Time to_world(Time local) const;
  void schedule();
  void run_one();

  World& world_;
  Options options_;
  std::shared_ptr<bool> alive_;
  std::deque<Task> queue_;
  Time busy_until_{};
  Time wall_stepped_{};
  bool scheduled_ = false;
  bool is_suspended_ = false;
  bool is_running_ = false;
  std::uint64_t tasks_ = 0;
  Duration extra_{};
  std::uint64_t timer_ = 0;  // identifies the latest arm(); earlier ones do not fire
};

}  // namespace rift::chaos::sim
