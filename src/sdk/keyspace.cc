// The calls of Keyspace that read and write keys.
#include <algorithm>

#include <fmt/core.h>

#include "client/batch.h"
#include "sdk/access.h"

namespace riftkv {
namespace {

using detail::Access;
using rift::Verb;
using rift::caller::Operation;

Operation on_key(Operation operation, Verb verb, std::string_view key, std::string_view value = {}) {
  operation.verb = verb;
  operation.key = rift::Bytes(key);
  if (!value.empty()) operation.value = rift::Bytes(value);
  return operation;
}

Operation with_context(Operation operation, const Context& seen) {
  if (!seen.bytes().empty()) operation.operands.ensure().context = rift::Bytes(seen.bytes());
  return operation;
}

Operation with_elements(Operation operation, const Elements& elements) {
  operation.operands.ensure().elements.assign(elements.begin(), elements.end());
  return operation;
}

rift::Item item_in(const rift::Answer& answer, const rift::Bytes& key) {
  return {.key = key,
          .found = answer.found,
          .value = answer.value,
          .version = answer.version,
          .collection = answer.collection};
}

template <class T>
Answer<T> write_failure(const rift::Answer& from, const rift::Bytes& key) {
  Error error = detail::error_of(from);
  // A repeated answer may lack the value, if that was too large to be kept.
  const bool has_value = !from.receipt.duplicate || !from.value.empty();
  if (from.code == rift::Code::condition_failed) error.current = {Access::item(item_in(from, key), has_value)};
  return Access::failed<T>(std::move(error), from);
}

// A write of one key, whose result `make` takes from an answer that is done.
template <class T, class Make>
Call<T> write_call(const std::shared_ptr<detail::Core>& core, Operation operation, Make make) {
  const auto convert = [key = operation.key, make](const rift::Answer& from) {
    return from.is_done() ? Access::done<T>(make(from), from) : write_failure<T>(from, key);
  };
  return detail::call_of<T>(core, std::move(operation), convert);
}

Version version_in(const rift::Answer& answer) { return Access::version(answer.version); }

// Follows the puts of one put_all(), on the client's thread.
struct Loading {
  Pairs pairs;
  Progress progress;
  std::size_t ended = 0;
  Error error{};  // that of the first put that was not done

  void take(std::size_t index, const rift::Answer& answer) {
    if (!answer.is_done()) {
      const Error one = detail::error_of(answer);
      if (error.unwritten.empty()) error = one;
      error.unwritten.push_back({.index = index, .outcome = one.outcome, .code = one.code});
    }
    ++ended;
    if (progress) progress(ended);
  }
  Answer<std::size_t> whole() {
    auto& unwritten = error.unwritten;
    if (unwritten.empty()) return Access::done(pairs.size());
    std::sort(unwritten.begin(), unwritten.end(), [](const auto& a, const auto& b) { return a.index < b.index; });
    const auto refused = std::count_if(unwritten.begin(), unwritten.end(),
                                       [](const Error::Pair& pair) { return pair.outcome == Outcome::not_done; });
    error.outcome = static_cast<std::size_t>(refused) == pairs.size() ? Outcome::not_done : Outcome::unknown;
    error.why =
        fmt::format("{} of {} pairs were not acknowledged; first error: {}", unwritten.size(), pairs.size(), error.why);
    return Access::failed<std::size_t>(std::move(error));
  }
};

}  // namespace

Call<Item> Keyspace::async_get(std::string_view key, const ReadOptions& options) const {
  Operation operation = on_key(detail::read_of(name_, options), Verb::get, key);
  const auto convert = [asked = operation.key](const rift::Answer& from) {
    return from.is_done() ? Access::done(Access::item(item_in(from, asked)), from) : Access::failed<Item>(from);
  };
  return detail::call_of<Item>(core_, std::move(operation), convert);
}

Call<std::vector<Item>> Keyspace::async_multi_get(std::vector<std::string> keys, const ReadOptions& options) const {
  using Items = std::vector<Item>;
  return Access::call<Items>(core_, [&runner = core_->runner(), pattern = detail::read_of(name_, options),
                                     keys = std::move(keys)](Call<Items>::Callback done) {
    const auto convert = [done = std::move(done)](const rift::Answer& from) {
      if (!from.is_done()) return done(Access::failed<Items>(from));
      Items items;
      for (std::size_t i = 0; from.results && i < from.results->items.size(); ++i)
        items.push_back(Access::item(from.results->items[i]));
      done(Access::done(std::move(items), from));
    };
    if (keys.empty()) return runner.answer({}, convert);
    rift::client::multi_get({runner, pattern}, keys, convert);
  });
}

Call<Version> Keyspace::async_put(std::string_view key, std::string_view value, const WriteOptions& options) const {
  return write_call<Version>(core_, on_key(write_of(*core_, name_, options), Verb::put, key, value), version_in);
}

Call<Deleted> Keyspace::async_del(std::string_view key, const WriteOptions& options) const {
  return write_call<Deleted>(core_, on_key(write_of(*core_, name_, options), Verb::del, key),
                             [](const rift::Answer& from) {
                               const bool is_cp = from.receipt.index != rift::LogIndex();
                               return Access::deleted(is_cp ? std::optional(from.found) : std::nullopt);
                             });
}

Call<Version> Keyspace::async_cas(const Item& seen, std::string_view value, const WriteOptions& options) const {
  Operation operation = on_key(write_of(*core_, name_, options), Verb::cas, seen.key(), value);
  operation.condition = detail::unchanged(seen);
  return write_call<Version>(core_, std::move(operation), version_in);
}

Call<Version> Keyspace::async_put_if_absent(std::string_view key, std::string_view value,
                                            const WriteOptions& options) const {
  return async_cas(Access::item({.key = rift::Bytes(key)}), value, options);
}

Call<std::int64_t> Keyspace::async_add(std::string_view key, std::int64_t amount, const WriteOptions& options) const {
  Operation operation = on_key(write_of(*core_, name_, options), Verb::increment, key);
  operation.operands.ensure().delta = amount;
  return detail::call_of<std::int64_t>(core_, std::move(operation), [key = rift::Bytes(key)](const rift::Answer& from) {
    if (!from.is_done()) return write_failure<std::int64_t>(from, key);
    if (from.value.empty())
      return Access::failed<std::int64_t>({.why = "this request id was used for another write"}, from);
    return Access::done(std::int64_t{std::strtoll(from.value.to_string().c_str(), nullptr, 10)}, from);
  });
}

Call<Version> Keyspace::async_replace(std::string_view key, const Context& seen, std::string_view value,
                                      const WriteOptions& options) const {
  const Operation put = on_key(write_of(*core_, name_, options), Verb::put, key, value);
  return write_call<Version>(core_, with_context(put, seen), version_in);
}

Call<Version> Keyspace::async_discard(std::string_view key, const Context& seen, const WriteOptions& options) const {
  // Without a context, the delete would remove values that the program has never read.
  if (seen.bytes().empty()) {
    return Access::refused<Version>(core_, {.why = "the causal context is empty, because the read found no siblings",
                                            .hint = "use del() to delete all values of the key"});
  }
  const Operation del = on_key(write_of(*core_, name_, options), Verb::del, key);
  return write_call<Version>(core_, with_context(del, seen), version_in);
}

Call<Version> Keyspace::async_add_elements(std::string_view key, const Elements& elements,
                                           const WriteOptions& options) const {
  const Operation add = on_key(write_of(*core_, name_, options), Verb::add, key);
  return write_call<Version>(core_, with_elements(add, elements), version_in);
}

Call<Version> Keyspace::async_remove_elements(std::string_view key, const Elements& elements,
                                              const WriteOptions& options) const {
  const Operation remove = on_key(write_of(*core_, name_, options), Verb::remove, key);
  return write_call<Version>(core_, with_elements(remove, elements), version_in);
}

Call<std::size_t> Keyspace::async_put_all(Pairs pairs, const WriteOptions& options, Progress progress) const {
  const auto loading = std::make_shared<Loading>(Loading{.pairs = std::move(pairs), .progress = std::move(progress)});
  const Operation pattern = on_key(write_of(*core_, name_, options), Verb::put, {});
  return Access::call<std::size_t>(
      core_, [&runner = core_->runner(), pattern, loading](Call<std::size_t>::Callback done) {
        rift::client::put_all(
            runner, pattern, loading->pairs,
            [loading](std::size_t index, const rift::Answer& answer) { loading->take(index, answer); },
            [loading, done = std::move(done)](const rift::Answer&) { done(loading->whole()); });
      });
}

Call<std::uint64_t> Keyspace::async_del_range(const Range& range, const WriteOptions& options,
                                              Progress progress) const {
  using Count = std::uint64_t;
  const Access::Keys keys = Access::keys(range);
  if (keys.is_all_by_mistake)
    return Access::refused<Count>(
        core_, {.why = "an empty prefix would delete every key", .hint = "use Range::all() to delete all keys"});
  if (options.sure || !options.request_id.view().empty()) {
    return Access::refused<Count>(core_, {.code = Code::unsupported,
                                          .why = "del_range is not atomic, so it supports neither the `sure` option "
                                                 "(retry until the outcome is known) nor a request id",
                                          .hint = "retry the call until it is done"});
  }
  return Access::call<Count>(core_, [&runner = core_->runner(), pattern = write_of(*core_, name_, options), keys,
                                     progress = std::move(progress)](Call<Count>::Callback done) {
    rift::client::Batch batch(runner, pattern);
    batch.on_step = progress;
    rift::client::del_range(batch, keys.first, keys.end, [done = std::move(done)](const rift::Answer& from) {
      done(from.is_done() ? Access::done(from.results->deleted, from) : Access::failed<Count>(from));
    });
  });
}

Answer<Item> Keyspace::get(std::string_view key, const ReadOptions& options) const {
  return async_get(key, options).wait();
}
Answer<std::vector<Item>> Keyspace::multi_get(std::vector<std::string> keys, const ReadOptions& options) const {
  return async_multi_get(std::move(keys), options).wait();
}
Answer<Version> Keyspace::put(std::string_view key, std::string_view value, const WriteOptions& options) const {
  return async_put(key, value, options).wait();
}
Answer<Deleted> Keyspace::del(std::string_view key, const WriteOptions& options) const {
  return async_del(key, options).wait();
}
Answer<std::size_t> Keyspace::put_all(Pairs pairs, const WriteOptions& options, Progress progress) const {
  return async_put_all(std::move(pairs), options, std::move(progress)).wait();
}
Answer<Version> Keyspace::cas(const Item& seen, std::string_view value, const WriteOptions& options) const {
  return async_cas(seen, value, options).wait();
}
Answer<Version> Keyspace::put_if_absent(std::string_view key, std::string_view value,
                                        const WriteOptions& options) const {
  return async_put_if_absent(key, value, options).wait();
}
Answer<std::int64_t> Keyspace::add(std::string_view key, std::int64_t amount, const WriteOptions& options) const {
  return async_add(key, amount, options).wait();
}
Answer<Version> Keyspace::replace(std::string_view key, const Context& seen, std::string_view value,
                                  const WriteOptions& options) const {
  return async_replace(key, seen, value, options).wait();
}
Answer<Version> Keyspace::discard(std::string_view key, const Context& seen, const WriteOptions& options) const {
  return async_discard(key, seen, options).wait();
}
Answer<Version> Keyspace::add_elements(std::string_view key, const Elements& elements,
                                       const WriteOptions& options) const {
  return async_add_elements(key, elements, options).wait();
}
Answer<Version> Keyspace::remove_elements(std::string_view key, const Elements& elements,
                                          const WriteOptions& options) const {
  return async_remove_elements(key, elements, options).wait();
}
Answer<std::uint64_t> Keyspace::del_range(const Range& range, const WriteOptions& options, Progress progress) const {
  return async_del_range(range, options, std::move(progress)).wait();
}

}  // namespace riftkv
