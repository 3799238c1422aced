#include "chaos/storm/loads/txn_load.h"

#include <algorithm>

#include <fmt/format.h>

#include "kv/request_id.h"

namespace rift::chaos::storm {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t cells_per_partition = 4;
constexpr std::size_t txn_copies_max = 4;
constexpr ByteView fence_key = "fence";
constexpr ByteView text_key = "text";  // no transaction can increment it

caller::Operation steps_operation(Verb verb, Operands operands) {
  Bytes key = operands.then_steps.front().key;
  return {.verb = verb, .key = std::move(key), .operands = std::move(operands)};
}

caller::Operation gets_of(Verb verb, const std::vector<Bytes>& keys) {
  Operands gets;
  for (const Bytes& key : keys) gets.then_steps.push_back({.key = key});
  return steps_operation(verb, std::move(gets));
}

caller::Operation in_another_order(caller::Operation txn) {
  std::ranges::stable_sort(txn.operands->then_steps, std::greater(), &Step::key);
  txn.key = txn.operands->then_steps.front().key;
  return txn;
}

caller::Operation resolve_of_request_id(const caller::Operation& txn) {
  Request request;
  request.verb = txn.verb;
  request.key = txn.key;
  request.operands = txn.operands;
  return {.verb = Verb::resolve,
          .key = Bytes(least_key(request)),
          .about = op_of_request_id(txn.request_id, request).value()};
}

}  // namespace

TxnLoad::TxnLoad(sim::Cluster& cluster) : cluster_(cluster), keyspace_(cluster.keyspace("bank").value()) {
  for (int i = 0; cells_.size() < cells_per_partition * keyspace_.partitions.size(); ++i) {
    const Bytes key(fmt::format("cell{}", i));
    std::vector<Bytes>& neighbours = cells_in_[topology::place(keyspace_, key).id];
    if (neighbours.size() < cells_per_partition) neighbours.push_back(cells_.emplace_back(key));
  }
  // Node 0: the client chooses. Impatient clients have several copies of a request under way.
  for (std::uint32_t i = 0; i < 2 * (cluster.nodes().size() + 1); ++i) {
    const caller::Options options{.attempt_timeout = random().between(200ms, 2s),
                                  .pinned = i >= 2,
                                  .deduplicate = i % 2 == 0,
                                  .retry_policy = {.back_off_min = 100ms}};
    clients_.push_back(std::make_unique<sim::SimClient>(
        cluster.world(), cluster.nodes(),
        sim::SimClient::Options{.sink = SinkId(600'000 + i), .pinned = NodeId(i / 2), .caller = options}));
  }
}

void TxnLoad::node_down(NodeId node) {
  for (const auto& client : clients_) client->node_down(node);
}

Result<void> TxnLoad::open_accounts() {
  for (const Bytes& key : bank_accounts())
    TRY(demand({.verb = Verb::put, .key = key, .value = Bytes(std::to_string(first_balance))}, *clients_[0]));
  return demand({.verb = Verb::put, .key = Bytes(text_key), .value = Bytes(text_key)}, *clients_[0]);
}

Result<void> TxnLoad::close() {
  for (std::size_t i = 0; i < clients_.size(); i += 2) TRY(demand(draw_transfer(), *clients_[i]));
  for (const auto& keys : {bank_accounts(), cells_}) TRY(demand(gets_of(Verb::txn, keys), *clients_[0]));
  for (const auto& [partition, cells] : cells_in_)
    TRY(demand({.verb = Verb::scan, .partition = partition}, *clients_[0]));
  return {};
}

Result<void> TxnLoad::demand(caller::Operation operation, sim::SimClient& client) {
  Exchange& exchange = add(std::move(operation));
  ++open_;
  submit(exchange, exchange.operation, client);
  if (!cluster_.wait([this] { return is_idle(); }, 1min)) return fail(Code::timeout, "no response");
  const Response& response = exchange.responses.front();
  if (response.outcome != Outcome::done) return fail(response.code, response.why);
  return {};
}

// Bursts make requests meet locks while there is no fault.
void TxnLoad::start(Time end) {
  end_ = end;
  const Duration gap_max = random().chance(0.7) ? 4ms : 130ms;
  cluster_.world().after(random().between(0ms, gap_max), [this] {
    if (cluster_.world().now() >= end_) return;
    const Bytes& cell = any_of(cells_);
    random().chance(0.12) ? surround(cell, any_of(cells_)) : begin(draw());
    start(end_);
  });
}

caller::Operation TxnLoad::draw() {
  const Bytes& cell = any_of(cells_);
  const PartitionId partition = topology::place(keyspace_, cell).id;
  const std::uint64_t dice = random().below(100);
  if (dice < 14) return draw_txn(cells_);
  if (dice < 20) return draw_txn(cells_in_[partition]);
  if (dice < 32) return draw_transfer();
  if (dice < 35) return gets_of(Verb::txn, bank_accounts());
  if (dice < 68) return weaken({.key = cell});
  if (dice < 78) return gets_of(Verb::multi_get, cells_in_[partition]);
  if (dice < 84)
    return weaken(
        {.verb = Verb::scan, .key = Bytes("c"), .operands = Operands{.range_end = Bytes("d")}, .partition = partition});
  if (dice < 86)
    return {
        .verb = Verb::del_range, .key = cell, .operands = Operands{.range_end = Bytes("d")}, .partition = partition};
  if (dice < 89) return draw_lock();
  if (dice < 93) return {.verb = Verb::cas, .key = cell, .value = draw_put(cell).value, .condition = last_seen(cell)};
  return {.verb = Verb::put, .key = cell, .value = draw_put(cell).value};
}

Step TxnLoad::draw_put(const Bytes& key) {
  const Duration ttl = random().chance(0.25) ? random().between(50ms, 1s) : 0s;
  return {.verb = Verb::put, .key = key, .value = Bytes(fmt::format("v{}", ++values_)), .ttl = ttl};
}

// For the lock, this is the comparison of `if_held`.
Condition TxnLoad::last_seen(const Bytes& key) {
  return {.kind = key.view() == fence_key ? Condition::Kind::created : Condition::Kind::version,
          .version = std::max<std::uint64_t>(1, seen_[key].version.modify_revision.value()),
          .value = {}};
}

caller::Operation TxnLoad::draw_txn(const std::vector<Bytes>& keys) {
  Operands txn;
  for (std::uint64_t left = 2 + random().below(2); left > 0; --left) {
    const Bytes& key = any_of(keys);
    if (std::ranges::count(txn.then_steps, key, &Step::key) > 0) continue;
    const std::uint64_t dice = random().below(20);
    if (dice < 15) txn.then_steps.push_back({.key = key});
    if (dice >= 6) txn.then_steps.push_back(dice == 6 ? Step{.verb = Verb::del, .key = key} : draw_put(key));
  }
  if (random().chance(0.3)) {
    const Bytes key = random().chance(0.4) ? Bytes(fence_key) : any_of(keys);
    txn.compares = {{.key = key, .condition = last_seen(key)}};
    txn.else_steps = {{.key = key}};
    if (random().chance(0.5)) txn.else_steps.push_back(draw_put(any_of(keys)));
  }
  if (random().chance(0.03)) txn.then_steps.push_back({.verb = Verb::increment, .key = Bytes(text_key), .delta = 1});
  return steps_operation(Verb::txn, std::move(txn));
}

// Its receipt shows how often it took effect.
caller::Operation TxnLoad::draw_transfer() {
  const std::vector<Bytes> all = bank_accounts();
  const std::size_t from = random().below(all.size());
  const std::size_t to = (from + 1 + random().below(all.size() - 1)) % all.size();
  const auto amount = static_cast<std::int64_t>(1 + random().below(99));
  const Bytes receipt(fmt::format("receipt{}", ++values_));
  return steps_operation(Verb::txn, {.then_steps = {{.verb = Verb::increment, .key = all[from], .delta = -amount},
                                                    {.verb = Verb::increment, .key = all[to], .delta = amount},
                                                    {.verb = Verb::put, .key = receipt, .value = receipt}}});
}

// Takes, renews or releases the lock.
caller::Operation TxnLoad::draw_lock() {
  const Bytes key(fence_key);
  const Bytes& holder = seen_[key].value;
  const Operands lease{.ttl = random().between(100ms, 1s)};
  if (holder.empty() || random().chance(0.6))
    return {.verb = Verb::lock, .key = key, .value = draw_put(key).value, .operands = lease};
  if (random().chance(0.5)) return {.verb = Verb::unlock, .key = key, .value = holder};
  return {.verb = Verb::lock, .key = key, .value = holder, .condition = last_seen(key), .operands = lease};
}

caller::Operation TxnLoad::weaken(caller::Operation read) {
  if (random().chance(0.6)) return read;
  read.level = Level::one;
  if (random().chance(0.5)) read.max_staleness = random().between(20ms, 500ms);
  return read;
}

Exchange& TxnLoad::add(caller::Operation operation) {
  return exchanges_.emplace_back(Exchange{.operation = std::move(operation), .invoke = cluster_.world().now()});
}

void TxnLoad::begin(caller::Operation operation) {
  // At ALL, one slow voter puts much time between the read index and the answer.
  if (operation.level != Level::one && random().chance(operation.verb == Verb::multi_get ? 0.6 : 0.08))
    operation.level = Level::all;
  operation.deadline = random().chance(0.2) ? 5s : random().between(50ms, 2s);
  if (operation.verb == Verb::txn && random().chance(0.3)) operation.request_id = std::to_string(exchanges_.size());
  if (random().chance(0.1)) operation.sure_within = 3s;
  Exchange& exchange = add(operation);
  send(exchange, operation);
  if (operation.request_id.empty() || random().chance(0.6)) return;
  caller::Operation rival = random().chance(0.5) ? in_another_order(operation) : resolve_of_request_id(operation);
  send(exchange, std::move(rival), random().between(0ms, 10ms));
}

void TxnLoad::send(Exchange& exchange, caller::Operation copy, Duration delay) {
  ++open_;
  cluster_.world().after(delay,
                         [this, &exchange, copy = std::move(copy)] { submit(exchange, copy, *any_of(clients_)); });
}

void TxnLoad::submit(Exchange& exchange, caller::Operation copy, sim::SimClient& client) {
  copy.keyspace = keyspace_.name;
  client.submit(std::move(copy), [this, &exchange](const caller::Completion& completion) {
    --open_;
    sim::World& world = cluster_.world();
    exchange.responses.push_back(completion.response);
    if (completion.response.outcome == Outcome::done) exchange.done_at = std::min(exchange.done_at, world.now());
    if (world.is_narrated()) world.tell("client: " + describe(exchange));
    if (world.now() < end_) follow_up(exchange, completion);
  });
}

void TxnLoad::follow_up(Exchange& exchange, const caller::Completion& completion) {
  const Response& response = completion.response;
  const caller::Operation& operation = exchange.operation;
  if (response.outcome == Outcome::done && operation.verb != Verb::unlock) {
    for (const Item& item : items_in(operation, response)) {
      if (item.found && item.version.modify_revision > seen_[item.key].version.modify_revision) seen_[item.key] = item;
      const bool is_unapplied = item.found && item.version.modify_revision == Revision();
      if (is_unapplied && exchange.responses.size() == 1 && item.key.view().starts_with("cell")) chase(item.key);
    }
    if (operation.verb == Verb::txn && response.results) read_with_token(exchange, *response.results);
  }
  if (exchange.responses.size() >= txn_copies_max || !random().chance(response.outcome == Outcome::unknown ? 0.8 : 0.1))
    return;
  if (!operation.request_id.empty()) return send(exchange, in_another_order(operation));
  if (completion.op) send(exchange, {.verb = Verb::resolve, .key = operation.key, .about = completion.op});
}

// A slow multi-get begins before a transaction. If that stalls, a second one passes its effect on
// to a key of the multi-get.
void TxnLoad::surround(const Bytes& home, const Bytes& other) {
  const std::vector<Bytes>& neighbours = cells_in_[topology::place(keyspace_, other).id];
  if (std::ranges::count(neighbours, home) > 0) return;
  caller::Operation read = gets_of(Verb::multi_get, neighbours);
  read.level = Level::all;
  begin(std::move(read));
  begin(steps_operation(Verb::txn, {.then_steps = {draw_put(home), draw_put(other)}}));
  const Bytes& third = neighbours[neighbours[0] == other ? 1 : 0];
  cluster_.world().after(60ms, [this, home, third, &first = exchanges_.back()] {
    if (first.done_at == Time::max() && cluster_.world().now() < end_)
      begin(steps_operation(Verb::txn, {.then_steps = {{.key = home}, draw_put(third)}}));
  });
}

// A committed write may still be an intent. Tries to overtake it, and to read past it.
void TxnLoad::chase(const Bytes& cell) {
  const Bytes& neighbour = any_of(cells_in_[topology::place(keyspace_, cell).id]);
  for (const Bytes& key : {cell, neighbour})
    begin({.verb = Verb::put,
           .key = key,
           .value = draw_put(key).value,
           .retry = caller::RetryPolicy{.back_off_max = 50ms}});
  Exchange& read = add({.level = Level::one, .key = cell, .deadline = 1s, .max_staleness = 100ms});
  read.invoke += 200ms;
  send(read, read.operation, 200ms);
}

void TxnLoad::read_with_token(const Exchange& exchange, const Results& results) {
  const Operands& txn = *exchange.operation.operands;
  const Step& step = any_of(results.succeeded || txn.compares.empty() ? txn.then_steps : txn.else_steps);
  const auto part = std::ranges::find(results.parts, topology::place(keyspace_, step.key).id, &TxnPart::partition);
  if (step.verb != Verb::put || part == results.parts.end()) return;
  Exchange& read = add({.level = Level::one, .key = step.key, .token = part->index.value(), .deadline = 2s});
  read.must_see = step.value;
  send(read, read.operation);
}

}  // namespace rift::chaos::storm
