// The memory for the unsent replies of a node, which its gRPC, Redis and HTTP ports share.
//
// A port asks for room before it builds a large reply, and holds that memory until the reply is
// sent. Each connection or call is a Reader. While replies fill over half of the budget, sweep()
// has the ports drop the readers that have waited longest. Callable from any thread.
#pragma once

#include <atomic>
#include <functional>
#include <list>

#include "base/mutex.h"
#include "kv/answer_room.h"

namespace rift {

class ReplyBudget {
 public:
  // Time is counted in sweeps, so a pause of the process does not count against its clients.
  static constexpr Duration sweep_interval = std::chrono::milliseconds(100);
  static constexpr std::int64_t patience_sweeps = 10;
  // A client cannot ask again for the data that a write has returned.
  static constexpr std::int64_t write_patience_sweeps = 100;
  static constexpr std::size_t tiny_bytes = limits::kibi;        // such a reply always has room
  static constexpr std::size_t small_bytes = 64 * limits::kibi;  // it may use the last eighth

  // One thread owns it, and reports what its client has yet to read. The budget must outlive it.
  class Reader {
   public:
    // Each sweep that chooses this reader calls `notify`, which may only post to the owner.
    Reader(ReplyBudget& budget, std::function<void()> notify);
    ~Reader();
    Reader(const Reader&) = delete;
    Reader& operator=(const Reader&) = delete;

    void set_unsent(std::size_t bytes);
    void note_write_result() { has_write_result_.store(true, std::memory_order_relaxed); }
    // A whole reply or message has been sent.
    void note_progress();
    // True if a sweep has chosen it since its last progress. The owner must drop its replies then.
    bool is_too_slow() const { return is_chosen_.load(std::memory_order_relaxed) && waited_sweeps_ > 0; }

   private:
    friend class ReplyBudget;
    ReplyBudget& budget_;
    const std::function<void()> notify_;
    std::list<Reader*>::iterator position_;
    std::atomic<std::size_t> unsent_{0};
    std::atomic<std::int64_t> waited_sweeps_{0};
    std::atomic<bool> has_write_result_{false};
    std::atomic<bool> is_chosen_{false};
  };

  // Holds memory for a buffer that grows and shrinks, rounded down to whole steps.
  class Share {
   public:
    static constexpr std::size_t step_bytes = 8 * limits::kibi;
    void resize(ReplyBudget& budget, std::size_t bytes);

   private:
    AnswerReservation held_;
    std::size_t steps_ = 0;
  };

  explicit ReplyBudget(std::size_t bytes_max = answer_bytes_max) : memory_(bytes_max) {}

  // The size of the largest reply that fits now.
  std::size_t room() const;
  // Holds memory even without room. Returns null below tiny_bytes.
  AnswerReservation hold(std::size_t bytes) { return memory_.hold(bytes); }
  // As AnswerRoom::admit(), but within room(). A denied answer loses its events.
  AdmittedAnswer admit(Response response);
  std::size_t taken() const { return memory_.taken(); }
  // While this is true, a port takes no requests from a client that has replies to read.
  bool is_tight() const { return taken() > memory_.bytes_max() / 4 * 3; }
  bool is_exceeded() const { return taken() > memory_.bytes_max(); }
  bool is_far_exceeded() const { return taken() > memory_.bytes_max() / 4 * 5; }

  // Call it every sweep_interval.
  void sweep();

  // Counts a refused request or a dropped reader.
  void count_refusal() { ++refusals_; }
  std::uint64_t refusals() const { return refusals_; }

 private:
  AnswerRoom memory_;
  std::atomic<std::uint64_t> refusals_{0};
  Mutex mutex_;  // the ports add and remove readers while another thread sweeps
  std::list<Reader*> readers_ GUARDED_BY(mutex_);
};

constexpr const char* why_no_reply_room = "this node's response buffer, which all clients share, is full";

}  // namespace rift
