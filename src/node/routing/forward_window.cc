#include "node/routing/forward_window.h"

#include <algorithm>
#include "base/assert.h"

namespace rift::node {

bool ForwardWindow::is_new(NodeId peer, RequestId id) {
  const auto prefix = static_cast<std::uint32_t>(id.value() >> 32);
  Seen& seen = peers_[peer];
  const bool is_late = prefix + 1 == seen.prefix;  // an id from before the upper half has grown
  if (prefix != seen.prefix && !is_late) {
    if (std::find(seen.old_prefixes.begin(), seen.old_prefixes.end(), prefix) != seen.old_prefixes.end()) return false;
    seen.old_prefixes.push_back(seen.prefix);
    if (seen.old_prefixes.size() > processes_max) seen.old_prefixes.pop_front();
    const bool is_same_process = prefix == seen.prefix + 1;
    if (!is_same_process) seen = Seen{.old_prefixes = std::move(seen.old_prefixes), .floor = {}, .ids = {}};
    seen.prefix = prefix;
  }
  if (id <= seen.floor || !seen.ids.insert(id).second) return false;
  if (seen.ids.size() > forward_window_max) {
    seen.floor = *seen.ids.begin();
    seen.ids.erase(seen.ids.begin());
  }
  return true;
}

void ForwardWindow::check_invariants() const {
  for (const auto& [peer, seen] : peers_) {
    ASSERT(seen.ids.size() <= forward_window_max);
    ASSERT(seen.ids.empty() || seen.floor < *seen.ids.begin());
    ASSERT(seen.old_prefixes.size() <= processes_max);
  }
}

}  // namespace rift::node
