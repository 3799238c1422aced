#include "redis/commit.h"

#include <algorithm>

#include <fmt/format.h>

#include "kv/bulk.h"

namespace rift::redis {
namespace {

// Only for a collection without stored rows, whose tree is all in memory.
std::vector<Row> all_rows(const Draft::Entry& entry) {
  std::vector<Row> all;
  const auto read = entry.tree.read(0, entry.tree.size(), all);
  ASSERT(read.has_value());
  return all;
}

Bytes unpacked_value(const Draft::Entry& entry) {
  return encode_value({.type = entry.type, .text = entry.text, .is_packed = false});
}

Step unpacked(Step step, const Draft::Entry& entry) {
  std::string splice;
  rows::append({.rows = all_rows(entry)}, splice);
  step.value = unpacked_value(entry);
  step.rows = std::move(splice);
  return step;
}

// Packs every collection that has no stored rows yet, except for streams.
Step step_of(const Bytes& key, const Draft::Entry& entry) {
  if (!entry.is_changed || !entry.exists()) return {.verb = entry.is_changed ? Verb::del : Verb::get, .key = key};
  Step step{
      .verb = Verb::put, .key = key, .ttl = entry.keeps_ttl ? Duration() : entry.ttl, .keeps_ttl = entry.keeps_ttl};
  if (!entry.rows_of.empty()) {
    step.value = unpacked_value(entry);
    step.rows = entry.splices;
    step.rows_of = entry.rows_of;
    return step;
  }
  if (entry.type == Type::stream) return unpacked(step, entry);
  step.value = encode_value({.type = entry.type, .text = entry.text, .rows = all_rows(entry)});
  return step;
}

// The replicas will compute the same pages, so the next job need not read them.
void cache_pages(Draft::Entry& entry, Snapshot& snapshot) {
  const rows::Tree::Saved saved = entry.tree.save();
  const PartitionId partition = snapshot.partition_of(entry.rows_of);
  for (const auto& [id, page] : saved.pages) snapshot.cache({partition, saved.garbage.tree, id}, page);
}

Compare unchanged(const Item& item, const Snapshot& snapshot, std::span<const Job> jobs) {
  const std::uint64_t revision = item.version.modify_revision.value();
  if (item.found) return {item.key, {.kind = Condition::Kind::version, .version = revision, .value = {}}};
  // The read is no older than any WATCH, even if it reports a lower revision.
  const Revision read_at = snapshot.revision().value_or(Revision());
  Revision since;
  for (const Job& job : jobs) {
    if (const auto watched = job.watched.find(item.key); watched != job.watched.end())
      since = std::max({since, next(read_at), next(watched->second.read_at)});
  }
  const Bytes counts_compaction = since != Revision() ? "1" : "";  // see cp/apply/absence.h
  return {item.key, {.kind = Condition::Kind::absent, .version = since.value(), .value = counts_compaction}};
}

}  // namespace

Result<Operands> bulk_txn_of(Draft& draft) {
  Operands txn{.revision = draft.snapshot().revision().value_or(Revision()), .is_bulk = true};
  for (const auto& [partition, part] : draft.snapshot().parts()) {
    if (part.revision && !draft.snapshot().revision())
      txn.read_at.push_back({.partition = partition, .revision = *part.revision});
  }
  std::size_t bytes = 0;
  txn.then_steps.reserve(draft.entries().size());
  for (auto& [key, entry] : draft.entries()) {
    txn.then_steps.emplace_back(step_of(key, entry)).is_checked = entry.read != nullptr;
    bytes += bulk_size(txn.then_steps.back());
    if (!entry.splices.empty()) cache_pages(entry, draft.snapshot());
  }
  // Rows can take twice the space. If they do not fit now, a later write unpacks the collection.
  for (Step& step : txn.then_steps) {
    if (step.value.size() <= packed_bytes_soft || draft.at(step.key).type == Type::string) continue;
    Step with_rows = unpacked(step, draft.at(step.key));
    if (bytes + bulk_size(with_rows) - bulk_size(step) > limits::bulk_bytes_max &&
        step.value.size() <= packed_bytes_max)
      continue;
    if (const Item* read = draft.at(step.key).read;
        read != nullptr && read->value.size() > packed_bytes_max / 2 && bulk_size(with_rows) > limits::bulk_bytes_max)
      return fail(Code::too_large,
                  "the collection is still stored as one value, and is too large to be converted by "
                  "this write; remove a tenth of its elements, then add them again");
    bytes += bulk_size(with_rows) - bulk_size(step);
    step = std::move(with_rows);
  }
  if (bytes > limits::bulk_bytes_max) TRY(validate_bulk(Verb::txn, {}, txn));
  return txn;
}

Result<Operands> plain_txn_of(Draft& draft, std::span<const Job> jobs) {
  Operands txn;
  bool needs_rows = false;
  for (const auto& [key, entry] : draft.entries()) {
    if (entry.read != nullptr) txn.compares.push_back(unchanged(*entry.read, draft.snapshot(), jobs));
    if (!entry.is_changed) continue;
    // To delete an absent key changes nothing, but a WATCH must notice that this one came and went.
    if (!entry.exists() && (entry.read == nullptr || !entry.read->found))
      txn.then_steps.push_back({.verb = Verb::put, .key = key});
    const Step& step = txn.then_steps.emplace_back(step_of(key, entry));
    needs_rows =
        needs_rows || !step.rows.empty() || (entry.type != Type::string && step.value.size() > packed_bytes_max);
  }
  if (!needs_rows && txn.compares.size() + txn.then_steps.size() <= limits::txn_operations_max) return txn;
  return fail(Code::too_large, fmt::format("streams, collections above {} bytes and writes of more than {} keys need "
                                           "the current release on all nodes; upgrade and start every node",
                                           packed_bytes_max, limits::txn_operations_max / 2));
}

}  // namespace rift::redis
