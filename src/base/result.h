// Result<T>: a value or an Error. The project uses no exceptions of its own; the room that uses a
// library catches that library's exceptions. TRY(expr) returns early on an error. MUST(expr) is for
// tests and main.
#pragma once

#include <string>
#include <utility>

#include <tl/expected.hpp>

#include "base/assert.h"
#include "base/outcome.h"

namespace rift {

// `code` is for programs. `detail` is for people: what failed, where, and what to do.
struct Error {
  Code code = Code::invalid;
  std::string detail;
  friend bool operator==(const Error&, const Error&) = default;
};

// A class instead of an alias: compilers do not warn about a dropped result if [[nodiscard]] stands
// on an alias.
template <class T>
class [[nodiscard]] Result : public tl::expected<T, Error> {
 public:
  using tl::expected<T, Error>::expected;
  Result(tl::expected<T, Error> base) : tl::expected<T, Error>(std::move(base)) {}
};

// Not inlined: that keeps error paths small, and spares GCC 12 false warnings about array bounds.
[[gnu::cold, gnu::noinline]] inline tl::unexpected<Error> fail(Code code, std::string detail) {
  return tl::unexpected<Error>(Error{code, std::move(detail)});
}

namespace detail {
template <class T>
T take(tl::expected<T, Error>&& result) {
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}
}  // namespace detail

}  // namespace rift

// The value of `expression`, or an early return of its error. Use it once per statement, because a
// nested one would shadow its variable, and not in coroutines, where `return` is not allowed.
#define TRY(expression)                                                                     \
  __extension__({                                                                           \
    auto try_result = (expression);                                                         \
    if (!try_result) return ::tl::unexpected<::rift::Error>(std::move(try_result.error())); \
    ::rift::detail::take(std::move(try_result));                                            \
  })

// The value of `expression`, or an abort. Tests and main only.
#define MUST(expression)                          \
  __extension__({                                 \
    auto must_result = (expression);              \
    ASSERT(must_result.has_value());              \
    ::rift::detail::take(std::move(must_result)); \
  })
