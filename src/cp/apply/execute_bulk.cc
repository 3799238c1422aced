// A bulk txn (kv/bulk.h), and the put that restores a part of a key's rows.
#include "cp/apply/execute.h"
#include "rows/stored_pages.h"

namespace rift::cp {
namespace {

struct BulkChange {
  const Step* step = nullptr;
  std::optional<wire::CpValue> old{};
  std::optional<rows::Tree> tree{};
};

// Compaction erases tombstones, so a key without a record may have changed up to that revision.
bool has_changed_since(const std::optional<wire::CpValue>& value, Revision revision, const State& state) {
  return (value ? value->modify_revision : state.applied().compacted) > revision;
}

// Moves the rows out of the old record, so that State::store() does not discard them.
Result<rows::Head> take_rows(const Bytes& key, std::vector<BulkChange>& changes) {
  const auto found = std::ranges::lower_bound(changes, key, {}, [](const BulkChange& it) { return it.step->key; });
  if (found == changes.end() || found->step->key != key || !is_live(found->old) || found->old->rows.empty())
    return fail(Code::invalid, "the key has no rows");
  return rows::decode_head(std::exchange(found->old->rows, {}));
}

Result<void> splice_in_memory(std::vector<BulkChange>& changes, rows::StoredPages& pages, std::uint64_t last_tree) {
  for (BulkChange& change : changes) {
    const Step& step = *change.step;
    if (step.rows.empty() && step.rows_of.empty()) continue;
    const auto splices = rows::decode_splices(step.rows);
    if (!splices) return fail(Code::invalid, splices.error().detail);
    change.tree =
        pages.open(step.rows_of.empty() ? rows::Head{.tree = ++last_tree} : TRY(take_rows(step.rows_of, changes)));
    for (const rows::Splice& splice : *splices) TRY(change.tree->apply(splice));
  }
  return {};
}

void store_change(BulkChange& change, State& state, Turn& turn) {
  const Step& step = *change.step;
  wire::CpValue now = successor(change.old, state.applied().revision);
  now.deleted = step.verb == Verb::del;
  now.value = step.value;
  now.expiry = step.keeps_ttl && is_live(change.old) ? change.old->expiry : state.expiry_after(step.ttl);
  if (change.tree) now.rows = state.store_rows(*change.tree, turn);
  state.store(step.key, change.old, now, now.deleted ? Event::Kind::del : Event::Kind::put, turn);
}

// The events of one revision must fit one answer of a watch, so a large txn takes several.
void store_changes(std::vector<BulkChange>& changes, State& state, Turn& turn) {
  std::size_t events = limits::watch_events_max;
  std::size_t bytes = 0;
  for (BulkChange& change : changes) {
    const std::size_t more = change.step->key.size() + change.step->value.size() + history_event_overhead_bytes;
    if (events == limits::watch_events_max || bytes + more > limits::value_bytes_max) {
      state.spend();
      events = bytes = 0;
    }
    ++events;
    bytes += more;
    store_change(change, state, turn);
  }
}

Result<Applied> run_bulk(const Operands& operands, bool is_trial, State& state, Turn& turn) {
  Applied result;
  result.results.emplace();
  std::vector<BulkChange> changes;
  for (const Step& step : operands.then_steps) {
    auto old = TRY(read_row(state.space(), step.key, turn));
    if (step.is_checked && has_changed_since(old, operands.revision, state)) return result;
    if (step.verb == Verb::get) continue;
    if (is_locked(old)) return condition_failed(TRY(state.read(step.key, turn)), why_locked);
    // Thousands of old values may not fit into memory.
    if (old && changes.size() >= limits::txn_operations_max) {
      forget_value(*old);
      old->rows = Bytes(old->rows.view());
    }
    changes.push_back({.step = &step, .old = std::move(old)});
  }
  rows::StoredPages pages(
      [&](const std::string& name) { return turn.get(env::Table::state_cp, state.page_key(name)); },
      limits::bulk_page_bytes_max,
      [&](const std::string& name) { return turn.reread(env::Table::state_cp, state.page_key(name)); });
  if (const auto spliced = splice_in_memory(changes, pages, state.applied().trees); !spliced) {
    const Code code = spliced.error().code;
    if (code != Code::invalid && code != Code::too_large) return Failed(spliced.error());
    return refused(code, Outcome::not_done,
                   code == Code::invalid ? "the rows are malformed, or do not continue those of the key"
                                         : "the write changes too many places of large collections; split it");
  }
  if (!is_trial) store_changes(changes, state, turn);
  result.results->succeeded = true;
  result.results->revision = result.version.modify_revision = state.applied().revision;
  return result;
}

}  // namespace

Result<Applied> execute_bulk(const Operands& operands, State& state, Turn& turn) {
  return run_bulk(operands, false, state, turn);
}

Result<Applied> try_bulk(const Operands& operands, State& state, Turn& turn) {
  return run_bulk(operands, true, state, turn);
}

Result<Applied> execute_put_rows(const wire::Command& command, State& state, Turn& turn) {
  const Operands& given = *command.operands;
  Step step{.verb = Verb::put, .key = command.key, .value = command.value, .ttl = given.ttl, .rows = given.rows};
  if (const std::uint64_t position = rows::first_position(given.rows); position > 0) {
    const auto old = TRY(state.read(command.key, turn));
    // A key may expire between two of its parts.
    if (!is_live(old) && given.ttl > Duration::zero() && given.ttl <= limits::request_budget_max) return Applied();
    if (!is_live(old) || rows::Tree(TRY(rows::decode_head(old->rows)), {}).size() != position)
      return refused(Code::invalid, Outcome::not_done, "the parts of a collection must be complete and in order");
    step.rows_of = command.key;
  }
  Applied result = TRY(execute_bulk({.then_steps = {step}}, state, turn));
  result.results.reset();
  return result;
}

}  // namespace rift::cp
