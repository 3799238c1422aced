#include "chaos/storm/loads/merge_load.h"

#include <fmt/format.h>

#include "topology/owners.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using topology::Merge;

constexpr std::uint64_t first_merge_sink = 600'000;  // no other client uses these
constexpr Duration merge_period = milliseconds(12);
constexpr Duration merge_timeout = milliseconds(800);
constexpr Duration last_read_timeout = std::chrono::seconds(10);
constexpr std::uint64_t shared_keys = 12;
constexpr std::size_t roaming_clients = 2;
constexpr const char* probe_key = "probe";

std::string name_of(const caller::Operation& operation) {
  return fmt::format("{} {}", operation.keyspace, operation.key.view());
}

std::set<std::string> elements_in(const auto& response, Merge merge) {
  std::set<std::string> elements;
  if (!response.found) return elements;
  if (merge == Merge::lww) return {response.value.to_string()};
  if (merge == Merge::counter) return increments_in(response.value.to_string());
  for (const Bytes& value : response.collection->values) elements.insert(value.to_string());
  return elements;
}

}  // namespace

MergeLoad::MergeLoad(sim::Cluster& cluster) : cluster_(cluster) {
  std::vector<NodeId> homes = cluster.ids();
  homes.insert(homes.end(), roaming_clients, NodeId());
  for (const NodeId home : homes) {
    sim::SimClient::Options options{.sink = SinkId(first_merge_sink + clients_.size()), .pinned = home, .caller = {}};
    options.caller.retry = true;
    clients_.push_back(std::make_unique<sim::SimClient>(cluster.world(), cluster.nodes(), options));
  }
}

void MergeLoad::start(Time end) {
  end_ = end;
  act_again();
}

void MergeLoad::node_down(NodeId node) {
  for (const auto& client : clients_) client->node_down(node);
}

void MergeLoad::act_again() {
  cluster_.world().after(random().between(Duration(0), 2 * merge_period), [this] {
    if (now() >= end_) return;
    const Keyspace& keyspace = keyspaces[random().below(keyspaces.size())];
    const std::uint64_t dice = random().below(10);
    if (dice < 3) {
      read(keyspace, any_key(keyspace), false);
    } else if (keyspace.merge == Merge::counter) {
      increment(keyspace);
    } else if (dice < 6) {
      add(keyspace);
    } else if (keyspace.merge == Merge::siblings) {
      replace_siblings(keyspace);
    } else {
      remove(keyspace);
    }
    act_again();
  });
}

std::string MergeLoad::any_key(const Keyspace& keyspace) {
  const auto& keys = keys_[keyspace.name];
  if (keys.empty()) return "none";
  return *std::next(keys.begin(), static_cast<std::ptrdiff_t>(random().below(keys.size())));
}

caller::Operation MergeLoad::operation(const Keyspace& keyspace, Verb verb, const std::string& key) {
  constexpr Level levels[] = {Level::one, Level::one, Level::majority, Level::majority, Level::all, Level::any};
  Level level = levels[random().below(std::size(levels) - (is_write(verb) ? 0 : 1))];
  if (!cluster_.network().geography().empty() && random().chance(0.5))
    level = random().chance(0.6) ? Level::local_majority : Level::each_majority;
  if (is_write(verb)) keys_[keyspace.name].insert(key);
  return {.keyspace = keyspace.name, .verb = verb, .level = level, .key = Bytes(key), .deadline = merge_timeout};
}

void MergeLoad::ask(const caller::Operation& operation, sim::SimClient& client, Answer answer) {
  ++open_;
  const std::string name = fmt::format("{}, verb {}", name_of(operation), static_cast<int>(operation.verb));
  client.submit(operation, [this, name, answer = std::move(answer)](const caller::Completion& completion) {
    --open_;
    const Response& response = completion.response;
    done_ += response.outcome == Outcome::done ? 1 : 0;
    cluster_.world().trace("merge", static_cast<std::uint64_t>(response.code), name);
    answer(response);
  });
}

void MergeLoad::write(const caller::Operation& operation, const Writes& writes, Answer then) {
  ask(operation, any_client(), [this, writes, then = std::move(then)](const Response& response) {
    for (ElementJudge::Write* write : writes) {
      write->complete = now();
      write->outcome = response.outcome;
      write->receipt = response.receipt;
    }
    if (then) then(response);
  });
}

void MergeLoad::read(const Keyspace& keyspace, const std::string& key, bool is_final, Answer then) {
  caller::Operation get = operation(keyspace, Verb::get, key);
  if (is_final) get.level = Level::majority, get.deadline = last_read_timeout;
  const auto answer = [=, this, invoke = now(), merge = keyspace.merge,
                       then = std::move(then)](const Response& response) {
    if (response.outcome != Outcome::done) {
      if (is_final) unread_.push_back(fmt::format("{} cannot be read at the end: {}", name_of(get), response.why));
      return;
    }
    judge_.read(name_of(get), {.invoke = invoke,
                               .complete = now(),
                               .elements = elements_in(response, merge),
                               .is_strong = !is_weaker(get.level, Level::majority) && !response.receipt.degraded,
                               .is_final = is_final});
    if (then) then(response);
  };
  ask(get, is_final ? *clients_.back() : any_client(), answer);
}

// Under last-writer-wins each element has a key of its own, because it would overwrite another.
void MergeLoad::add(const Keyspace& keyspace) {
  const std::string element = fmt::format("e{}", ++elements_);
  const std::string key = keyspace.merge == Merge::lww ? element : fmt::format("k{}", random().below(shared_keys));
  caller::Operation add = operation(keyspace, keyspace.merge == Merge::set ? Verb::add : Verb::put, key);
  if (keyspace.merge == Merge::set) {
    add.operands.ensure().elements = {element};
  } else {
    add.value = element;
  }
  write(add, {&judge_.add(name_of(add), element, now())}, [=, this, name = keyspace.name](const Response& response) {
    if (response.outcome == Outcome::not_done) return;
    added_[name].push_back({key, element, response.outcome == Outcome::done ? response.version : Version()});
  });
}

void MergeLoad::remove(const Keyspace& keyspace) {
  auto& added = added_[keyspace.name];
  if (added.empty()) return;
  std::swap(added[random().below(added.size())], added.back());
  const Added chosen = std::move(added.back());
  added.pop_back();
  const bool is_set = keyspace.merge == Merge::set;
  caller::Operation remove = operation(keyspace, is_set ? Verb::remove : Verb::del, chosen.key);
  if (is_set) remove.operands.ensure().elements = {chosen.element};
  const bool gathers = is_set && !is_weaker(remove.level, Level::majority);
  const bool finds_it = gathers && judge_.is_on_a_majority(name_of(remove), chosen.element);
  if (!finds_it) remove.seen = chosen.version;
  ElementJudge::Write& removal = judge_.remove(name_of(remove), chosen.element, now());
  removal.has_seen = finds_it || remove.seen != Version{};
  write(remove, {&removal});
}

void MergeLoad::replace_siblings(const Keyspace& keyspace) {
  const std::string key = any_key(keyspace);
  read(keyspace, key, false, [this, &keyspace, key](const Response& found) {
    if (!found.collection) return;
    caller::Operation replace = operation(keyspace, random().chance(0.5) ? Verb::put : Verb::del, key);
    replace.operands.ensure().context = found.collection->context;
    Writes writes;
    for (const Bytes& value : found.collection->values)
      writes.push_back(&judge_.remove(name_of(replace), value.to_string(), now()));
    if (replace.verb == Verb::put) {
      replace.value = fmt::format("e{}", ++elements_);
      writes.push_back(&judge_.add(name_of(replace), replace.value.to_string(), now()));
    }
    write(replace, writes);
  });
}

void MergeLoad::increment(const Keyspace& keyspace) {
  const std::uint64_t number = increments_++;
  const std::uint64_t digit = number % increments_per_key;
  caller::Operation increment = operation(keyspace, Verb::increment, fmt::format("c{}", number / increments_per_key));
  increment.operands.ensure().delta = std::int64_t{1} << (2 * digit);
  const bool has_id = random().chance(0.6);
  if (has_id) increment.request_id = fmt::format("id{}", number);
  send_increment(increment, fmt::format("4^{}", digit), has_id ? static_cast<int>(random().below(3)) : 0);
}

void MergeLoad::send_increment(const caller::Operation& increment, const std::string& element, int repeats) {
  write(increment, {&judge_.add(name_of(increment), element, now())}, [=, this](const Response&) {
    if (repeats > 0) send_increment(increment, element, repeats - 1);
  });
}

void MergeLoad::note_backup(const Keyspace& keyspace, const std::vector<DumpRecord>& records, Time began) {
  std::map<std::string, std::set<std::string>> found;
  for (const std::string& key : keys_[keyspace.name]) found.try_emplace(key);
  for (const DumpRecord& record : records)
    found[record.item.key.to_string()] = elements_in(record.item, keyspace.merge);
  found.erase(probe_key);
  for (const auto& [key, elements] : found) {
    judge_.read(fmt::format("{} {}", keyspace.name, key),
                {.invoke = began, .complete = now(), .elements = elements, .is_strong = true, .name = "a backup"});
  }
}

std::string MergeLoad::find_refusal() {
  const auto refusal = std::make_shared<std::string>();
  for (const NodeId member : topology::active_members(*cluster_.catalog())) {
    if (member.value() > clients_.size() - roaming_clients) continue;
    for (const Keyspace& keyspace : keyspaces) {
      caller::Operation probe{.keyspace = keyspace.name,
                              .verb = Verb::put,
                              .level = Level::all,
                              .key = probe_key,
                              .deadline = merge_timeout};
      if (keyspace.merge == Merge::set) probe.verb = Verb::add, probe.operands.ensure().elements = {"e"};
      if (keyspace.merge == Merge::counter) probe.verb = Verb::increment, probe.operands.ensure().delta = 1;
      ask(probe, *clients_[member.value() - 1], [refusal](const Response& response) {
        if (response.outcome != Outcome::done) *refusal = "a write is still refused: " + response.why;
      });
    }
  }
  return cluster_.wait([this] { return open_ == 0; }, last_read_timeout) ? *refusal : "a write got no response";
}

void MergeLoad::judge(const Harmed& harmed, std::vector<std::string>& failures) {
  for (const Keyspace& keyspace : keyspaces) {
    for (const std::string& key : keys_[keyspace.name]) read(keyspace, key, true);
  }
  if (!cluster_.wait([this] { return open_ == 0; }, 2 * last_read_timeout))
    failures.push_back("the final reads got no response");
  if (!unread_.empty()) failures.push_back(unread_.front());
  judge_.judge(harmed, failures);
}

}  // namespace rift::chaos::storm
