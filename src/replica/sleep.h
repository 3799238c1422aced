// An idle Raft group exchanges the same bytes again and again. Its replica can describe them and
// sleep: the shard loop then repeats them without running it (node/loop/sleepers.h). Peers cannot
// tell the difference, because the loop wakes the replica before anything else reaches it.
#pragma once

#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/time.h"

namespace rift {

struct Sleep {
  struct Exchange {  // on the control lane
    NodeId peer;
    Bytes sends;
    std::string expects;
    Time heard;  // when the peer's last message arrived; the loop advances it
  };
  std::vector<Exchange> exchanges{};
  // A leader sends at next_beat, which the loop advances to multiples of `interval`. A follower
  // (Time::max()) sends in reply to each expected message.
  Time next_beat = Time::max();
  Duration interval{};
  Duration patience{};       // the replica wakes when a peer has been silent for this long
  Time until = Time::max();  // and at this time; it replaces those of Turn::wake_at()

  bool leads() const { return next_beat != Time::max(); }
};

}  // namespace rift
