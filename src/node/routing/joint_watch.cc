// A watch over all partitions of a keyspace. Each answer holds events of one partition, and the
// position of the whole watch. The first refusal ends it: the client goes on from that position,
// at this node or another.
#include <algorithm>

#include <fmt/core.h>

#include "kv/position.h"
#include "node/routing/joint_request.h"

namespace rift::node {
namespace {

class JointWatch final : public JointRequest {
 public:
  // `known` names all of `partitions`, or is empty: then the watch begins now.
  JointWatch(Request request, std::vector<PartitionId> partitions, WatchPosition known)
      : request_(std::move(request)), partitions_(std::move(partitions)), position_(std::move(known)) {}

  std::vector<Request> parts() override {
    std::vector<Request> all;
    for (std::size_t i = 0; i < partitions_.size(); ++i) all.push_back(part(i));
    return all;
  }

  Progress take(Response answer) override {
    const std::size_t index = answer.id.value();
    const bool goes_on = answer.outcome == Outcome::done;
    Results& results = answer.results.ensure();
    results.partition = partitions_[index];
    if (goes_on) position_[results.partition] = results.revision;
    Progress progress;
    if (goes_on && !answer.more) progress.again = part(index);  // a forwarded watch answers once
    // A watch from now begins when every partition has said where it is. No event is told before:
    // a client could not go on from a position that lacks a partition.
    const bool has_begun = position_.size() == partitions_.size();
    if (has_begun) results.next_key = position_text(position_);
    answer.more = goes_on;
    if (has_begun || !goes_on) progress.answer = std::move(answer);
    return progress;
  }

 private:
  Request part(std::size_t index) const {
    Request one = request_;
    one.id = RequestId(index);
    one.partition = partitions_[index];
    const auto known = position_.find(one.partition);
    one.operands.ensure().revision = known == position_.end() ? Revision() : next(known->second);
    return one;
  }

  const Request request_;
  const std::vector<PartitionId> partitions_;
  WatchPosition position_;
};

}  // namespace

Result<std::unique_ptr<JointRequest>> join_watch(const Request& request, ByteView cursor,
                                                 const topology::Keyspace& keyspace) {
  WatchPosition given = TRY(parse_watch_position(cursor));
  const Operands asked = request.operands ? *request.operands : Operands();
  const bool begins_now = given.empty() && asked.revision == Revision();
  // A partition that the position does not name is told from its beginning, so nothing is skipped.
  const Revision unnamed(std::max<std::uint64_t>(asked.revision.value(), 1) - 1);
  std::vector<PartitionId> partitions;
  WatchPosition known;
  for (const topology::Partition& partition : keyspace.partitions) {
    const auto named = given.extract(partition.id);
    if (asked.single_key && topology::place(keyspace, request.key).id != partition.id) continue;
    partitions.push_back(partition.id);
    if (!begins_now) known[partition.id] = named ? named.mapped() : unnamed;
  }
  if (!given.empty()) {
    return fail(Code::invalid, fmt::format("the resume position refers to partition {}, which '{}' does not have: it "
                                           "belongs to another keyspace, or this one was dropped and created again",
                                           given.begin()->first.value(), keyspace.name));
  }
  return std::unique_ptr<JointRequest>(std::make_unique<JointWatch>(request, std::move(partitions), std::move(known)));
}

}  // namespace rift::node
