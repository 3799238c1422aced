#include "redis/ap_jobs.h"

#include <algorithm>
#include <memory>
#include <optional>

#include <fmt/format.h>

#include "base/text.h"
#include "topology/durability.h"

namespace rift::redis {
namespace {

using topology::Merge;

// The request that a write becomes; nothing if there is none.
std::optional<Verb> verb_of(const Invocation& invocation) {
  const std::string_view name = invocation.command->name;
  if ((invocation.flags & Command::is_blind) != 0 && invocation.keys.size() == 1) return Verb::put;
  if (name == "del" || name == "unlink") return Verb::del;
  if (name == "incr" || name == "incrby" || name == "decr" || name == "decrby") return Verb::increment;
  if (name == "sadd") return Verb::add;
  if (name == "srem") return Verb::remove;
  return std::nullopt;
}

Error unsupported(const std::string& why) { return {Code::unsupported, "UNSUPPORTED " + why}; }

// One job, from its read to its last write. The callbacks of its requests share it.
struct Run : std::enable_shared_from_this<Run> {
  Run(Job given, const topology::Keyspace& in, StoreCalls& calls, Rng& rng)
      : job(std::move(given)), keyspace(in.name), merge(in.merge), store(calls), random(rng) {}

  const Invocation& invocation() const { return job.invocations.front(); }
  Request request_for(Verb verb, const Bytes& key) const;
  void read();
  Result<void> load(const Item& item);
  void run();
  void count();
  void write(Request request);
  void on_written(const Response& response);

  Job job;
  const std::string keyspace;
  const Merge merge;
  StoreCalls& store;
  Rng& random;
  Snapshot snapshot;
  Draft draft{snapshot};
  EncodedReply reply;
  std::size_t writes = 0;
  std::size_t answers = 0;
  std::size_t refusals = 0;
  std::optional<Response> failure;
};

Request Run::request_for(Verb verb, const Bytes& key) const {
  Request request;
  request.keyspace = keyspace;
  request.verb = verb;
  request.level = job.level;
  request.key = key;
  return request;
}

void Run::read() {
  const bool is_plain = job.keys.size() == 1 && !job.reads_ttl;
  Request request = is_plain ? request_for(Verb::get, job.keys[0]) : read_request(keyspace, job.keys, job.level);
  if (job.reads_ttl) request.operands->then_steps.front().tells_ttl = true;
  store.send(std::move(request), job.deadline, [this, self = shared_from_this()](Response response) {
    if (response.outcome != Outcome::done) return job.finish(error_of(response));
    if (!response.results) {
      response.results.emplace().items.push_back({.key = job.keys[0],
                                                  .found = response.found,
                                                  .value = std::move(response.value),
                                                  .collection = std::move(response.collection)});
    }
    for (const Item& item : response.results->items) {
      if (auto loaded = load(item); !loaded) return job.finish(Reply::error(loaded.error().detail));
    }
    run();
  });
}

Result<void> Run::load(const Item& item) {
  snapshot.add(item);
  if (!item.found || !item.collection) return {};
  const std::vector<Bytes>& values = item.collection->values;
  if (merge == Merge::set) {
    std::vector<Row> members;
    members.reserve(values.size());
    for (const Bytes& value : values) members.push_back(row_of({.member = value}));
    sort_rows(members);
    draft.put(item.key, Type::set, std::move(members));
  }
  if (merge == Merge::set || values.size() == 1 || job.writes) return {};
  return Failed(unsupported(fmt::format(
      "{} has {} siblings (concurrent values), which Redis commands cannot return; read them with `rift get` or an SDK",
      in_quotes(item.key), values.size())));
}

// The reply counts what the read has found. The writes go out whatever that was: another owner may
// hold more.
void Run::run() {
  JobRun result = job.run(draft, random, store.now().wall);
  if (result.was_stopped) return job.finish(Reply::error(job.refusal));
  reply = std::move(result.reply);
  if (!job.writes || reply.view().starts_with('-')) return job.done(std::move(reply));
  const Verb verb = *verb_of(invocation());
  for (const Bytes& key : job.keys) {
    Request request = request_for(verb, key);
    if (verb == Verb::put && !draft.at(key).exists()) {
      request.verb = Verb::del;  // its expiry is in the past
    } else if (verb == Verb::put) {
      request.value = encode_value({.type = Type::string, .text = draft.at(key).text});
      if (draft.at(key).ttl != Duration::zero()) request.operands.emplace().ttl = draft.at(key).ttl;
    } else if (verb != Verb::del) {
      request.operands.emplace().elements.assign(invocation().words.begin() + 2, invocation().words.end());
    }
    write(std::move(request));
  }
}

void Run::count() {
  const auto delta = delta_of(invocation().words);
  if (!delta) return job.finish(Reply::error(delta.error().detail));
  Request request = request_for(Verb::increment, job.keys[0]);
  request.operands.emplace().delta = *delta;
  write(std::move(request));
}

void Run::write(Request request) {
  ++writes;
  store.send(std::move(request), job.deadline,
             [self = shared_from_this()](const Response& response) { self->on_written(response); });
}

void Run::on_written(const Response& response) {
  if (response.outcome != Outcome::done) failure = response;
  if (response.outcome == Outcome::not_done) ++refusals;
  if (++answers < writes) return;
  if (failure) {
    if (refusals < writes) failure->outcome = Outcome::unknown;  // some keys of a DEL may be gone
    return job.finish(error_of(*failure));
  }
  if (merge != Merge::counter) return job.done(std::move(reply));
  job.finish(Reply::integer(to_integer(response.value).value_or(0)));
}

}  // namespace

Error needs_agreement(const std::string& what, const topology::Keyspace& keyspace) {
  return unsupported(fmt::format(
      "{} needs consensus, but {} is an ap keyspace, whose replicas accept writes independently; use a cp keyspace",
      ascii_upper(what), keyspace.name));
}

Result<void> check_for_ap(const Invocation& invocation, const topology::Keyspace& keyspace) {
  if ((invocation.flags & (Command::writes | Command::blocks | Command::is_script)) == 0) return {};
  const std::string name(invocation.command->name);
  const auto verb = verb_of(invocation);
  if (!verb) {
    Error refusal = needs_agreement(name == "set" ? "set nx|xx|get|keepttl" : name, keyspace);
    if (name == "set" || name == "mset" || name.ends_with("expire"))
      refusal.detail += "; an ap keyspace supports only an unconditional SET of one key, optionally with EX or PX";
    return Failed(std::move(refusal));
  }
  const Merge needed = verb == Verb::increment                  ? Merge::counter
                       : verb == Verb::put || verb == Verb::del ? Merge::lww
                                                                : Merge::set;
  if (keyspace.merge == needed || (verb == Verb::del && keyspace.merge != Merge::counter)) return {};
  return Failed(unsupported(fmt::format(
      "{} is not supported in {}, an ap keyspace with --merge {}; use a cp keyspace, or an ap keyspace with --merge {}",
      ascii_upper(name), keyspace.name, to_string(keyspace.merge), to_string(needed))));
}

void run_on_ap(Job job, const topology::Keyspace& keyspace, StoreCalls& store, Rng& random) {
  const auto run = std::make_shared<Run>(std::move(job), keyspace, store, random);
  if (run->job.writes && keyspace.merge == Merge::counter) return run->count();
  run->job.reads ? run->read() : run->run();
}

}  // namespace rift::redis
