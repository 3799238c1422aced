#include "chaos/storm/faults/tools/cuts.h"

namespace rift::chaos::storm {

void Cuts::cut_outgoing(NodeId id) {
  for (const NodeId other : cluster_.ids()) {
    if (other != id) cluster_.network().cut(id, other);
  }
}

void Cuts::isolate(NodeId id) {
  for (const NodeId other : cluster_.ids()) {
    if (other == id) continue;
    cluster_.network().cut(id, other);
    cluster_.network().cut(other, id);
  }
}

void Cuts::heal_later(Duration least, Duration most) {
  storm_.after(storm_.random().between(least, most), [this, cut = ++cut_number_] {
    if (!storm_.is_over() && cut == cut_number_) cluster_.heal();
  });
}

}  // namespace rift::chaos::storm
