#include "chaos/storm/loads/txn_judge.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "chaos/check/isolation.h"
#include "history/txn.h"
#include "kv/latencies.h"
#include "kv/retry.h"

namespace rift::chaos::storm {
namespace {

bool is_bank_account(ByteView key) { return key.starts_with("account"); }
std::int64_t balance_in(const Bytes& value) { return std::strtoll(value.to_string().c_str(), nullptr, 10); }

// The comparisons and steps that do the same. Range deletes and renewals of a lock have none.
Operands as_txn(const caller::Operation& op) {
  if (op.verb == Verb::txn || op.verb == Verb::multi_get) return *op.operands;
  if (op.verb == Verb::get) return {.then_steps = {{.key = op.key}}};
  if (op.verb == Verb::unlock) return {.then_steps = {{.verb = Verb::del, .key = op.key}}};
  Operands txn;
  if (op.verb == Verb::cas) txn.compares = {{.key = op.key, .condition = op.condition}};
  if (op.verb == Verb::cas || op.verb == Verb::put || (op.verb == Verb::lock && op.condition == Condition()))
    txn.then_steps = {{.verb = Verb::put, .key = op.key, .value = op.value}};
  return txn;
}

class TxnJudge {
 public:
  TxnJudge(const TxnEvidence& evidence, RunResult& result) : evidence_(evidence), result_(result) {
    for (const auto& [partition, events] : evidence.events) {
      for (const Event& event : events) {
        changes_[event.key].push_back(&event);
        if (event.kind != Event::Kind::put || is_bank_account(event.key)) continue;
        if (!puts_.emplace(event.value, &event).second) object(event.value.to_string() + " was written twice");
      }
    }
  }

  void judge(const Exchange& exchange) {
    exchange_ = &exchange;
    const Operands txn = as_txn(exchange.operation);
    const auto& all = exchange.responses;
    const auto done = std::ranges::find(all, Outcome::done, &Response::outcome);
    const auto is_written = [&](const Step& step) { return puts_.contains(step.value); };
    bool ran_then = std::ranges::any_of(txn.then_steps, is_written);
    bool ran_else = std::ranges::any_of(txn.else_steps, is_written);
    for (const Response& response : all) {
      if (response.outcome != Outcome::done) continue;
      const bool is_txn = exchange.operation.verb == Verb::txn;
      if (is_txn && !response.results) return object("the response has no results");
      (!is_txn || response.results->succeeded ? ran_then : ran_else) = true;
      if (is_txn && response.results->parts.size() > 1)
        ++result_.marks[response.receipt.duplicate ? "sim.txn_replayed" : "sim.txn_done"];
    }
    const auto is_refusal = [](const Response& r) { return r.outcome == Outcome::not_done; };
    const auto is_final_refusal = [&](const Response& r) { return is_refusal(r) && is_settled(r); };
    const bool is_refused = std::ranges::all_of(all, is_refusal) || std::ranges::any_of(all, is_final_refusal);
    if (!is_refused && done == all.end()) allow_deletes(txn);
    if (!ran_then && !ran_else) return;
    if (is_refused) object("NOT DONE took effect");
    if (ran_then && ran_else) object("both branches ran");
    if (done == all.end()) ++result_.marks["sim.txn_unknown_took_effect"];
    add_steps(txn, ran_then, done != all.end() ? &*done : nullptr);
  }

  void conclude() {
    exchange_ = nullptr;
    for (const auto& [key, events] : changes_) {
      if (is_bank_account(key)) {
        const std::int64_t error = balance_in(events.back()->value) - first_balance - moved_[key];
        if (error != 0)
          object(fmt::format("{} differs by {} from the transfers that left a receipt", key.view(), error));
        continue;
      }
      // Expiries, and deletes with an unknown outcome, may have happened at any time.
      const Event* last = nullptr;
      for (const Event* event : events) {
        const Event* before = std::exchange(last, event);
        if (appended_.contains(event)) continue;
        const bool has_cause = event->kind == Event::Kind::expired
                                   ? may_expire_.contains(before)
                                   : event->kind == Event::Kind::del && unknown_deletes_[key]-- > 0;
        if (!has_cause) object(fmt::format("nothing explains revision {} of {}", event->revision.value(), key.view()));
        append(*event);
        record(Time(), evidence_.end);
      }
      read(key, events.back()->revision);
      record(evidence_.end, evidence_.end);
    }
    const check::IsolationReport report = check::check_isolation(result_.history.operations, "bank");
    if (const check::Anomaly* anomaly = report.violation()) object(describe(*anomaly));
    for (const std::string& missing : report.missing) object(missing);
  }

 private:
  void object(const std::string& what) {
    result_.failures.push_back(exchange_ != nullptr ? what + ": " + describe(*exchange_) : what);
  }

  // `done` is null if only the watch has shown that the operation took effect.
  void add_steps(const Operands& txn, bool ran_then, const Response* done) {
    const caller::Operation& op = exchange_->operation;
    std::vector<Item> items = done != nullptr ? items_in(op, *done) : std::vector<Item>();
    for (const auto& [key, condition] : txn.compares) {
      if (ran_then) read(key, Revision(condition.version));
      if (ran_then && condition.kind == Condition::Kind::created) ++result_.marks["sim.txn_fenced"];
      if (!ran_then && !items.empty() && items[0].found &&
          items[0].version.modify_revision.value() == condition.version)
        object("the comparison failed although it held");
    }
    std::map<Bytes, Bytes> audited;
    for (const Step& step : ran_then ? txn.then_steps : txn.else_steps) {
      // By key, because the copy that ran may have had another order.
      const auto item = std::ranges::find(items, step.key, &Item::key);
      const bool has_item = item != items.end();
      if (done != nullptr && !has_item) object("the response lacks " + step.key.to_string());
      moved_[step.key] += step.delta;
      if (!is_bank_account(step.key)) add_step(step, has_item ? &*item : nullptr);
      if (is_bank_account(step.key) && step.verb == Verb::get && has_item) audited[step.key] = item->value;
      if (has_item) items.erase(item);
    }
    if (!audited.empty() && !has_right_total(audited)) object("an audit found a wrong total");
    if (op.verb == Verb::del_range) add_range_delete(*done);
    record(earliest_effect(done), std::min(exchange_->done_at, evidence_.end));
    if (op.verb == Verb::scan) add_scan(*done);
  }

  // The last change up to `revision` of each key in the operation's range; null: it had none yet.
  std::map<Bytes, const Event*> range_at(Revision revision) const {
    const caller::Operation& op = exchange_->operation;
    std::map<Bytes, const Event*> state;
    for (const Event& event : evidence_.events.at(op.partition)) {
      if (event.key < op.key || (op.operands && event.key >= op.operands->range_end) || is_bank_account(event.key))
        continue;
      const Event*& last = state[event.key];
      if (event.revision <= revision) last = &event;
    }
    return state;
  }

  void add_range_delete(const Response& done) {
    const Revision revision = done.version.modify_revision;
    if (revision == Revision()) return;  // it found nothing, in a state that it does not name
    for (const auto& [key, last] : range_at(revision)) {
      if (last != nullptr && last->revision == revision) append(*last);
      add_read({.key = key, .version = {.modify_revision = last != nullptr ? last->revision : Revision()}});
    }
  }

  // A scan is atomic for each key only.
  void add_scan(const Response& done) {
    const std::vector<Item>& items = done.results->items;
    for (const auto& [key, last] : range_at(done.results->revision)) {
      const auto item = std::ranges::find(items, key, &Item::key);
      add_read(item != items.end()
                   ? *item
                   : Item{.key = key, .version = {.modify_revision = last != nullptr ? last->revision : Revision()}});
      record(earliest_effect(&done), exchange_->done_at);
    }
  }

  void allow_deletes(const Operands& txn) {
    for (const Step& step : txn.then_steps) unknown_deletes_[step.key] += step.verb == Verb::del ? 1 : 0;
    if (exchange_->operation.verb != Verb::del_range) return;
    for (const auto& [key, last] : range_at(Revision())) ++unknown_deletes_[key];
  }

  void add_step(const Step& step, const Item* item) {
    if (step.verb == Verb::increment) object("it took effect although a step must fail");
    if (step.verb == Verb::get && item != nullptr) add_read(*item);
    const Revision told = item != nullptr && item->found ? item->version.modify_revision : Revision();
    if (step.verb == Verb::del && item != nullptr && item->found) {
      const Event* event = change_at(step.key, told);
      // In a transaction, the step before has read the key.
      if (told == Revision() && !steps_.empty() && steps_.back().list.size() < changes_[step.key].size())
        event = changes_[step.key][steps_.back().list.size()];
      event != nullptr && event->kind == Event::Kind::del ? append(*event) : object("a delete is missing");
    }
    if (step.verb != Verb::put) return;
    const auto put = puts_.find(step.value);
    if (put == puts_.end()) return object(fmt::format("it took effect, but {} was never written", step.value.view()));
    if (told != Revision() && item->version != put->second->version) object("the response has a wrong version");
    if (step.ttl > Duration() || exchange_->operation.verb == Verb::lock) may_expire_.insert(put->second);
    append(*put->second);
  }

  void add_read(const Item& item) {
    const Revision revision = item.version.modify_revision;
    const Event* event = change_at(item.key, revision);
    const bool is_live = event != nullptr && event->kind == Event::Kind::put;
    if (item.found != is_live || (is_live && item.value != event->value)) object("a read differs from the watch");
    if (const auto own = puts_.find(exchange_->must_see); own != puts_.end()) {
      ++result_.marks["sim.txn_read_by_token"];
      if (revision < own->second->revision) object("a read with a token missed its transaction");
    }
    read(item.key, revision);
  }

  // A read at ONE is judged as if it had begun earlier, by its bound and the drift of clocks.
  Time earliest_effect(const Response* done) const {
    const caller::Operation& op = exchange_->operation;
    if (op.level != Level::one || done == nullptr) return exchange_->invoke;
    Duration bound = exchange_->invoke.time_since_epoch();
    if (op.max_staleness > Duration()) bound = std::min(bound, op.max_staleness);
    if (const auto told = done->receipt.staleness_bound) bound = std::min(bound, *told + *told / 500);
    return evidence_.has_true_clock_rates ? exchange_->invoke - bound : Time();
  }

  const Event* change_at(const Bytes& key, Revision revision) const {
    const auto events = changes_.find(key);
    if (events == changes_.end()) return nullptr;
    const auto event = std::ranges::find(events->second, revision, &Event::revision);
    return event != events->second.end() ? *event : nullptr;
  }

  // The elements of the lists are revisions.
  void read(const Bytes& key, Revision revision) {
    history::MicroOp& step = steps_.emplace_back(history::MicroOp{.key = key.to_string()});
    if (revision == Revision()) return;
    if (change_at(key, revision) == nullptr) return object("the watch lacks a revision that was read");
    for (const Event* event : changes_.at(key)) {
      if (event->revision <= revision) step.list.push_back(std::to_string(event->revision.value()));
    }
  }

  void append(const Event& event) {
    appended_.insert(&event);
    steps_.push_back({.kind = history::Kind::append,
                      .key = event.key.to_string(),
                      .element = std::to_string(event.revision.value())});
  }

  void record(Time invoke, Time complete) {
    if (steps_.empty()) return;
    history::Operation& op = result_.history.operations.emplace_back();
    op.index = op.process = result_.history.operations.size();
    op.keyspace = "bank";
    op.kind = history::Kind::txn;
    op.value = history::txn_value(steps_);
    op.invoke = invoke;
    op.complete = complete;
    op.outcome = Outcome::done;
    steps_.clear();
  }

  const TxnEvidence& evidence_;
  RunResult& result_;
  std::map<Bytes, std::vector<const Event*>> changes_;  // by key
  std::map<Bytes, const Event*> puts_;                  // by value
  std::set<const Event*> appended_;
  std::set<const Event*> may_expire_;
  std::map<Bytes, int> unknown_deletes_;
  std::map<Bytes, std::int64_t> moved_;
  const Exchange* exchange_ = nullptr;   // the one being judged
  std::vector<history::MicroOp> steps_;  // for the next record()
};

}  // namespace

std::vector<Bytes> bank_accounts() {
  return {"account0", "account1", "account2", "account3", "account4", "account5", "account6", "account7"};
}

bool has_right_total(const std::map<Bytes, Bytes>& balances) {
  std::int64_t surplus = 0;
  for (const Bytes& key : bank_accounts()) {
    if (!balances.contains(key)) return false;
    surplus += balance_in(balances.at(key)) - first_balance;
  }
  return surplus == 0;
}

std::vector<Item> items_in(const caller::Operation& operation, const Response& response) {
  if (operation.verb == Verb::txn || operation.verb == Verb::multi_get || operation.verb == Verb::scan)
    return response.results ? response.results->items : std::vector<Item>();
  if (as_txn(operation).then_steps.empty()) return {};
  const bool puts = is_write(operation.verb);
  return {{.key = operation.key,
           .found = puts || response.found,
           .value = puts ? operation.value : response.value,
           .version = response.version}};
}

std::string describe(const Exchange& exchange) {
  const caller::Operation& op = exchange.operation;
  std::string text = fmt::format("the {} of {:.3f} s at {}", name_of(op.verb),
                                 to_seconds(exchange.invoke.time_since_epoch()), to_string(op.level));
  for (const Operands txn = as_txn(op); const Step& step : txn.then_steps)
    text += fmt::format(", {} {}{}{}", name_of(step.verb), step.key.view(), step.value.empty() ? "" : "=",
                        step.value.view());
  if (!op.request_id.empty()) text += ", with a request id";
  for (const Response& response : exchange.responses) {
    text += fmt::format("; {} {} {}", to_string(response.outcome), to_string(response.code), response.why);
    if (response.outcome != Outcome::done) continue;
    for (const Item& item : items_in(op, response))
      text += fmt::format(" {}@{}", item.key.view(), item.version.modify_revision.value());
  }
  return text;
}

void judge_transactions(const TxnEvidence& evidence, RunResult& result) {
  TxnJudge judge(evidence, result);
  for (const Exchange& exchange : evidence.exchanges) judge.judge(exchange);
  judge.conclude();
}

}  // namespace rift::chaos::storm
