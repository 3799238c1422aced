#include "client/batch.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/limits.h"
#include "base/steady.h"
#include "client/time_limit.h"
#include "kv/map_age.h"

namespace rift::client {
namespace {

// At least 1 ms, because a deadline of 0 means the default.
Duration left_until(Time until) { return std::max<Duration>(until - steady_now(), std::chrono::milliseconds(1)); }

// Returns the answer that decides the outcome of the whole: the first unknown one, else the first
// that is not done. Relies on the order of the values of Outcome.
Answer& worst_of(std::vector<Answer>& answers) {
  return *std::max_element(answers.begin(), answers.end(),
                           [](const Answer& a, const Answer& b) { return a.outcome < b.outcome; });
}

// A token is a log index of one partition; another partition might never reach it.
Response refuse_token(std::size_t partitions) {
  return refuse(
      {}, Code::invalid,
      fmt::format("a read token is valid for one partition, but this request reads {} partitions", partitions),
      "set ClientOptions::read_own, which keeps a token for each partition");
}

// Of the answers of several partitions, returns the one whose receipt promises the least. That
// receipt holds for the whole read.
Answer& weakest_of(std::vector<Answer>& answers) {
  return *std::min_element(answers.begin(), answers.end(), [](const Answer& first, const Answer& second) {
    const Receipt& a = first.receipt;
    const Receipt& b = second.receipt;
    if (a.degraded != b.degraded) return a.degraded;
    if (a.reached != b.reached) return is_weaker(a.reached, b.reached);
    return a.staleness_bound.value_or(Duration::max()) > b.staleness_bound.value_or(Duration::max());
  });
}

// For each partition, the positions of its keys in the request.
using KeysByPartition = std::map<PartitionId, std::vector<std::size_t>>;

struct MultiGet : std::enable_shared_from_this<MultiGet> {
  MultiGet(Batch common, std::vector<std::string> asked, Client::Callback then)
      : batch(std::move(common)), keys(std::move(asked)), done(std::move(then)) {}

  KeysByPartition group(const topology::Keyspace* keyspace) const {
    KeysByPartition made;
    const bool is_placed = keyspace != nullptr && !keyspace->partitions.empty();
    for (std::size_t i = 0; i < keys.size(); ++i)
      made[is_placed ? topology::place(*keyspace, keys[i]).id : PartitionId()].push_back(i);
    return made;
  }

  void read(KeysByPartition planned) {
    groups = std::move(planned);
    if (batch.pattern.token != 0 && groups.size() > 1) return batch.runner.answer(refuse_token(groups.size()), done);
    std::vector<caller::Operation> operations;
    for (const auto& [partition, positions] : groups) {
      Operands& operands =
          operations.emplace_back(batch.next(Verb::multi_get, keys[positions.front()])).operands.ensure();
      for (const std::size_t position : positions) operands.then_steps.push_back(Step{.key = Bytes(keys[position])});
    }
    execute_all(batch.runner, std::move(operations),
                [self = shared_from_this()](std::vector<Answer> answers) { self->take(std::move(answers)); });
  }

  void take(std::vector<Answer> answers) {
    Answer& worst = worst_of(answers);
    if (worst.is_done()) return done(join(std::move(answers)));
    if (worst.code != Code::invalid || std::exchange(has_planned_again, true)) return done(std::move(worst));
    // The nodes refused the partitions of this map. If the keyspace was dropped and created again,
    // plan once more with a fresh map.
    batch.runner.refresh_map(batch.until, [self = shared_from_this(), refusal = std::move(worst)](const Answer&) {
      KeysByPartition fresh = self->group(self->batch.runner.catalog()->find(self->batch.pattern.keyspace));
      if (fresh == self->groups) return self->done(refusal);
      self->read(std::move(fresh));
    });
  }

  Answer join(std::vector<Answer> answers) const {
    std::vector<Item> items(keys.size());
    std::size_t answer = 0;
    for (const auto& [partition, positions] : groups) {
      std::vector<Item>& found = answers[answer++].results.ensure().items;
      for (std::size_t i = 0; i < std::min(positions.size(), found.size()); ++i)
        items[positions[i]] = std::move(found[i]);
    }
    Answer whole = std::move(weakest_of(answers));
    whole.results->items = std::move(items);
    if (answers.size() > 1) whole.results->revision = Revision();  // each partition has its own
    return whole;
  }

  const Batch batch;
  const std::vector<std::string> keys;
  const Client::Callback done;
  KeysByPartition groups;
  bool has_planned_again = false;
};

// `last` is the last answer of a node, for its receipt.
void read_on(const Batch& batch, caller::Scan& scan, Answer last, const Client::Callback& done) {
  // A page may contain deleted keys only. Then ask for the next one.
  last.results.emplace().items = scan.page();
  if (!last.results->items.empty() || scan.is_over()) {
    const auto revisions = scan.revisions();
    if (revisions.size() == 1) last.results->revision = revisions.begin()->second;
    return done(std::move(last));
  }
  next_page(batch.renewed(), scan, done);
}

struct RangeDelete : std::enable_shared_from_this<RangeDelete> {
  RangeDelete(Batch common, Bytes from, Bytes to, Client::Callback then)
      : batch(std::move(common)), first(std::move(from)), end(std::move(to)), done(std::move(then)) {}

  void erase_from(const Bytes& key) {
    caller::Operation operation = batch.renewed().next(Verb::del_range, key);
    operation.operands.ensure().range_end = end;
    operation.partition = partitions[finished];
    batch.runner.submit(std::move(operation),
                        [self = shared_from_this(), key](Answer answer) { self->take(key, std::move(answer)); });
  }

  void take(const Bytes& key, Answer answer) {
    Results& results = answer.results.ensure();
    deleted += results.deleted;
    results.deleted = deleted;
    // Keys were already deleted, so "not done" would be wrong. So would the code of a refusal: it
    // promises that nothing happened.
    if (!answer.is_done() && deleted > 0) {
      answer.why = fmt::format("the range may be partly deleted: {}: {}; keys deleted so far: {}",
                               to_string(answer.code), answer.why, deleted);
      if (took_no_effect(answer.code)) answer.code = Code::timeout;
      answer.outcome = Outcome::unknown;
    }
    if (!answer.is_done()) return done(std::move(answer));
    if (batch.on_step) batch.on_step(deleted);
    if (!results.next_key.empty()) return erase_from(results.next_key);
    // A deduplicated answer may have lost its next_key, unless `succeeded` says otherwise. Only a
    // new operation shows what is left.
    if (answer.receipt.duplicate && !results.succeeded) return erase_from(key);
    if (++finished < partitions.size()) return erase_from(first);
    done(std::move(answer));
  }

  const Batch batch;
  const Bytes first;
  const Bytes end;
  const Client::Callback done;
  std::vector<PartitionId> partitions;
  std::size_t finished = 0;  // partitions
  std::uint64_t deleted = 0;
};

struct BatchLoad : std::enable_shared_from_this<BatchLoad> {
  BatchLoad(Runner& owner, caller::Operation common, const Pairs& all)
      : runner(owner), pattern(std::move(common)), pairs(all) {}

  void go_on() {
    // If `each` has ended the client, the last answers were taken inside that call.
    if (ended == pairs.size() && done) return std::exchange(done, {})(Answer());
    for (; started < pairs.size() && started - ended < Client::put_all_in_flight; ++started) {
      const std::size_t bytes = pairs[started].first.size() + pairs[started].second.size();
      if (started > ended && open_bytes + bytes > Client::put_all_bytes_in_flight) return;
      open_bytes += bytes;
      caller::Operation operation = pattern;
      operation.key = pairs[started].first;
      operation.value = pairs[started].second;
      if (adjust) adjust(started, operation);
      runner.submit(std::move(operation), [self = shared_from_this(), index = started, bytes](Answer answer) {
        self->open_bytes -= bytes;
        self->take(index, std::move(answer));
      });
    }
  }

  void take(std::size_t index, Answer answer) {
    ++ended;
    each(index, std::move(answer));
    // A client that closes would drop the callbacks of further puts.
    for (; runner.is_stopping() && started < pairs.size(); ++ended) each(started++, answer_of(Runner::closing()));
    go_on();
  }

  Runner& runner;
  const caller::Operation pattern;
  const Pairs& pairs;
  std::function<void(std::size_t, Answer)> each;
  Client::Adjust adjust;
  Client::Callback done;
  std::size_t started = 0;
  std::size_t ended = 0;
  std::size_t open_bytes = 0;
};

}  // namespace

Batch::Batch(Runner& owner, caller::Operation common)
    : runner(owner),
      pattern(std::move(common)),
      until(steady_now() + bounded(pattern.deadline > Duration::zero() ? pattern.deadline : owner.deadline())) {}

caller::Operation Batch::next(Verb verb, Bytes key) const {
  caller::Operation operation = pattern;
  operation.verb = verb;
  operation.key = std::move(key);
  operation.deadline = left_until(until);
  return operation;
}

Batch Batch::renewed() const {
  Batch fresh(runner, pattern);
  fresh.on_step = on_step;
  return fresh;
}

void with_keyspace(const Batch& batch, std::function<void(const topology::Keyspace&)> then, Client::Callback refused) {
  const auto is_known = [&runner = batch.runner, name = batch.pattern.keyspace, then = std::move(then)] {
    const auto map = runner.catalog();
    const topology::Keyspace* keyspace = map->find(name);
    if (keyspace == nullptr || keyspace->partitions.empty()) return false;
    then(*keyspace);
    return true;
  };
  if (is_known()) return;
  batch.runner.refresh_map(batch.until, [batch, is_known, refused = std::move(refused)](Answer fetched) {
    if (!fetched.is_done()) return refused(std::move(fetched));
    if (!is_known()) refused(answer_of(refuse_unknown_keyspace({}, batch.pattern.keyspace, batch.runner.map_age())));
  });
}

void execute_all(Runner& runner, std::vector<caller::Operation> operations,
                 std::function<void(std::vector<Answer>)> done) {
  if (operations.empty()) return runner.answer({}, [done = std::move(done)](const Answer&) { done({}); });
  struct All {
    std::vector<Answer> answers;
    std::size_t missing;
    std::function<void(std::vector<Answer>)> done;
  };
  const auto all =
      std::make_shared<All>(All{std::vector<Answer>(operations.size()), operations.size(), std::move(done)});
  for (std::size_t i = 0; i < operations.size(); ++i) {
    runner.submit(std::move(operations[i]), [all, i](Answer answer) {
      all->answers[i] = std::move(answer);
      if (--all->missing == 0) all->done(std::move(all->answers));
    });
  }
}

void multi_get(const Batch& batch, std::vector<std::string> keys, Client::Callback done) {
  if (keys.empty()) return batch.runner.answer(refuse({}, Code::invalid, "no keys to read"), std::move(done));
  const auto read = std::make_shared<MultiGet>(batch, std::move(keys), done);
  with_keyspace(
      batch, [read](const topology::Keyspace& keyspace) { read->read(read->group(&keyspace)); }, std::move(done));
}

void next_page(const Batch& batch, caller::Scan& scan, Client::Callback done) {
  const std::size_t partition_count = scan.revisions().size();
  if (batch.pattern.token != 0 && partition_count > 1)
    return batch.runner.answer(refuse_token(partition_count), std::move(done));
  std::vector<caller::Operation> operations = scan.wanted();
  std::vector<PartitionId> partitions;
  for (caller::Operation& operation : operations) {
    operation.deadline = left_until(batch.until);
    operation.token = batch.pattern.token;
    operation.retry = batch.pattern.retry;
    partitions.push_back(operation.partition);
  }
  // The page may also hold keys from earlier answers, of which only the requested bound is known.
  const bool is_mixed = !operations.empty() && operations.size() < partition_count;
  const Duration bound = is_mixed ? operations.front().max_staleness : Duration();
  execute_all(batch.runner, std::move(operations),
              [batch, &scan, partitions, bound, done = std::move(done)](std::vector<Answer> answers) {
                if (answers.empty()) return read_on(batch, scan, {}, done);
                if (Answer& worst = worst_of(answers); !worst.is_done()) return done(std::move(worst));
                for (std::size_t i = 0; i < answers.size(); ++i)
                  scan.take(partitions[i], std::move(answers[i].results.ensure()));
                if (batch.on_step) batch.on_step(0);
                Answer& weakest = weakest_of(answers);
                if (bound > Duration::zero()) {
                  weakest.receipt.reached = Level::one;
                  weakest.receipt.asked = Level::one;
                  weakest.receipt.read_path = ReadPath::local;
                  weakest.receipt.staleness_bound = bound;
                }
                read_on(batch, scan, std::move(weakest), done);
              });
}

void del_range(const Batch& batch, Bytes first, Bytes end, Client::Callback done) {
  const auto erasing = std::make_shared<RangeDelete>(batch, std::move(first), std::move(end), done);
  const auto begin = [erasing](const topology::Keyspace& keyspace) {
    for (const topology::Partition& partition : keyspace.partitions) erasing->partitions.push_back(partition.id);
    erasing->erase_from(erasing->first);
  };
  with_keyspace(batch, begin, std::move(done));
}

void put_all(Runner& runner, caller::Operation pattern, const Pairs& pairs,
             std::function<void(std::size_t, Answer)> each, Client::Callback done, Client::Adjust adjust) {
  const auto load = std::make_shared<BatchLoad>(runner, std::move(pattern), pairs);
  load->each = std::move(each);
  load->adjust = std::move(adjust);
  load->done = std::move(done);
  runner.answer({}, [load](const Answer&) { load->go_on(); });  // its state belongs to that thread
}

}  // namespace rift::client
