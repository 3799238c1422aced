#include "chaos/storm/loads/redis_load.h"

#include <array>

#include <fmt/format.h>

#include "topology/owners.h"

namespace rift::chaos::storm {
namespace {

constexpr SinkId counting_sink{700'002};  // no other client uses it
constexpr Duration redis_period = std::chrono::milliseconds(30);
constexpr Duration redis_timeout = std::chrono::seconds(2);

void end_write(ElementJudge::Write& write, Outcome outcome, Time now) {
  write.outcome = outcome;
  write.complete = now;
  write.receipt.asked = Level::majority;
}

std::string missed_change(const std::string& tag) {
  return fmt::format("EXEC succeeded although the key {}lock was modified after WATCH", tag);
}

}  // namespace

topology::KeyspaceSpec RedisLoad::keyspace() {
  return {.name = "cache", .mode = Mode::cp, .copies = 3, .partitions = 2, .redis_db = 0};
}

RedisLoad::RedisLoad(sim::Cluster& cluster)
    : cluster_(cluster),
      map_(std::make_shared<const topology::Catalog>(*cluster.catalog())),
      client_(cluster.world(), cluster.nodes(), {.sink = counting_sink, .pinned = {}, .caller = {}}),
      nodes_(cluster.ids()) {}

void RedisLoad::start(Time end) {
  cluster_.world().after(random().between(Duration(0), 2 * redis_period), [this, end] {
    if (now() >= end) return;
    act();
    if (random().chance(0.5)) collections_.act();
    if (has_bulk_ && random().chance(0.2)) multis_.act();
    start(end);
  });
}

void RedisLoad::act() {
  const std::uint64_t dice = random().below(9);
  if (dice == 0) return add_and_remove("set", "SADD set {}", "SREM set {}");
  if (dice == 1) return add_and_remove("keys", "SET {} 1", "DEL {}");
  if (dice == 2) return read_set();
  if (dice == 3) return scan(now(), {}, {});
  if (dice == 4) return read_counter(increments_ / increments_per_key);
  if (dice < 7) return increment();
  random().chance(0.1) ? watch_across_compaction() : race_with_watch();
}

SimRedisPort* RedisLoad::any_port() {
  const NodeId id = nodes_[random().below(nodes_.size())];
  if (!cluster_.node(id).is_up()) return nullptr;
  auto& ports = ports_[id];
  return !ports.empty() && ports.back().is_up() ? &ports.back() : &ports.emplace_back(cluster_, id, map_, has_bulk_);
}

void RedisLoad::send(const std::string& commands, SimRedisPort::Done done) {
  if (SimRedisPort* port = any_port()) port->send(port->open(), commands, std::move(done));
}

void RedisLoad::write(const std::string& command, ElementJudge::Write& write, std::function<void()> if_done) {
  send(command, [this, &write, if_done = std::move(if_done)](const Lines& reply) {
    if (reply[0].starts_with("-UNKNOWN")) return;
    end_write(write, reply[0].starts_with('-') ? Outcome::not_done : Outcome::done, now());
    if (write.outcome == Outcome::done && if_done) if_done();
  });
}

void RedisLoad::add_and_remove(const std::string& key, const char* add, const char* remove) {
  const std::string element = fmt::format("e{}", ++names_);
  write(fmt::format(fmt::runtime(add), element), judge_.add(key, element, now()), [=, this] {
    if (random().chance(0.5)) write(fmt::format(fmt::runtime(remove), element), judge_.remove(key, element, now()));
  });
}

void RedisLoad::increment() {
  const std::string key = fmt::format("c{}", increments_ / increments_per_key);
  const std::uint64_t digit = increments_++ % increments_per_key;
  const std::int64_t delta = std::int64_t{1} << (2 * digit);
  const std::string element = fmt::format("4^{}", digit);
  if (random().chance(0.5)) return write(fmt::format("INCRBY {} {}", key, delta), judge_.add(key, element, now()));
  caller::Operation increment{
      .keyspace = keyspace().name, .verb = Verb::increment, .key = Bytes(key), .deadline = redis_timeout};
  increment.operands.ensure().delta = delta;
  increment.request_id = fmt::format("id{}", increments_);
  const auto attempt = [=, this] {
    client_.submit(increment, [this, &write = judge_.add(key, element, now())](const caller::Completion& done) {
      end_write(write, done.response.outcome, now());
    });
  };
  attempt();
  cluster_.world().after(random().between(Duration(0), redis_timeout), attempt);
}

void RedisLoad::note_read(const std::string& key, Time invoke, std::set<std::string> elements) {
  ++reads_;
  judge_.read(key, {.invoke = invoke, .complete = now(), .elements = std::move(elements), .is_strong = true});
}

void RedisLoad::read_set() {
  send("SMEMBERS set", [this, invoke = now()](const Lines& reply) {
    if (reply[0].starts_with('*')) note_read("set", invoke, {reply.begin() + 1, reply.end()});
  });
}

void RedisLoad::read_counter(std::uint64_t number) {
  const std::string key = fmt::format("c{}", number);
  send("GET " + key, [this, key, invoke = now()](const Lines& reply) {
    if (!reply[0].starts_with('-')) note_read(key, invoke, increments_in(reply[0] == "$-1" ? "0" : reply[0]));
  });
}

void RedisLoad::scan(Time invoke, const Bytes& cursor, std::set<std::string> keys) {
  SimRedisPort* port = any_port();
  if (port == nullptr) return;
  Request page;
  page.keyspace = keyspace().name;
  page.verb = Verb::scan;
  page.key = "e";
  page.budget = redis_timeout;
  page.operands = Operands{.range_end = "f", .keys_max = 5, .cursor = cursor};
  port->submit(page, [this, invoke, cursor, keys = std::move(keys)](const Response& response) mutable {
    if (response.outcome != Outcome::done) {
      if (now() - invoke < redis_timeout)
        cluster_.world().after(4 * redis_period, [=, this] { scan(invoke, cursor, keys); });
      return;
    }
    const Results& results = *response.results;
    for (const Item& item : results.items) keys.insert(item.key.to_string());
    results.next_key.empty() ? note_read("keys", invoke, keys) : scan(invoke, results.next_key, keys);
  });
}

// Without a hash tag, half of the transactions span both partitions.
std::string RedisLoad::new_tag() { return has_bulk_ ? fmt::format("w{}", ++names_) : fmt::format("{{{}}}", ++names_); }

// If the rival has set the watched key and then finds no result, the EXEC must fail.
void RedisLoad::race_with_watch() {
  SimRedisPort* port = any_port();
  if (port == nullptr) return;
  const std::string tag = new_tag();
  const auto wins_with = [this, tag, winners = std::make_shared<int>(0)](const Lines& expected, const char* mark) {
    return [=, this](const Lines& reply) {
      if (reply != expected) return;
      MARK(&cluster_.world().recorder(), mark);
      if (++*winners == 2) failures_.push_back(missed_change(tag));
    };
  };
  const redis::SessionId session = port->open();
  port->send(session, fmt::format("WATCH {}lock", tag), [=, this](const Lines&) {
    port->send(session, fmt::format("MULTI\nSET {}result 1\nEXEC", tag),
               wins_with({"+OK", "+QUEUED", "*1", "+OK"}, "sim.exec_won"));
    send(fmt::format("SET {0}lock 1\nGET {0}result\nDEL {0}lock", tag),
         wins_with({"+OK", "$-1", ":1"}, "sim.exec_lost"));
  });
}

// The watched key comes and goes, and its tombstone is compacted. The EXEC must still fail.
void RedisLoad::watch_across_compaction() {
  SimRedisPort* port = any_port();
  if (port == nullptr) return;
  const std::string tag = new_tag();
  const redis::SessionId session = port->open();
  // The queued command decides by which path EXEC reads the watched key.
  constexpr std::array commands = {"INCR", "GET", "TTL"};
  const auto exec = [=, this, command = commands.at(random().below(commands.size()))] {
    port->send(session, fmt::format("MULTI\n{} {}result\nEXEC", command, tag), [=, this](const Lines& reply) {
      if (reply.at(2) == "*-1") MARK(&cluster_.world().recorder(), "sim.exec_lost_after_compaction");
      if (reply.at(2) == "*1") failures_.push_back(missed_change(tag));
    });
  };
  port->send(session, fmt::format("WATCH {}lock", tag), [=, this](const Lines&) {
    send(fmt::format("SET {0}lock 1\nDEL {0}lock", tag), [=, this](const Lines& reply) {
      if (reply == Lines{"+OK", ":1"}) compact_past(tag + "lock", exec);
    });
  });
}

void RedisLoad::compact_past(const std::string& key, const std::function<void()>& then) {
  caller::Operation operation{.keyspace = keyspace().name, .key = Bytes(key), .deadline = redis_timeout};
  client_.submit(operation, [=, this](const caller::Completion& read) {
    caller::Operation compact{.keyspace = operation.keyspace, .verb = Verb::compact, .deadline = redis_timeout};
    compact.partition = topology::place(map_->keyspaces.at(operation.keyspace), key).id;
    compact.operands.ensure().revision = read.response.version.modify_revision;
    client_.submit(compact, [then](const caller::Completion&) { then(); });
  });
}

void RedisLoad::judge(std::vector<std::string>& failures) {
  nodes_ = topology::active_members(*cluster_.catalog());
  const std::uint64_t counters = increments_ / increments_per_key + 1;
  const std::uint64_t reads_wanted = reads_ + 2 + counters;
  read_set();
  scan(now(), {}, {});
  for (std::uint64_t number = 0; number < counters; ++number) read_counter(number);
  if (!cluster_.wait([&] { return reads_ >= reads_wanted; }, 2 * redis_timeout))
    failures.push_back("the Redis keyspace cannot be read at the end");
  if (!failures_.empty()) failures.push_back(failures_.front());
  collections_.judge(failures);
  if (has_bulk_) multis_.judge(failures);
  judge_.judge({}, failures);
}

}  // namespace rift::chaos::storm
