#include <algorithm>
#include <charconv>
#include <unordered_map>

#include "chaos/check/model.h"
#include "chaos/check/sessions.h"

namespace rift::chaos::check {
namespace {

constexpr std::size_t reads_named_max = 6;

std::uint64_t revision_of(const Operation& read) {
  std::uint64_t revision = 0;
  const std::string_view text = read.version;
  const char* const last = text.data() + text.size();
  const bool is_one = std::from_chars(text.data(), last, revision).ptr == last;
  return is_one ? revision : 0;  // 0: neither a value nor a tombstone, or an ap keyspace
}

// The answer is possible at the revisions from `from` on, and before `until`.
struct Read {
  const Operation* op;
  std::uint64_t from;
  std::uint64_t until;
};

using Readers = std::unordered_map<std::uint64_t, std::vector<Read>>;  // by client

void add_reads(std::span<const Operation* const> of_one_key, Readers& readers) {
  std::vector<std::uint64_t> changes;
  std::vector<Read> reads;
  bool is_deleted = false;
  for (const Operation* op : of_one_key) {
    is_deleted = is_deleted || (op->kind == Kind::erase && op->outcome != Outcome::not_done);
    if (op->outcome != Outcome::done) continue;
    const std::uint64_t revision = is_write(*op) ? op->revision : revision_of(*op);
    if (revision != 0) changes.push_back(revision);
    if (op->kind == Kind::read) reads.push_back({.op = op, .from = revision, .until = 0});
  }
  std::sort(changes.begin(), changes.end());
  for (Read& read : reads) {
    // Without a revision, the key had never existed, or its tombstone was compacted.
    if (read.from == 0 && (read.op->value || is_deleted)) continue;
    const auto next = std::upper_bound(changes.begin(), changes.end(), read.from);
    read.until = next == changes.end() ? std::numeric_limits<std::uint64_t>::max() : *next;
    readers[read.op->client].push_back(read);
  }
}

void find_broken(std::vector<Read> reads, std::vector<std::uint64_t>& broken) {
  std::stable_sort(reads.begin(), reads.end(),
                   [](const Read& a, const Read& b) { return a.op->invoke < b.op->invoke; });
  std::vector<Read*> by_end;
  by_end.reserve(reads.size());
  for (Read& read : reads) by_end.push_back(&read);
  std::stable_sort(by_end.begin(), by_end.end(),
                   [](const Read* a, const Read* b) { return a->op->complete < b->op->complete; });
  auto ended = by_end.begin();
  std::uint64_t oldest_allowed = 0;
  for (Read& read : reads) {
    for (; ended != by_end.end() && (*ended)->op->complete < read.op->invoke; ++ended)
      oldest_allowed = std::max(oldest_allowed, (*ended)->from);
    read.from = std::max(read.from, oldest_allowed);
    if (read.from < read.until) continue;
    broken.push_back(read.op->index);
    read.from = 0;  // one wrong read does not make the later ones wrong
  }
}

}  // namespace

std::vector<std::uint64_t> find_reads_that_go_back(std::span<const Operation> operations, std::string_view keyspace,
                                                   Revisions revisions) {
  Readers readers;
  std::vector<std::uint64_t> broken;
  const auto judge_readers = [&] {
    for (auto& [client, reads] : std::exchange(readers, {})) find_broken(std::move(reads), broken);
  };
  for (const auto& [key, ops] : by_key(operations, keyspace)) {
    if (model_of(ops) != Model::txn) add_reads(ops, readers);
    if (revisions == Revisions::of_key) judge_readers();
  }
  judge_readers();
  std::sort(broken.begin(), broken.end());
  if (broken.size() > reads_named_max) broken.resize(reads_named_max);
  return broken;
}

}  // namespace rift::chaos::check
