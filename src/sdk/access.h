// Converts between the values of the client room and those of the public headers, which show none
// of them. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "client/client.h"
#include "client/runner.h"
#include "riftkv/client.h"

namespace riftkv::detail {

struct Core {
  std::unique_ptr<rift::Client> client;
  rift::client::Runner& runner() const { return client->runner(); }
};

Error error_of(const rift::Response& response);
Receipt receipt_of(const rift::Answer& answer);
rift::caller::RetryPolicy policy_of(const Retry& retry);

struct Access {
  static Version version(const rift::Version& from);
  // `has_value` is false if the answer does not carry the value of a key that it has found.
  static Item item(const rift::Item& from, bool has_value = true);
  static Deleted deleted(std::optional<bool> existed);
  static Committed committed(std::vector<Item> steps, const std::vector<rift::TxnPart>& parts);
  static Watch watch(std::shared_ptr<Watching> state) { return Watch(std::move(state)); }
  static Lock lock(std::shared_ptr<Held> held) { return Lock(std::move(held)); }
  static const Held& held(const Lock& lock) { return *lock.held_; }

  struct Keys {
    rift::Bytes first;
    rift::Bytes end;
    bool is_single = false;
    bool is_all_by_mistake = false;  // all keys, but not by Range::all()
  };
  static Keys keys(const Range& range);

  template <class T>
  static Answer<T> failed(Error error, const rift::Answer& from = {}) {
    Answer<T> answer(std::move(error));
    answer.receipt_ = receipt_of(from);
    return answer;
  }
  template <class T>
  static Answer<T> failed(const rift::Answer& from) {
    return failed<T>(error_of(from), from);
  }
  template <class T>
  static Answer<T> done(T value, const rift::Answer& from = {}) {
    Answer<T> answer = failed<T>({.outcome = Outcome::done, .code = Code::ok}, from);
    answer.value_ = std::move(value);
    return answer;
  }
  template <class T>
  static void set_resolver(Answer<T>& answer, std::function<std::optional<Call<T>>(Duration)> resolver) {
    answer.resolver_ = std::move(resolver);
  }
  // The call keeps `core` alive until it begins. Callbacks must not: a client whose calls are open
  // could never go away.
  template <class T>
  static Call<T> call(std::shared_ptr<Core> core, std::function<void(typename Call<T>::Callback)> start) {
    return Call<T>(std::move(core), std::move(start));
  }
  // A call that is refused before anything is sent.
  template <class T>
  static Call<T> refused(const std::shared_ptr<Core>& core, Error error) {
    return call<T>(core, [&runner = core->runner(), error = std::move(error)](typename Call<T>::Callback ended) {
      runner.answer({}, [error, ended = std::move(ended)](const rift::Answer&) { ended(failed<T>(error)); });
    });
  }
};

// The condition that the key of `seen` has not changed since.
rift::Condition unchanged(const Item& seen);

rift::caller::Operation read_of(const std::string& keyspace, const ReadOptions& options);
rift::caller::Operation write_of(const Core& core, const std::string& keyspace, const WriteOptions& options);

// Makes the public answer from that of the client room.
template <class T>
using Convert = std::function<Answer<T>(const rift::Answer&)>;

// A write whose outcome is unknown.
struct Doubt {
  rift::caller::Operation question;  // a resolve; with a request id, the write itself
  rift::Time ask_until;              // later, its request id may have been forgotten

  // What is needed to ask about `write`, if it begins now.
  static Doubt about(const rift::caller::Operation& write);
  // Takes the answer of the write. Returns false if nobody can be asked about it.
  bool is_open(const rift::Answer& answer);
  // Calls `done` with an answer that is that of the write, or unknown.
  void ask(rift::client::Runner& runner, Duration deadline, rift::Client::Callback done) const;
};

// Converts the answer of an operation. If its outcome is unknown, the result can be resolved.
template <class T>
Answer<T> answer_of(const rift::Answer& from, const std::weak_ptr<Core>& weak, Doubt doubt, const Convert<T>& convert) {
  Answer<T> answer = convert(from);
  if (!answer.is_unknown() || !doubt.is_open(from)) return answer;
  Access::set_resolver<T>(answer, [weak, doubt, convert](Duration deadline) -> std::optional<Call<T>> {
    const std::shared_ptr<Core> core = weak.lock();
    if (core == nullptr) return std::nullopt;
    return Access::call<T>(core, [=, &runner = core->runner()](typename Call<T>::Callback done) {
      doubt.ask(runner, deadline, [=](const rift::Answer& told) { done(answer_of<T>(told, weak, doubt, convert)); });
    });
  });
  return answer;
}

// The call of one operation.
template <class T>
Call<T> call_of(const std::shared_ptr<Core>& core, rift::caller::Operation operation, Convert<T> convert) {
  return Access::call<T>(core, [&runner = core->runner(), weak = std::weak_ptr(core), operation = std::move(operation),
                                convert = std::move(convert)](typename Call<T>::Callback done) {
    runner.submit(operation, [weak, doubt = Doubt::about(operation), convert, done = std::move(done)](
                                 const rift::Answer& from) { done(answer_of<T>(from, weak, doubt, convert)); });
  });
}

}  // namespace riftkv::detail
