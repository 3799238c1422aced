// Multi-gets and pages of scans over several partitions. The node keeps nothing between two pages.
#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "base/coding.h"
#include "base/limits.h"
#include "node/routing/joint_request.h"

namespace rift::node {
namespace {

// What holds for both reads. Leader, term and index belong to one partition, and are left out.
void weaken(Receipt& whole, const Receipt& part) {
  // With max_staleness, some parts may be linearizable and others not.
  const auto has_bound = [](const Receipt& r) { return r.staleness_bound || r.read_path == ReadPath::read_index; };
  const bool is_bounded = has_bound(whole) && has_bound(part);
  if (is_weaker(part.reached, whole.reached)) whole.reached = part.reached;
  if (whole.read_path == ReadPath::read_index) whole.read_path = part.read_path;
  whole.staleness_bound = is_bounded ? std::max(whole.staleness_bound, part.staleness_bound) : std::nullopt;
  whole.degraded = whole.degraded || part.degraded;
  whole.refounded = std::max(whole.refounded, part.refounded);
  whole.acknowledged_by.clear();
  whole.leader = {};
  whole.term = {};
  whole.index = {};
}

// Waits for all parts. The first refusal is the answer.
class Gathering : public JointRequest {
 public:
  std::vector<Request> parts() final {
    results_.resize(parts_.size());
    missing_ = parts_.size();
    return std::move(parts_);
  }
  Progress take(Response part) final {
    if (part.outcome != Outcome::done) return {.answer = std::move(part)};
    results_[part.id.value()] = std::move(part.results.ensure());
    if (receipt_) weaken(*receipt_, part.receipt);
    if (!receipt_) receipt_ = part.receipt;
    if (--missing_ > 0) return {};
    const Revision revision = results_.size() == 1 ? results_.front().revision : Revision();
    const Revision compacted = results_.size() == 1 ? results_.front().compacted : Revision();
    auto whole = join(std::move(results_));
    if (!whole) return {.answer = refuse({}, whole.error().code, whole.error().detail)};
    whole->revision = revision;
    whole->compacted = compacted;
    part.results = std::move(*whole);
    part.receipt = std::move(*receipt_);
    return {.answer = std::move(part)};
  }
  std::size_t size() const { return parts_.size(); }

 protected:
  Request& add_part(Request part, PartitionId partition) {
    part.id = RequestId(parts_.size());
    part.partition = partition;
    return parts_.emplace_back(std::move(part));
  }

 private:
  virtual Result<Results> join(std::vector<Results> parts) = 0;

  std::vector<Request> parts_;
  std::vector<Results> results_;
  std::size_t missing_ = 0;
  std::optional<Receipt> receipt_;
};

class MultiGet final : public Gathering {
 public:
  MultiGet(Request request, const topology::Keyspace& keyspace) {
    const std::vector<Step> steps = std::exchange(request.operands->then_steps, {});
    key_count_ = steps.size();
    std::map<PartitionId, std::vector<std::size_t>> groups;
    for (std::size_t i = 0; i < steps.size(); ++i) groups[topology::place(keyspace, steps[i].key).id].push_back(i);
    for (auto& [partition, positions] : groups) {
      Request& part = add_part(request, partition);
      part.key = steps[positions.front()].key;
      for (const std::size_t position : positions) part.operands->then_steps.push_back(steps[position]);
      positions_.push_back(std::move(positions));
    }
  }

 private:
  Result<Results> join(std::vector<Results> parts) override {
    Results whole;
    whole.items.resize(key_count_);
    std::size_t bytes = 0;
    for (std::size_t part = 0; part < parts.size(); ++part) {
      std::vector<Item>& items = parts[part].items;
      for (std::size_t i = 0; i < std::min(items.size(), positions_[part].size()); ++i) {
        bytes += items[i].value.size();
        whole.items[positions_[part][i]] = std::move(items[i]);
      }
    }
    if (bytes <= limits::value_bytes_max) return whole;
    return fail(Code::too_large, fmt::format("the values total {} bytes, the limit is {}; read fewer keys per request",
                                             bytes, limits::value_bytes_max));
  }

  std::size_t key_count_ = 0;
  std::vector<std::vector<std::size_t>> positions_;  // for each part, where its keys were asked for
};

// cp: merges one page of every partition by key. The cursor is the next key.
class OrderedScan final : public Gathering {
 public:
  OrderedScan(Request request, ByteView cursor, const topology::Keyspace& keyspace) {
    std::uint32_t& keys_max = request.operands.ensure().keys_max;
    keys_max_ = keys_max > 0 ? keys_max : limits::scan_page_keys_max;
    // Keys are spread by hash, so a little more than its share is enough of each partition.
    constexpr std::size_t spare_keys = 8;
    const std::size_t share = 2 * keys_max_ / keyspace.partitions.size() + spare_keys;
    keys_max = static_cast<std::uint32_t>(std::min(keys_max_, share));
    constexpr std::size_t spare_bytes = 96 * limits::kibi;
    request.operands->delta =
        static_cast<std::int64_t>(2 * limits::scan_page_bytes_max / keyspace.partitions.size() + spare_bytes);
    if (cursor > request.key.view()) request.key = Bytes(cursor);
    for (const topology::Partition& partition : keyspace.partitions) add_part(request, partition.id);
  }

 private:
  Result<Results> join(std::vector<Results> parts) override {
    Results whole;
    std::vector<Item> items;
    for (Results& part : parts) {
      if (!part.next_key.empty() && (whole.next_key.empty() || part.next_key < whole.next_key))
        whole.next_key = part.next_key;
      std::move(part.items.begin(), part.items.end(), std::back_inserter(items));
    }
    // From there on, a partition may have keys that it has not told.
    if (!whole.next_key.empty()) std::erase_if(items, [&](const Item& item) { return item.key >= whole.next_key; });
    std::sort(items.begin(), items.end(), [](const Item& a, const Item& b) { return a.key < b.key; });
    std::size_t bytes = 0;
    for (Item& item : items) {
      if (whole.items.size() == keys_max_ || bytes >= limits::scan_page_bytes_max) {
        whole.next_key = item.key;
        break;
      }
      bytes += item.key.size() + item.value.size();
      whole.items.push_back(std::move(item));
    }
    return whole;
  }

  std::size_t keys_max_ = 0;
};

// ap: reads the partitions one after the other. The cursor is the id of a partition, followed by
// that partition's own cursor.
class HashedScan final : public Gathering {
 public:
  // `following` is 0 for the last partition.
  HashedScan(Request request, ByteView cursor, PartitionId partition, PartitionId following)
      : partition_(partition), following_(following) {
    add_part(std::move(request), partition).operands.ensure().cursor = Bytes(cursor);
  }

 private:
  Result<Results> join(std::vector<Results> parts) override {
    Results page = std::move(parts.front());
    const PartitionId next = page.next_key.empty() ? following_ : partition_;
    if (next == PartitionId()) return page;
    std::string cursor;
    put_u32(cursor, next.value());
    page.next_key = cursor.append(page.next_key.view());
    return page;
  }

  const PartitionId partition_;
  const PartitionId following_;
};

// A token is a log index of one partition; another partition might never reach it.
Result<void> check_token(const Request& request, std::size_t partitions) {
  if (request.token == 0 || partitions == 1) return {};
  return fail(Code::invalid,
              fmt::format("a read token covers one partition, but this request reads {} partitions", partitions));
}

}  // namespace

Result<std::unique_ptr<JointRequest>> join_multi_get(const Request& request, const topology::Keyspace& keyspace) {
  auto read = std::make_unique<MultiGet>(request, keyspace);
  TRY(check_token(request, read->size()));
  return std::unique_ptr<JointRequest>(std::move(read));
}

Result<std::unique_ptr<JointRequest>> join_scan(const Request& request, ByteView cursor,
                                                const topology::Keyspace& keyspace) {
  const auto& partitions = keyspace.partitions;
  TRY(check_token(request, partitions.size()));
  if (keyspace.mode == Mode::cp)
    return std::unique_ptr<JointRequest>(std::make_unique<OrderedScan>(request, cursor, keyspace));
  KeyReader reader(cursor);
  const std::uint32_t id = cursor.empty() ? partitions.front().id.value() : reader.u32().value_or(0);
  const auto at = std::find_if(partitions.begin(), partitions.end(),
                               [id](const topology::Partition& partition) { return partition.id.value() == id; });
  if (at == partitions.end()) {
    return fail(Code::invalid,
                fmt::format("invalid scan cursor for '{}' (the keyspace may have been dropped and created again); pass "
                            "the next_key of the previous page, or restart the scan",
                            keyspace.name));
  }
  const PartitionId following = std::next(at) == partitions.end() ? PartitionId() : std::next(at)->id;
  return std::unique_ptr<JointRequest>(std::make_unique<HashedScan>(request, reader.rest(), at->id, following));
}

}  // namespace rift::node
