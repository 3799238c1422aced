#include "chaos/check/appended_list.h"

#include <algorithm>

#include <fmt/core.h>

namespace rift::chaos::check {

std::string TxnFindings::name(std::uint32_t txn) const {
  return txn == final_state ? "the final read" : fmt::format("T{}", op(txn).index);
}

void AppendedList::append(std::uint32_t txn, const std::string& element) {
  const auto [at, is_new] = appends_.try_emplace(element, Append{.txn = txn});
  // A client may repeat a transaction that has failed.
  if (findings_.op(txn).outcome == Outcome::not_done) return;
  if (!is_new && findings_.op(at->second.txn).outcome != Outcome::not_done)
    return exclude(fmt::format("{} was appended to {} twice; give each append its own element", element, key_));
  if (!own_.empty() && own_.back()->second.txn != txn) own_.clear();
  if (!own_.empty()) own_.back()->second.is_last = false;
  at->second = {.txn = txn, .previous = own_.empty() ? nullptr : &own_.back()->second};
  own_.push_back(at);
}

void AppendedList::read(std::uint32_t txn, std::vector<std::string> list) {
  if (!own_.empty() && own_.back()->second.txn != txn) own_.clear();
  const auto is_same = [](const auto& own, const std::string& element) { return own->first == element; };
  if (list.size() >= own_.size() && std::equal(own_.rbegin(), own_.rend(), list.rbegin(), is_same)) {
    reads_.push_back({txn, list.size() - own_.size()});
  } else {
    note(AnomalyKind::internal, {txn}, "{} read {}, but the list did not end with its own appends", findings_.name(txn),
         key_);
  }
  merge(txn, list);
  if (!last_ || findings_.op(txn).invoke >= findings_.op(last_->reader).invoke) last_ = {txn, std::move(list)};
}

void AppendedList::read_unordered(std::uint32_t txn, const std::vector<std::string>& list) {
  for (const std::string& element : list) strays_.try_emplace(element, txn);
}

void AppendedList::end_with(std::vector<std::string> list) {
  merge(TxnFindings::final_state, list);
  last_ = {TxnFindings::final_state, std::move(list)};
  is_last_final_ = true;
}

void AppendedList::end_with_last_read(Time quiet) {
  is_last_final_ = last_ && findings_.op(last_->reader).invoke > quiet;
}

void AppendedList::merge(std::uint32_t reader, const std::vector<std::string>& list) {
  auto [mine, known] = std::ranges::mismatch(list, order_, {}, {}, &Shown::element);
  if (mine == list.end() || known == order_.end()) {
    for (; mine != list.end(); ++mine) order_.push_back({*mine, reader});
    return;
  }
  note(AnomalyKind::incompatible_order, {known->reader, reader}, "{} saw {} at position {} of {}, but {} saw {} there",
       findings_.name(known->reader), known->element, mine - list.begin() + 1, key_, findings_.name(reader), *mine);
  for (; mine != list.end(); ++mine) strays_.try_emplace(*mine, reader);
}

void AppendedList::judge_elements() {
  for (const Shown& shown : order_) judge_element(shown, true);
  for (const auto& [element, reader] : strays_) judge_element({element, reader}, false);
}

void AppendedList::judge_element(const Shown& shown, bool is_ordered) {
  const std::string reader = findings_.name(shown.reader);
  const auto found = appends_.find(shown.element);
  if (found == appends_.end())
    return note(AnomalyKind::garbage_read, {shown.reader}, "{} saw {} in {}, which nobody appended", reader,
                shown.element, key_);
  Append& added = found->second;
  if (findings_.op(added.txn).outcome == Outcome::not_done)
    return note(AnomalyKind::g1a, {added.txn, shown.reader}, "{} saw {} in {}, but {}, which appended it, was not done",
                reader, shown.element, key_, findings_.name(added.txn));
  if (is_ordered && added.is_read)
    note(AnomalyKind::duplicate_element, {added.txn, shown.reader}, "{} saw {} in {} twice", reader, shown.element,
         key_);
  if (is_ordered && added.previous != nullptr && !added.previous->is_read)
    note(AnomalyKind::internal, {added.txn, shown.reader}, "{} saw {} in {}, but not after the earlier append of {}",
         reader, shown.element, key_, findings_.name(added.txn));
  added.is_read |= is_ordered;
  findings_.is_committed[added.txn] = true;
}

void AppendedList::find_lost() {
  std::ranges::sort(last_->list);
  for (const auto& [element, added] : appends_) {
    // A transaction with an unknown outcome may still commit after a client's read.
    const bool is_done = findings_.op(added.txn).outcome == Outcome::done;
    const bool is_due = last_->reader == TxnFindings::final_state ? findings_.is_committed[added.txn] : is_done;
    if (!is_due || std::ranges::binary_search(last_->list, element)) continue;
    if (is_done) findings_.lost.push_back(findings_.op(added.txn).index);
    note(AnomalyKind::lost_append, {added.txn}, "{} committed, but {} lacks its element {} at the end",
         findings_.name(added.txn), key_, element);
  }
}

void AppendedList::add_dependencies() {
  // After an anomaly of its own, the order of this list proves nothing.
  if (!examples_.empty()) {
    findings_.informed_reads += reads_.size();
  } else {
    std::vector<const Append*> writers;
    writers.reserve(order_.size());
    for (const Shown& shown : order_) writers.push_back(&appends_.at(shown.element));
    for (std::size_t i = 1; i < order_.size(); ++i)
      add_arc(writers[i - 1]->txn, writers[i]->txn, Dependency::ww, &order_[i].element);
    std::vector<std::uint32_t> last_readers;
    for (const auto [txn, length] : reads_) {
      if (length > 0 && !add_source(txn, *writers[length - 1], order_[length - 1].element)) continue;
      if (length < order_.size()) add_arc(txn, writers[length]->txn, Dependency::rw, &order_[length].element);
      if (length == order_.size()) last_readers.push_back(txn);
    }
    add_unread(last_readers);
  }
  if (is_last_final_) find_lost();
  findings_.examples.merge(examples_);
}

// The reader saw the list up to this element. Returns false if the list never was in that state.
bool AppendedList::add_source(std::uint32_t reader, const Append& source, const std::string& element) {
  ++findings_.informed_reads;
  add_arc(source.txn, reader, Dependency::wr, &element);
  if (source.txn == reader) {
    note(AnomalyKind::internal, {reader}, "{} saw {} in {} before it appended it", findings_.name(reader), element,
         key_);
  } else if (!source.is_last) {
    note(AnomalyKind::g1b, {source.txn, reader}, "{} saw {} in {}, but not the next append of {}",
         findings_.name(reader), element, key_, findings_.name(source.txn));
  }
  return source.txn != reader && source.is_last;
}

// Committed appends that nobody read follow the longest list and its readers, in an unknown order.
void AppendedList::add_unread(const std::vector<std::uint32_t>& last_readers) {
  std::map<std::uint32_t, const std::string*> unread;
  for (const auto& [element, added] : appends_) {
    if (!added.is_read && findings_.is_committed[added.txn]) unread.emplace(added.txn, &element);
  }
  if (unread.empty()) return;
  const auto hub = static_cast<std::uint32_t>(findings_.graph.transactions.size()) + findings_.graph.hubs++;
  std::optional<std::uint32_t> updater;  // it read and appended; the hub would lead it to itself
  for (const std::uint32_t reader : last_readers) {
    if (!unread.contains(reader)) {
      add_arc(reader, hub, Dependency::rw, nullptr);
    } else if (updater.value_or(reader) == reader) {
      updater = reader;
    } else {
      note(AnomalyKind::lost_update, {*updater, reader},
           "{} and {} read the same list in {}, and then both appended to it", findings_.name(*updater),
           findings_.name(reader), key_);
    }
  }
  for (const auto& [txn, element] : unread) {
    if (!order_.empty()) add_arc(appends_.at(order_.back().element).txn, txn, Dependency::ww, element);
    add_arc(hub, txn, Dependency::rw, element);
    if (updater) add_arc(*updater, txn, Dependency::rw, element);
  }
}

void AppendedList::add_arc(std::uint32_t from, std::uint32_t to, Dependency dependency, const std::string* element) {
  if (from != to) findings_.graph.arcs.push_back({from, to, dependency, &key_, element});
}

}  // namespace rift::chaos::check
