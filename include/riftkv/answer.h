// Answer<T> is the result of a call. Call<T> is a call that has not started: the program chooses
// how to get its answer.
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <utility>

#include "riftkv/values.h"

namespace riftkv {

template <class T>
class Call;

// It does not convert to bool: there are three outcomes, and a read of an absent key is done too.
template <class T>
class [[nodiscard]] Answer {
 public:
  Outcome outcome() const { return value_ ? Outcome::done : error_.outcome; }
  bool is_done() const { return value_.has_value(); }
  bool is_unknown() const { return outcome() == Outcome::unknown; }
  Code code() const { return error_.code; }
  const Error& error() const { return error_; }  // if done, its code is ok
  const Receipt& receipt() const { return receipt_; }

  // The result. These throw Failure unless the answer is done. Loop over `*call()`, which is a
  // value, and not over a part of a temporary answer, which is gone by then.
  T& or_throw() & { return check(), *value_; }
  const T& or_throw() const& { return check(), *value_; }
  T or_throw() && { return check(), std::move(*value_); }
  T& operator*() & { return or_throw(); }
  const T& operator*() const& { return or_throw(); }
  T operator*() && { return std::move(*this).or_throw(); }
  T* operator->() { return &or_throw(); }
  const T* operator->() const { return &or_throw(); }

  // Asks the cluster for the result of a single cp write whose outcome is unknown. After
  // `not_done`, no delayed attempt can take effect. Any other answer is returned unchanged,
  // immediately. The outcome may stay unknown permanently (docs/guides/clients.md), so do not ask
  // in an endless loop. A deadline of 0 means the client's default. An add() to an ap counter that
  // has a request id is sent again.
  Answer resolve(Duration deadline = {}) const { return async_resolve(deadline).wait(); }
  Call<T> async_resolve(Duration deadline = {}) const {
    std::optional<Call<T>> call = resolver_ ? resolver_(deadline) : std::nullopt;
    if (!call) return Call<T>(nullptr, [same = *this](typename Call<T>::Callback done) { done(same); });
    call->unresolved_ = std::make_shared<Answer>(*this);
    return std::move(*call);
  }

 private:
  friend struct detail::Access;
  friend class Call<T>;
  explicit Answer(Error error) : error_(std::move(error)) {}
  void check() const {
    if (!value_) detail::raise(error_);
  }

  std::optional<T> value_;
  Error error_;
  Receipt receipt_;
  std::function<std::optional<Call<T>>(Duration)> resolver_;
};

namespace detail {
// Returns an error if this is the thread of the client's callbacks.
std::optional<Error> refusal_to_wait(const Core* core);
}  // namespace detail

// Nothing is sent until one of the four functions is called; the deadline counts from then.
template <class T>
class [[nodiscard]] Call {
 public:
  using Callback = std::function<void(Answer<T>)>;

  // Blocks until the call has ended.
  Answer<T> wait() && {
    std::optional<Error> refusal = detail::refusal_to_wait(core_.get());
    if (!refusal) return std::move(*this).future().get();
    Answer<T> answer = unresolved_ ? *unresolved_ : Answer<T>(*refusal);
    refusal->outcome = answer.outcome();
    answer.error_ = std::move(*refusal);
    return answer;
  }
  // Calls `done` once, on a thread of the client. It must not block or throw. If the last object of
  // the client is destroyed first, the call ends as not done or unknown.
  void then(Callback done) && {
    std::exchange(start_, {})(done ? std::move(done) : [](const Answer<T>&) {});
  }
  std::future<Answer<T>> future() && {
    const auto promise = std::make_shared<std::promise<Answer<T>>>();
    std::future<Answer<T>> answer = promise->get_future();
    std::move(*this).then([promise](Answer<T> ended) { promise->set_value(std::move(ended)); });
    return answer;
  }
  // Accepts any Asio completion token, such as asio::use_awaitable. Include <riftkv/asio.h>.
  template <class Token>
  auto with(Token&& token) &&;

 private:
  friend struct detail::Access;
  friend class Answer<T>;
  Call(std::shared_ptr<detail::Core> core, std::function<void(Callback)> start)
      : core_(std::move(core)), start_(std::move(start)) {}

  std::shared_ptr<detail::Core> core_;
  std::function<void(Callback)> start_;
  std::shared_ptr<Answer<T>> unresolved_;  // a resolve that is refused leaves the write unknown
};

}  // namespace riftkv
