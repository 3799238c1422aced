// Sends requests to the node, and repeats them while that is safe and there is time. Redis clients
// know nothing of leaders and elections, so the port must do what the SDK does for its users. Also
// keeps the timers of the room.
#pragma once

#include <functional>
#include <map>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/task.h"
#include "kv/request.h"

namespace rift::redis {

class StoreCalls {
 public:
  using Done = std::function<void(Response)>;
  // Sees each refusal before a repetition, while no attempt is in doubt. True ends the call.
  using GivesUp = std::function<bool(const Response&)>;

  // Calls `done` once, never within this call. Its outcome is unknown if any attempt may have taken
  // effect, and not_done for every read that failed.
  void send(Request request, Time deadline, Done done, GivesUp gives_up = {});
  // Calls `each` for every answer, until it returns false or the answer is the last.
  void watch(Request request, std::function<bool(const Response&)> each);
  void call_at(Time at, Task task) { timers_.emplace(at, std::move(task)); }
  const Now& now() const { return now_; }

  // For the Gateway.
  void set_now(const Now& now) { now_ = now; }
  void on_response(Response response);
  void run_timers();
  Time next_timer() const { return timers_.empty() ? Time::max() : timers_.begin()->first; }
  std::vector<Request> take_requests() { return std::exchange(outgoing_, {}); }
  std::vector<RequestId> take_cancelled() { return std::exchange(cancelled_, {}); }

 private:
  struct Open {
    Request request;
    Time deadline;
    Done done;
    GivesUp gives_up;
    Duration pause{};
    bool is_in_doubt = false;  // an earlier attempt may have taken effect
  };
  void attempt(Open open);

  Now now_;
  std::uint64_t last_id_ = 0;
  std::unordered_map<std::uint64_t, Open> open_;
  std::map<RequestId, std::function<bool(const Response&)>> watches_;
  std::vector<RequestId> cancelled_;
  std::vector<Request> outgoing_;
  std::multimap<Time, Task> timers_;
};

// A multi_get, whose steps the caller may adjust.
Request read_request(const std::string& keyspace, const std::vector<Bytes>& keys, Level level);

}  // namespace rift::redis
