// Every call with any completion token of Asio: coroutines, futures, handlers with an executor.
//
//   riftkv::Answer<riftkv::Item> tea = co_await stock.async_get("tea").with(asio::use_awaitable);
//
// The handler gets the Answer, through its own executor. Asio's cancellation has no effect: a call
// ends by its deadline. This header needs standalone Asio; the library itself does not.
#pragma once

#include <memory>
#include <utility>

#include <asio/async_result.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>

#include "riftkv/client.h"

namespace riftkv {

template <class T>
template <class Token>
auto Call<T>::with(Token&& token) && {
  const auto initiate = [](auto handler, Call<T> call) {
    // The guard keeps the handler's io_context running until the answer is there.
    auto guard = asio::make_work_guard(handler);
    const auto waiting =
        std::make_shared<std::pair<decltype(handler), decltype(guard)>>(std::move(handler), std::move(guard));
    std::move(call).then([waiting](Answer<T> answer) {
      auto work = std::move(waiting->second);
      asio::post(work.get_executor(), [ready = std::move(waiting->first), answer = std::move(answer)]() mutable {
        std::move(ready)(std::move(answer));
      });
    });
  };
  return asio::async_initiate<Token, void(Answer<T>)>(initiate, token, std::move(*this));
}

}  // namespace riftkv
