// List-append transactions (history/txn.h).
#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/load/workload.h"
#include "history/record.h"
#include "history/txn.h"

namespace rift::chaos::load {
namespace {

using MicroOps = std::vector<history::MicroOp>;

constexpr std::uint64_t micro_ops_max = 4;
constexpr double appends_per_list = 32;

// All clients move on to new lists at the same times, so that reads stay short.
std::uint64_t first_list_at(const Clients& clients, Time time) {
  const double steps = to_seconds(time.time_since_epoch()) * clients.rate * (1 + micro_ops_max) / 2;
  return static_cast<std::uint64_t>(steps * clients.write_share / appends_per_list / clients.keys) * clients.keys;
}

// A script stays within one partition. So the lists of the Redis port come in pairs with a hash
// tag, on which scripts meet the MULTIs of another load.
MicroOps draw_micro_ops(const Clients& clients, Client& client, Time scheduled) {
  const bool is_script = clients.txn_form == TxnForm::script;
  const std::uint64_t first = first_list_at(clients, scheduled);
  const std::uint64_t pair = client.rng.below(clients.keys) / 2 * 2;
  MicroOps steps(1 + client.rng.below(micro_ops_max));
  for (std::size_t i = 0; i < steps.size(); ++i) {
    std::uint64_t slot = client.rng.below(clients.keys);
    if (is_script) slot = std::min<std::uint64_t>(pair + slot % 2, clients.keys - 1);
    steps[i].key = fmt::format("list:{}", first + slot);
    if (is_script || clients.txn_form == TxnForm::multi) steps[i].key += fmt::format("{{{}}}", first + slot / 2 * 2);
    if (!client.rng.chance(clients.write_share)) continue;
    steps[i].kind = history::Kind::append;
    steps[i].element = fmt::format("c{}-{}{}", client.id, client.sequence, static_cast<char>('a' + i));
  }
  return steps;
}

// Turns the appends into puts, on condition that no key has changed since `read`, which has an item
// for each step. The reads stay, so the history has what the transaction itself saw.
caller::Operation with_compares(caller::Operation txn, const std::vector<Item>& read) {
  Operands& operands = txn.operands.ensure();
  std::map<std::string, std::string> lists;
  for (std::size_t i = 0; i < read.size(); ++i) {
    Step& step = operands.then_steps[i];
    const auto [list, is_new] = lists.emplace(step.key.to_string(), read[i].value.to_string());
    if (is_new) operands.compares.push_back(unchanged(step.key, read[i]));
    if (step.verb == Verb::get) continue;
    list->second += (list->second.empty() ? "" : " ") + step.value.to_string();
    step.verb = Verb::put;
    step.value = Bytes(list->second);
  }
  return txn;
}

void note_lists(MicroOps steps, const std::vector<Item>& items, history::Operation& record) {
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].kind != history::Kind::read || items[i].value.empty()) continue;
    for (const std::string_view element : split_list(items[i].value.view(), ' ')) steps[i].list.emplace_back(element);
  }
  record.value = history::txn_value(steps);
}

}  // namespace

Compare unchanged(const Bytes& key, const Item& read) {
  Compare compare{.key = key};
  compare.condition.kind = read.found ? Condition::Kind::version : Condition::Kind::absent;
  if (read.found) compare.condition.version = read.version.modify_revision.value();
  return compare;
}

Action draw_transaction(const Clients& clients, Client& client, Time scheduled) {
  const MicroOps steps = draw_micro_ops(clients, client, scheduled);
  caller::Operation txn = request_of(clients, Verb::txn, steps.front().key);
  caller::Operation read = txn;
  bool reads_first = false;
  for (const history::MicroOp& step : steps) {
    const bool appends = step.kind == history::Kind::append;
    reads_first |= appends && clients.txn_form == TxnForm::compares;
    read.operands.ensure().then_steps.push_back({.key = Bytes(step.key)});
    txn.operands.ensure().then_steps.push_back(
        {.verb = appends ? Verb::add : Verb::get, .key = Bytes(step.key), .value = Bytes(step.element)});
  }
  Action action = single(clients, client, std::move(read));
  if (!reads_first) action.request = txn;
  action.record.kind = history::Kind::txn;
  action.record.key = history::Text();
  action.record.value = history::txn_value(steps);
  action.next = [steps, txn, reads_first](const Response& response,
                                          history::Operation& record) mutable -> std::optional<caller::Operation> {
    history::note_outcome(record, response);
    const bool is_done = record.outcome == Outcome::done;
    const bool is_complete = is_done && response.results && response.results->items.size() == steps.size();
    if (std::exchange(reads_first, false)) {
      if (is_complete) return with_compares(txn, response.results->items);
      record.outcome = Outcome::not_done;
    } else if (is_done && response.results && !response.results->succeeded) {
      record.outcome = Outcome::not_done;
      record.code = Code::condition_failed;
    } else if (is_complete) {
      note_lists(steps, response.results->items, record);
    } else if (is_done) {
      history::note_outcome(record, refuse({}, Code::timeout, "the response does not have one result for each step"));
    }
    return std::nullopt;
  };
  return action;
}

std::map<std::string, bool> lists_in(const history::History& history, std::string_view keyspace) {
  std::map<std::string, bool> lists;
  for (const history::Operation& op : history.operations) {
    if (op.kind != history::Kind::txn || op.keyspace != keyspace || !op.value) continue;
    for (const history::MicroOp& step : history::parse_txn(*op.value).value_or(MicroOps()))
      lists[step.key] |= op.sequence != 0;
  }
  return lists;
}

}  // namespace rift::chaos::load
