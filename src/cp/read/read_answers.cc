// The part of Reads that answers the clients: with what the applied state holds, or a refusal.
#include <fmt/format.h>

#include "base/limits.h"
#include "cp/read/reads.h"
#include "cp/read/scan.h"
#include "kv/weight.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

Item item_of(const Bytes& key, const std::optional<wire::CpValue>& value) {
  Item item{.key = key, .found = value && !value->deleted, .value = {}, .version = {}};
  if (value) item.version = version_of(*value);
  if (item.found) item.value = value->value;
  return item;
}

Result<Item> bulk_item(const Step& step, const Core& core, Turn& turn) {
  if (!step.rows.empty()) {
    const auto page =
        TRY(turn.get(env::Table::state_cp, wire::cp_page_key(core.space.partition, core.space.generation, step.rows)));
    return Item{.found = page.has_value(), .value = page.value_or(Bytes())};
  }
  const auto value = TRY(read_value(core.space, step.key, turn));
  Item item = item_of(step.key, value);
  if (item.found) item.rows = value->rows;
  if (item.found && value->expiry != Duration::zero())
    item.ttl = std::max(value->expiry - core.log_clock.estimate(core.raft, turn.now().steady), Duration(1));
  return item;
}

Result<void> answer_bulk(const Operands& operands, const Core& core, Results& results, Turn& turn) {
  constexpr std::size_t bulk_item_bytes = 64;
  results.compacted = core.applier.applied().compacted;
  std::size_t bytes = 0;
  for (const Step& step : operands.then_steps) {
    Item item = TRY(bulk_item(step, core, turn));
    bytes += item.key.size() + item.value.size() + item.rows.size() + bulk_item_bytes;
    if (bytes > limits::bulk_bytes_max && !results.items.empty()) break;
    results.items.push_back(std::move(item));
  }
  return {};
}

}  // namespace

Result<void> Reads::answer(const PendingRead& read, ReadPath path, Turn& turn) {
  const bool local = path == ReadPath::local;
  ++(local ? core_.counters.reads_local : core_.counters.reads_linearizable);
  Response response;
  response.id = read.id;
  response.receipt = core_.receipt(read.level);
  response.receipt.index = core_.applier.index();
  response.receipt.term = core_.applier.applied().term;
  response.receipt.read_path = path;
  response.receipt.reached = local ? Level::one : read.level == Level::all ? Level::all : Level::majority;
  if (local) {
    response.receipt.acknowledged_by = {core_.options.self};
    response.receipt.staleness_bound = read.staleness_bound || read.passes_intent
                                           ? read.staleness_bound
                                           : freshness_.bound(core_.applier.index(), turn.now().steady);
  }
  if (read.level == Level::all && !local) response.receipt.acknowledged_by = core_.raft.config()->all_voters();
  if (read.verb == Verb::get) {
    TRY(answer_get(read.key, response, turn));
  } else {
    response.results.emplace().revision = core_.applier.applied().revision;
    const Operands none;
    const Operands& operands = read.operands ? *read.operands : none;
    if (read.verb == Verb::scan) {
      TRY(scan_page(core_, read.key.view(), operands, *response.results, turn));
    } else if (operands.is_bulk) {
      TRY(answer_bulk(operands, core_, *response.results, turn));
    } else {
      TRY(answer_multi_get(operands, response, turn));
    }
  }
  served_bytes_ += weight(response);
  turn.reply(std::move(response));
  return {};
}

Result<void> Reads::answer_get(ByteView key, Response& response, Turn& turn) {
  const auto value = TRY(read_value(core_.space, key, turn));
  if (!value) {
    // A delete may have removed the key, and its tombstone may have been compacted. Then the
    // compaction floor is all that can be reported.
    const Revision floor = core_.applier.applied().compacted;
    if (floor != Revision()) response.results.emplace().compacted = floor;
    return {};
  }
  response.found = !value->deleted;
  response.version = version_of(*value);
  if (response.found) response.value = value->value;
  return {};
}

// All values are of one state, because nothing is applied while this runs.
Result<void> Reads::answer_multi_get(const Operands& operands, Response& response, Turn& turn) {
  // One key of any size fits.
  constexpr std::size_t bytes_max = limits::value_bytes_max + limits::key_bytes_max;
  std::size_t bytes = 0;
  for (const Step& step : operands.then_steps) {  // one for each key
    Item item = item_of(step.key, TRY(read_value(core_.space, step.key, turn)));
    bytes += item.key.size() + item.value.size();
    if (bytes > bytes_max) {
      const RequestId id = response.id;
      response = core_.refusal(id, Code::too_large, fmt::format("the values exceed {} bytes in total", bytes_max),
                               "read fewer keys per request");
      return {};
    }
    if (!item.found) response.results->compacted = core_.applier.applied().compacted;
    response.results->items.push_back(std::move(item));
  }
  return {};
}

void Reads::refuse_expired(Turn& turn) {
  for (const ReadBatch& batch : queue_.take_expired(turn.now().steady)) {
    if (!batch.reads.empty() && batch.reads.front().blocker) {  // then all of the batch have one
      for (const PendingRead& read : batch.reads) refuse_for_lock(read, turn);
      continue;
    }
    const bool lacks_leader = !batch.index && core_.raft.leader() == NodeId(0);
    refuse(batch.reads, lacks_leader ? Code::no_leader : Code::timeout, why_expired(batch), turn);
  }
}

// Names what the reads were still waiting for.
std::string Reads::why_expired(const ReadBatch& batch) const {
  if (!batch.index) return "timed out waiting for a quorum to confirm the read";
  if (batch.needs_all && batch.read_round > echoed_by_all())
    return "timed out waiting for all voters to confirm the read";
  const std::string self = to_string(core_.options.self);
  if (*batch.index <= core_.applier.index()) return self + " was too busy with other reads to respond in time";
  return fmt::format("{} has applied the Raft log of {} only up to index {}, but {} a later index", self,
                     core_.options.name, core_.applier.index().value(),
                     batch.is_local ? "the read token requires" : "the read needs");
}

void Reads::refuse_unreachable(Turn& turn) {
  if (!queue_.waits_for_all()) return;
  if (const auto missing = core_.unreachable_voter())
    refuse(queue_.take_all_level(), Code::level_unreachable, to_string(*missing) + " is unreachable", turn);
}

void Reads::refuse_all(const std::string& why, Turn& turn) {
  refuse(queue_.take_all(), Code::not_ready, why, turn);
  has_more_ = false;
}

// A read never has an effect, so the outcome is always "not done".
void Reads::refuse(const std::vector<PendingRead>& reads, Code code, const std::string& why, Turn& turn) {
  core_.counters.refused += reads.size();
  for (const PendingRead& read : reads) {
    std::string hint;
    if (read.level == Level::one && code == Code::no_leader) {
      hint = "this node cannot prove that its replica is fresh enough; allow more staleness, or use another node";
    } else if (read.level == Level::one) {
      hint = "use another node, or read with MAJORITY";
    } else if (code == Code::no_leader) {
      hint = "use ONE to read this node's replica, which may be stale";
    }
    Response response = core_.refusal(read.id, code, why, std::move(hint));
    response.outcome = Outcome::not_done;
    response.receipt.asked = read.level;
    turn.reply(std::move(response));
  }
}

}  // namespace rift::cp
