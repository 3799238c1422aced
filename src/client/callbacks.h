// The callbacks of the operations that have not ended. Each is called once, with the answer, or is
// destroyed without a call after the client has closed. Polling thread only; Runner decides when
// callbacks may run.
#pragma once

#include <cstdint>
#include <deque>
#include <unordered_map>
#include <vector>

#include "client/client.h"

namespace rift::client {

class Callbacks {
 public:
  RequestId add(Client::Callback done);
  // The operation has ended. A later run_due() calls its callback, never this function: a callback
  // that submits again on every answer would never return.
  void end(caller::Completion completion) { ended_.push_back(std::move(completion)); }
  // Calls some of the callbacks that are due. Returns false if there were none, or if the rest
  // must wait for the next pass.
  bool run_due();
  void begin_pass() { run_in_pass_ = 0; }
  bool has_due() const { return !ended_.empty(); }
  // Calls all callbacks that are due, and those of the operations that they submit meanwhile, up to
  // a limit.
  void run_last();
  // Destroys the callbacks that are left.
  void close();
  bool is_closed() const { return is_closed_; }

 private:
  void run_next();

  std::unordered_map<std::uint64_t, Client::Callback> callbacks_;
  std::deque<caller::Completion> ended_;  // their callbacks are still to be called
  std::uint64_t next_ = 1;
  std::size_t run_in_pass_ = 0;
  bool is_closed_ = false;
};

}  // namespace rift::client
