// The thread that polls a gRPC completion queue. Used by api, client and transport. Other threads
// reach this one only with Mailbox::post(): a mutex guards the mailbox, and an empty grpc::Alarm
// wakes the thread. (Passing data in a tag would look like a race to TSan, because Debian's gRPC is
// not instrumented.) Nothing that runs here may block: after about 1.5 s, the other end considers
// the node silent (see client/channel.cc and transport/patience.h).
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "base/task.h"

namespace grpc {
class Alarm;
class CompletionQueue;
}  // namespace grpc

namespace rift::rpc {

// The target of a completion queue's tag. Must live until happened() was called or the loop has
// stopped.
class Event {
 public:
  virtual void happened(bool ok) = 0;

 protected:
  ~Event() = default;
};

template <class Owner>
class Tag final : public Event {
 public:
  Tag(Owner* owner, void (Owner::*method)(bool)) : owner_(owner), method_(method) {}
  void happened(bool ok) override { (owner_->*method_)(ok); }

 private:
  Owner* owner_;
  void (Owner::*method_)(bool);
};

// Passes tasks to the polling thread. Callbacks on other threads share it and may outlive the loop;
// after close(), posted tasks are dropped.
class Mailbox final : public Event {
 public:
  explicit Mailbox(grpc::CompletionQueue* queue);
  ~Mailbox();
  void post(Task task);
  void close();
  void happened(bool ok) override;

 private:
  Mutex mutex_;  // other threads post, the polling thread takes
  std::vector<Task> tasks_ GUARDED_BY(mutex_);
  grpc::CompletionQueue* queue_ GUARDED_BY(mutex_);  // null after close()
  std::unique_ptr<grpc::Alarm> alarm_ GUARDED_BY(mutex_);
  bool is_armed_ GUARDED_BY(mutex_) = false;
};

class Loop {
 public:
  // `after_each_drain` runs on the polling thread after each group of events, to pass on as one
  // batch what they have collected. Without it, events are not grouped.
  Loop(std::unique_ptr<grpc::CompletionQueue> queue, std::function<void()> after_each_drain);
  ~Loop();  // only after stop() or drop_and_stop(), even without start()

  void start();
  // Closes the mailbox, handles the remaining events and joins the thread. Their handlers must not
  // start new operations. Before this, shut down the server or cancel all streams of the client.
  // Not callable on the polling thread.
  void stop();
  // Like stop(), for a server whose handlers start new operations, such as the wait for the next
  // call. Drops the remaining events instead. Waits for ever if start() was not called.
  void drop_and_stop();

  grpc::CompletionQueue* queue() const { return queue_.get(); }
  const std::shared_ptr<Mailbox>& mailbox() const { return mailbox_; }
  // Runs `task` after the current event, which may still use what the task destroys. Call this on
  // the polling thread only.
  void defer(Task task) { deferred_.push_back(std::move(task)); }
  // How often a drain has emptied the queue. gRPC serves its sockets only then, so no peer can make
  // progress while this stands still. Call it on the polling thread only.
  std::uint64_t polls() const { return polls_; }
  // Whether the caller runs on the polling thread.
  bool is_inside() const { return std::this_thread::get_id() == thread_id_.load(std::memory_order_relaxed); }

 private:
  void run();
  void handle(void* tag, bool ok);

  std::unique_ptr<grpc::CompletionQueue> queue_;
  std::shared_ptr<Mailbox> mailbox_;
  std::function<void()> after_each_drain_;
  bool drops_events_ = false;   // used by the polling thread only
  std::vector<Task> deferred_;  // used by the polling thread only
  std::uint64_t polls_ = 0;     // used by the polling thread only
  std::thread thread_;
  // Set by the thread itself, because it may run before `thread_` is assigned.
  std::atomic<std::thread::id> thread_id_{};
};

}  // namespace rift::rpc
