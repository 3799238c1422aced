// Stop: remembers the signal that asked a run to stop. Any thread, after StopSignal::block().
#pragma once

#include <atomic>

#include "cli/local/supervise.h"

namespace rift::cli {

class Stop {
 public:
  bool is_asked() {
    if (const int number = number_ == 0 ? StopSignal::arrived() : 0; number != 0) number_ = number;
    return number_ != 0;
  }
  int number() const { return number_; }  // 0: none yet

 private:
  std::atomic<int> number_ = 0;
};

}  // namespace rift::cli
