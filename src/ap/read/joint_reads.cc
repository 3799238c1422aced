#include "ap/read/joint_reads.h"

#include <algorithm>

#include <fmt/format.h>

#include "ap/core.h"
#include "base/assert.h"
#include "base/node_list.h"
#include "kv/weight.h"

namespace rift::ap {

void JointReads::begin(std::uint64_t joint, const Request& request) {
  Joint& made = joints_[joint];
  made.request = request.id;
  made.left = request.operands->then_steps.size();  // one step for each key
  made.items.resize(made.left);
  for (std::size_t i = 0; i < made.left; ++i) made.items[i].key = request.operands->then_steps[i].key;
  made.tells_ttl = made.left > 0 && request.operands->then_steps.front().tells_ttl;
}

// Reduces `whole` to what `part` promises too: the weaker level, and only nodes that both name.
void JointReads::weaken(std::optional<Receipt>& whole, const Receipt& part) {
  if (!whole) {
    whole = part;
    return;
  }
  if (is_weaker(part.reached, whole->reached)) whole->reached = part.reached;
  std::erase_if(whole->acknowledged_by, [&](NodeId node) { return !holds(part.acknowledged_by, node); });
  std::erase_if(whole->stand_ins, [&](NodeId node) { return !holds(part.stand_ins, node); });
  whole->degraded = whole->degraded || part.degraded;
  whole->read_path = std::max(whole->read_path, part.read_path);
}

void JointReads::gather(std::uint64_t joint, std::size_t position, Response response, bool wait_for_disk, Turn& turn) {
  const auto found = joints_.find(joint);
  if (found == joints_.end()) return;  // cancelled
  Joint& all = found->second;
  all.wait_for_disk = all.wait_for_disk || wait_for_disk;
  if (response.outcome == Outcome::done) {
    Item& item = all.items[position];
    item.found = response.found;
    item.version = response.version;
    if (all.tells_ttl) item.ttl = response.ttl;
    const std::size_t bytes = response.value.size() + weight(response.collection);
    all.bytes += item.key.size() + bytes;
    if (all.bytes <= bytes_max) {
      item.value = std::move(response.value);
      item.collection = std::move(response.collection);
      all.memory.push_back(room_.hold(bytes));
    }
    weaken(all.receipt, response.receipt);
  } else if (!all.failed) {
    response.why = fmt::format("key {} of {}: {}", position + 1, all.items.size(), response.why);
    all.failed = std::move(response);
  }
  if (--all.left > 0) return;
  Joint ended = std::move(all);
  joints_.erase(found);
  const bool waits = ended.wait_for_disk;
  waits ? turn.reply_when_durable(whole_of(std::move(ended))) : turn.reply_when_stored(whole_of(std::move(ended)));
}

Response JointReads::whole_of(Joint joint) {
  if (joint.failed) {
    joint.failed->id = joint.request;
    return std::move(*joint.failed);
  }
  if (joint.bytes > bytes_max) {
    return refuse(joint.request, Code::too_large, fmt::format("the values exceed {} bytes in total", bytes_max),
                  "read fewer keys per request");
  }
  Response response;
  response.id = joint.request;
  response.receipt = std::move(*joint.receipt);
  response.results.emplace().items = std::move(joint.items);
  return response;
}

void JointReads::cancel(std::span<const RequestId> cancelled) {
  std::erase_if(joints_, [&](const auto& entry) { return is_among(cancelled, entry.second.request); });
}

void JointReads::check_invariants() const {
  for (const auto& [call_id, joint] : joints_) {
    ASSERT(joint.left > 0);
    ASSERT(joint.left <= joint.items.size());
    ASSERT(joint.left == joint.items.size() || joint.failed || joint.receipt);
  }
}

}  // namespace rift::ap
