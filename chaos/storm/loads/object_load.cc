#include "chaos/storm/loads/object_load.h"

#include <charconv>

#include <fmt/format.h>

namespace rift::chaos::storm {
namespace {

// Every SimClient needs a SinkId of its own. SimStore uses 1000 plus the client number.
constexpr std::uint64_t first_object_sink = 700'000;
constexpr std::size_t account_count = 4;
constexpr std::int64_t opening_balance = 100;
constexpr std::uint64_t counter_count = 2;
constexpr std::uint64_t list_count = 2;
constexpr Duration object_patience = std::chrono::seconds(6);

// All accounts are in one partition, because a Txn cannot span several. Only the part in braces
// decides the partition.
constexpr std::string_view accounts_begin = "{bank}account";

std::string account(std::size_t number) { return fmt::format("{}{}", accounts_begin, number); }

std::int64_t number_in(const Bytes& value) {
  std::int64_t number = 0;
  const ByteView text = value.view();
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// How the history calls all accounts together.
constexpr const char* wallet = "wallet";

std::string balances_in(const Response& response) {
  std::string text;
  if (!response.results) return text;
  for (const Item& item : response.results->items) text += (text.empty() ? "" : " ") + item.value.to_string();
  return text;
}

Step put_step(const std::string& key, std::int64_t value) {
  return {.verb = Verb::put, .key = Bytes(key), .value = Bytes(std::to_string(value))};
}

}  // namespace

caller::Operation ObjectLoad::operation(Verb verb, const std::string& key) const {
  caller::Operation made;
  made.keyspace = options_.keyspace;
  made.verb = verb;
  made.key = Bytes(key);
  made.deadline = options_.timeout;
  return made;
}

caller::Operation ObjectLoad::accounts() const {
  caller::Operation made = operation(Verb::txn, account(0));
  for (std::size_t i = 0; i < account_count; ++i)
    made.operands.ensure().then_steps.push_back({.verb = Verb::get, .key = Bytes(account(i))});
  return made;
}

caller::Operation ObjectLoad::any_read_of_accounts() {
  switch (random().below(3)) {
    case 0: {
      const auto keyspace = cluster_.keyspace(options_.keyspace);
      if (!keyspace) return accounts();
      return range_of(Verb::scan, std::string(accounts_begin), topology::place(*keyspace, account(0)).id);
    }
    case 1: {
      caller::Operation made = accounts();
      made.verb = Verb::multi_get;
      return made;
    }
    default:
      return accounts();
  }
}

check::Operation& ObjectLoad::record(check::Kind kind, const std::string& key, const Attempted& attempt) {
  check::Operation& op = records_.emplace_back();
  op.index = records_.size();
  op.kind = kind;
  op.keyspace = options_.keyspace;
  op.key = key;
  op.outcome = attempt.outcome;
  op.invoke = attempt.invoke;
  op.complete = attempt.complete;
  return op;
}

void ObjectLoad::ask(Actor& actor, caller::Operation operation, Answer answer) {
  ++open_;
  const Time invoke = cluster_.world().now();
  actor.client->submit(
      std::move(operation), [this, invoke, answer = std::move(answer)](const caller::Completion& completion) {
        --open_;
        const Response& response = completion.response;
        done_ += response.outcome == Outcome::done ? 1 : 0;
        cluster_.world().trace("object", static_cast<std::uint64_t>(response.code), to_string(response.outcome));
        answer(response, {.outcome = response.outcome, .invoke = invoke, .complete = cluster_.world().now()});
      });
}

std::optional<Response> ObjectLoad::ask_and_wait(Actor& actor, const caller::Operation& operation) {
  const auto got = std::make_shared<std::optional<Response>>();
  caller::Operation patient = operation;
  patient.deadline = object_patience;
  ask(actor, std::move(patient), [got](const Response& response, const Attempted&) { *got = response; });
  cluster_.wait([&] { return got->has_value(); }, 2 * object_patience);
  return *got;
}

Result<void> ObjectLoad::open() {
  for (const NodeId id : cluster_.ids()) {
    auto actor = std::make_unique<Actor>();
    actor->node = id;
    sim::SimClient::Options client{.sink = SinkId(first_object_sink + id.value()), .pinned = id, .caller = {}};
    client.caller.retry = true;
    client.caller.deduplicate = true;
    client.caller.read_own = true;
    actor->client = std::make_unique<sim::SimClient>(cluster_.world(), cluster_.nodes(), client);
    actors_.push_back(std::move(actor));
  }
  caller::Operation made = operation(Verb::txn, account(0));
  for (std::size_t i = 0; i < account_count; ++i)
    made.operands.ensure().then_steps.push_back(put_step(account(i), opening_balance));
  const auto opened = ask_and_wait(*actors_.front(), made);
  if (!opened || opened->outcome != Outcome::done)
    return fail(Code::timeout, "the accounts could not be created: " + (opened ? opened->why : "no answer"));
  std::string balances;
  for (std::size_t i = 0; i < account_count; ++i) balances += std::to_string(opening_balance) + ' ';
  record(check::Kind::write, wallet, {.outcome = Outcome::done, .invoke = {}, .complete = {}}).value = balances;
  return {};
}

void ObjectLoad::start(Time end) {
  end_ = end;
  for (auto& actor : actors_) act_again(*actor);
}

void ObjectLoad::node_down(NodeId node) {
  for (auto& actor : actors_) actor->client->node_down(node);
}

void ObjectLoad::act_again(Actor& actor) {
  cluster_.world().after(random().between(options_.period / 2, options_.period * 3 / 2), [this, &actor] {
    if (cluster_.world().now() >= end_) return;
    act(actor);
    act_again(actor);
  });
}

void ObjectLoad::act(Actor& actor) {
  switch (random().below(11)) {
    case 0:
    case 1:
      return add(actor);
    case 2:
    case 3:
      return append(actor);
    case 4:
      return transfer(actor);
    case 5:
      return read_bank(actor);
    case 6:
      return put_short_lived(actor);
    case 7:
      return read_own(actor);
    case 8:
      return erase_range(actor);
    default:
      return actor.holding.empty() ? lock(actor) : unlock(actor);
  }
}

void ObjectLoad::add(Actor& actor) {
  const std::string key = fmt::format("counter{}", random().below(counter_count));
  caller::Operation made = operation(Verb::increment, key);
  made.operands.ensure().delta = 1;
  ask(actor, std::move(made), [this, key](const Response& response, const Attempted& attempt) {
    check::Operation& op = record(check::Kind::increment, key, attempt);
    op.amount = 1;
    op.has_seen = response.outcome == Outcome::done;
    if (op.has_seen) op.seen = response.value.to_string();
  });
}

// Reads the list and appends the tag to it, provided that the list has not changed since.
void ObjectLoad::append(Actor& actor) {
  const std::string key = fmt::format("list{}", random().below(list_count));
  const std::string tag = fmt::format("{}.{}", to_string(actor.node), ++actor.tags);
  ask(actor, operation(Verb::get, key), [this, &actor, key, tag](const Response& seen, const Attempted& read) {
    if (seen.outcome != Outcome::done) return;
    record(check::Kind::read, key, read).value = check::Text(seen.value.view());
    caller::Operation made = operation(Verb::cas, key);
    made.condition.kind = seen.found ? Condition::Kind::value : Condition::Kind::absent;
    if (seen.found) made.condition.value = seen.value;
    made.value = Bytes(seen.found ? seen.value.to_string() + ' ' + tag : tag);
    ask(actor, std::move(made), [this, key, tag](const Response&, const Attempted& attempt) {
      record(check::Kind::append, key, attempt).value = tag;
    });
  });
}

// Transfers money between two accounts, provided that neither has changed since they were read.
void ObjectLoad::transfer(Actor& actor) {
  ask(actor, accounts(), [this, &actor](const Response& seen, const Attempted&) {
    if (seen.outcome != Outcome::done || !seen.results || seen.results->items.size() != account_count) return;
    const auto& items = seen.results->items;
    const std::size_t from = random().below(account_count);
    const std::size_t to = (from + 1 + random().below(account_count - 1)) % account_count;
    const auto amount = static_cast<std::int64_t>(1 + random().below(20));
    caller::Operation made = operation(Verb::txn, account(from));
    Operands& operands = made.operands.ensure();
    for (const std::size_t which : {from, to}) {
      operands.compares.push_back({.key = Bytes(account(which)),
                                   .condition = {.kind = Condition::Kind::version,
                                                 .version = items[which].version.modify_revision.value(),
                                                 .value = {}}});
    }
    operands.then_steps = {put_step(account(from), number_in(items[from].value) - amount),
                           put_step(account(to), number_in(items[to].value) + amount)};
    ask(actor, std::move(made), [this, from, to](const Response&, const Attempted& attempt) {
      record(check::Kind::transfer, wallet, attempt).value = fmt::format("{}-to-{}", from, to);
    });
  });
}

void ObjectLoad::read_bank(Actor& actor) {
  ask(actor, any_read_of_accounts(), [this](const Response& response, const Attempted& attempt) {
    if (response.outcome == Outcome::done) record(check::Kind::read, wallet, attempt).value = balances_in(response);
  });
}

// Writes a new key with a time to live. It must expire, but not early.
void ObjectLoad::put_short_lived(Actor& actor) {
  const std::string key = fmt::format("brief{}.{}", to_string(actor.node), ++actor.tags);
  caller::Operation made = operation(Verb::put, key);
  made.value = Bytes(key);
  made.operands.ensure().ttl = options_.short_ttl;
  ask(actor, std::move(made), [this, &actor, key](const Response& put, const Attempted& written) {
    if (put.outcome != Outcome::done) return;
    // Steady clocks differ a little, hence 98 %. The time to live starts when the write is
    // proposed, which is not before the client sent it.
    const Time safe = written.invoke + options_.short_ttl * 98 / 100;
    ask(actor, operation(Verb::get, key), [this, key, safe](const Response& seen, const Attempted& read) {
      if (seen.outcome == Outcome::done && !seen.found && read.complete < safe) expired_early_.push_back(key);
    });
  });
}

// A read at ONE from the client's own node must return at least the client's latest write, whatever
// role the replica has: the client sends its token.
void ObjectLoad::read_own(Actor& actor) {
  const std::string key = fmt::format("own.{}", to_string(actor.node));
  caller::Operation made = operation(Verb::put, key);
  const auto number = static_cast<std::int64_t>(++actor.tags);
  made.value = Bytes(std::to_string(number));
  ask(actor, std::move(made), [this, &actor, key, number](const Response& put, const Attempted&) {
    if (put.outcome != Outcome::done) return;
    const std::uint64_t version = put.version.version;
    caller::Operation read = operation(Verb::get, key);
    read.level = Level::one;
    ask(actor, std::move(read), [this, key, number, version](const Response& seen, const Attempted&) {
      if (seen.outcome != Outcome::done || (seen.found && seen.version.version >= version)) return;
      stale_reads_.push_back(fmt::format("key {} was set to {}, but the same client then read {}", key, number,
                                         seen.found ? seen.value.to_string() : "nothing"));
    });
  });
}

// Writes new keys in one partition, then deletes them all with one range delete.
void ObjectLoad::erase_range(Actor& actor) {
  const std::string prefix = fmt::format("{{heap{}.{}}}", to_string(actor.node), ++actor.tags);
  caller::Operation made = operation(Verb::txn, prefix + "0");
  for (std::int64_t i = 0; i < 3; ++i)
    made.operands.ensure().then_steps.push_back(put_step(prefix + std::to_string(i), i));
  const auto keyspace = cluster_.keyspace(options_.keyspace);
  if (!keyspace) return;
  const PartitionId partition = topology::place(*keyspace, prefix + "0").id;
  ask(actor, std::move(made), [this, &actor, prefix, partition](const Response& put, const Attempted&) {
    if (put.outcome != Outcome::done) return;
    ask(actor, range_of(Verb::del_range, prefix, partition),
        [this, &actor, prefix, partition](const Response& erased, const Attempted&) {
          if (erased.outcome != Outcome::done) return;
          ask(actor, range_of(Verb::scan, prefix, partition), [this, prefix](const Response& left, const Attempted&) {
            if (left.outcome == Outcome::done && left.results && !left.results->items.empty())
              stale_reads_.push_back(fmt::format("{} still existed after its range was deleted",
                                                 left.results->items.front().key.to_string()));
          });
        });
  });
}

caller::Operation ObjectLoad::range_of(Verb verb, const std::string& prefix, PartitionId partition) const {
  caller::Operation made = operation(verb, prefix);
  made.operands.ensure().range_end = Bytes(prefix + '~');
  made.partition = partition;
  return made;
}

void ObjectLoad::judge_expiry(Actor& actor, std::vector<std::string>& failures) {
  if (!expired_early_.empty())
    failures.push_back(fmt::format("{}: {} expired before its TTL", options_.keyspace, expired_early_.front()));
  const auto keyspace = cluster_.keyspace(options_.keyspace);
  if (!keyspace) return failures.push_back(options_.keyspace + ": no node knows the keyspace at the end of the run");
  for (const topology::Partition& partition : keyspace->partitions) judge_expiry(actor, partition.id, failures);
}

void ObjectLoad::judge_expiry(Actor& actor, PartitionId partition, std::vector<std::string>& failures) {
  caller::Operation scan = operation(Verb::scan, "brief");
  scan.partition = partition;
  scan.operands.ensure().range_end = Bytes("brief~");
  scan.operands.ensure().keys_only = true;
  std::optional<Response> left;
  const auto nothing_is_left = [&] {
    left = ask_and_wait(actor, scan);
    return left && left->outcome == Outcome::done && left->results && left->results->items.empty();
  };
  if (cluster_.wait(nothing_is_left, object_patience)) return;
  failures.push_back(fmt::format("{}: keys still exist long after their TTL: {}", options_.keyspace,
                                 !left || left->outcome != Outcome::done ? "no answer"
                                 : left->results && !left->results->items.empty()
                                     ? left->results->items.front().key.to_string()
                                     : "no results"));
}

void ObjectLoad::lock(Actor& actor) {
  caller::Operation made = operation(Verb::lock, "lock");
  made.value = Bytes(fmt::format("{}/{}", to_string(actor.node), ++actor.tags));
  made.operands.ensure().ttl = options_.lease;
  const std::string holder = made.value.to_string();
  ask(actor, std::move(made), [this, &actor, holder](const Response& response, const Attempted& attempt) {
    if (response.outcome != Outcome::done) return;
    check::Operation& op = record(check::Kind::lock, "lock", attempt);
    op.value = holder;
    op.revision = response.version.create_revision.value();
    op.ttl = options_.lease;
    actor.holding = holder;
  });
}

void ObjectLoad::unlock(Actor& actor) {
  const std::string holder = std::exchange(actor.holding, {});
  if (random().chance(0.3)) return;  // it never unlocks; the lease ends
  record(check::Kind::unlock, "lock", {.outcome = Outcome::unknown, .invoke = cluster_.world().now()}).value = holder;
  caller::Operation made = operation(Verb::unlock, "lock");
  made.value = Bytes(holder);
  ask(actor, std::move(made), [](const Response&, const Attempted&) {});
}

void ObjectLoad::judge(std::vector<std::string>& failures) {
  const auto take = [&](const std::vector<std::string>& found) {
    for (const std::string& sentence : found) failures.push_back(options_.keyspace + ": " + sentence);
  };
  Actor& actor = *actors_.front();
  check::FinalState end;
  const auto read = [&](const std::string& key) {
    const auto got = ask_and_wait(actor, operation(Verb::get, key));
    if (got && got->outcome == Outcome::done && got->found) end[key] = {got->value.to_string()};
    if (got && got->outcome == Outcome::done) return true;
    failures.push_back(options_.keyspace + ": " + key +
                       " could not be read at the end: " + (got ? got->why : "no answer"));
    return false;
  };
  // The other checks would only repeat these failures.
  for (std::uint64_t i = 0; i < counter_count; ++i) {
    if (!read(fmt::format("counter{}", i))) return;
  }
  for (std::uint64_t i = 0; i < list_count; ++i) {
    if (!read(fmt::format("list{}", i))) return;
  }
  const auto accounts_at_end = ask_and_wait(actor, accounts());
  if (accounts_at_end && accounts_at_end->outcome == Outcome::done) end[wallet] = {balances_in(*accounts_at_end)};
  std::vector<std::string> broken;
  for (const check::ObjectFinding& found : check::check_objects(records_, options_.keyspace, &end).findings)
    broken.push_back(fmt::format("{} {}: {}", check::to_string(found.model), found.finding.key, found.finding.reason));
  take(broken);
  take(stale_reads_);
  judge_expiry(actor, failures);
}

}  // namespace rift::chaos::storm
