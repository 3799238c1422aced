// Result<T>: a value or an Error. The project uses no exceptions of its own; the module that uses a
// library catches that library's exceptions. TRY(expr) returns early on an error. MUST(expr) is for
// tests and main.
#pragma once

#include <functional>
#include <new>
#include <string>
#include <type_traits>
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

template <class T>
class Result;
class Failed;

namespace detail {

// An error lives on the heap, as in LevelDB's Status, and these functions are not inlined. So each
// of the thousands of error paths is one call, and compiles fast.
[[gnu::cold, gnu::noinline, gnu::returns_nonnull]] inline Error* new_error(Error&& error) noexcept {
  return new Error(std::move(error));  // NOLINT(bugprone-unhandled-exception-at-new)
}
[[gnu::cold, gnu::noinline, gnu::returns_nonnull]] inline Error* new_error(const Error& error) noexcept {
  return new_error(Error(error));
}
[[gnu::cold, gnu::noinline]] inline void delete_error(Error* error) noexcept { delete error; }
[[noreturn, gnu::cold, gnu::noinline]] inline void throw_error(const Error& error) {
  throw tl::bad_expected_access<Error>(error);
}

// Whether a T says by itself if it is an error. A Result never takes such a T as its value.
template <class T>
inline constexpr bool has_outcome = false;
template <class T>
inline constexpr bool has_outcome<Result<T>> = true;
template <class T>
inline constexpr bool has_outcome<tl::expected<T, Error>> = true;
template <>
inline constexpr bool has_outcome<tl::unexpected<Error>> = true;
template <>
inline constexpr bool has_outcome<Failed> = true;

// What a Result<void> stores.
struct Nothing {
  friend bool operator==(Nothing, Nothing) = default;
};

}  // namespace detail

// An error on its way into a Result of any type.
class Failed {
 public:
  explicit Failed(Error&& error) noexcept : error_(detail::new_error(std::move(error))) {}
  explicit Failed(const Error& error) noexcept : error_(detail::new_error(error)) {}
  Failed(const Failed& other) noexcept : Failed(*other.error_) {}
  Failed& operator=(Failed other) noexcept {
    std::swap(error_, other.error_);
    return *this;
  }
  ~Failed() {
    if (error_ != nullptr) detail::delete_error(error_);
  }

  Error& value() { return *error_; }
  const Error& value() const { return *error_; }
  operator tl::unexpected<Error>() const { return tl::unexpected<Error>(*error_); }
  template <class T>
  operator tl::expected<T, Error>() const {
    return tl::unexpected<Error>(*error_);
  }

 private:
  template <class T>
  friend class Result;

  Error* release() {
    if (error_ == nullptr) __builtin_unreachable();  // or gcc would warn of an unset value
    return std::exchange(error_, nullptr);
  }

  Error* error_;  // null once a Result has taken it
};

[[gnu::cold, gnu::noinline]] inline Failed fail(Code code, std::string detail) {
  return Failed(Error{code, std::move(detail)});
}
[[gnu::cold, gnu::noinline]] inline Failed fail(Code code, const char* detail) { return Failed(Error{code, detail}); }

// Has the members of tl::expected<T, Error>, and converts to and from it: programs that use
// client/client.h rely on that.
template <class T>
class [[nodiscard]] Result {
  using Value = std::conditional_t<std::is_void_v<T>, detail::Nothing, T>;
  using Expected = tl::expected<T, Error>;

 public:
  using value_type = T;
  using error_type = Error;
  using unexpected_type = tl::unexpected<Error>;

  Result() requires std::is_default_constructible_v<Value> : value_() {}
  template <class U = Value>
  requires(!detail::has_outcome<std::remove_cvref_t<U>> && std::is_constructible_v<Value, U>)
      // NOLINTNEXTLINE(bugprone-forwarding-reference-overload)
      explicit(!std::is_convertible_v<U, Value>) Result(U&& value)
      : value_(static_cast<Value>(std::forward<U>(value))) {}  // or `return 0` would warn
  Result(Failed&& failed) noexcept : error_(failed.release()) {}
  Result(const Failed& failed) noexcept : error_(detail::new_error(failed.value())) {}

  Result(const Result& other) requires std::is_copy_constructible_v<Value> { take(other); }
  Result(Result&& other) noexcept(std::is_nothrow_move_constructible_v<Value>) { take(std::move(other)); }
  template <class U>
  requires(!std::is_same_v<U, T> && std::is_constructible_v<T, U>)  //
      explicit(!std::is_convertible_v<U, T>) Result(Result<U> other) {
    take(std::move(other));
  }
  Result& operator=(Result other) noexcept {
    if (error_ != nullptr && other.error_ != nullptr) {
      *error_ = std::move(*other.error_);  // a reference to the error stays valid
      return *this;
    }
    destroy();
    take(std::move(other));
    return *this;
  }
  ~Result() { destroy(); }

  bool has_value() const { return error_ == nullptr; }
  explicit operator bool() const { return error_ == nullptr; }

  // Precondition: has_value().
  Value& operator*() & { return value_; }
  const Value& operator*() const& { return value_; }
  Value&& operator*() && { return static_cast<Value&&>(value_); }
  Value* operator->() { return &value_; }
  const Value* operator->() const { return &value_; }

  // Precondition: !has_value().
  Error& error() & { return *error_; }
  const Error& error() const& { return *error_; }
  Error&& error() && { return static_cast<Error&&>(*error_); }

  // Throws tl::bad_expected_access<Error> if there is no value.
  Value& value() & { return check(), value_; }
  const Value& value() const& { return check(), value_; }
  Value&& value() && { return check(), std::move(value_); }
  template <class U>
  T value_or(U&& other) const& {
    return has_value() ? value_ : static_cast<T>(std::forward<U>(other));
  }
  template <class U>
  T value_or(U&& other) && {
    return has_value() ? std::move(value_) : static_cast<T>(std::forward<U>(other));
  }

  template <class U>
  bool operator==(const U& other) const {
    if constexpr (!detail::has_outcome<U>) {
      return has_value() && value_ == other;
    } else if constexpr (!requires { other.has_value(); }) {
      return !has_value() && *this == Result(other);
    } else if (!has_value() || !other.has_value()) {
      return has_value() == other.has_value() && error() == other.error();
    } else if constexpr (std::is_void_v<T>) {
      return true;
    } else {
      return value_ == *other;
    }
  }

  // The rest is only for programs that treat a Result as a tl::expected.
  template <class U>
  requires std::is_same_v<U, T> || std::is_convertible_v<U, T> Result(tl::expected<U, Error> other) {
    take(std::move(other));
  }
  explicit Result(tl::in_place_t, auto&&... parts) : value_(std::forward<decltype(parts)>(parts)...) {}
  explicit Result(tl::unexpect_t, auto&&... parts) : Result(Failed(Error(std::forward<decltype(parts)>(parts)...))) {}
  template <class Same>
  requires std::is_same_v<Same, Error> Result(tl::unexpected<Same> other)
      : error_(detail::new_error(tl::expected<int, Same>(std::move(other)).error())) {}
  operator Expected() const& { return to_expected(*this); }
  template <class U>
  requires(!std::is_same_v<U, T> && std::is_convertible_v<T, U>) operator tl::expected<U, Error>() const {
    return tl::expected<U, Error>(to_expected(*this));
  }
  operator Expected() && { return to_expected(std::move(*this)); }
  void swap(Result& other) noexcept { other = std::exchange(*this, std::move(other)); }
  template <class Element>
  void emplace(std::initializer_list<Element> list) {
    *this = Value(list);
  }
  void emplace(auto&&... arguments) { *this = Value(std::forward<decltype(arguments)>(arguments)...); }
  bool operator==(const Expected& other) const { return operator==<Expected>(other); }
  auto and_then(auto next) & { return outcome().and_then(with_value(*this, next)); }
  auto and_then(auto next) const& { return outcome().and_then(with_value(*this, next)); }
  auto and_then(auto next) && { return outcome().and_then(with_value(std::move(*this), next)); }
  auto map(auto change) & { return outcome().map(with_value(*this, change)); }
  auto map(auto change) const& { return outcome().map(with_value(*this, change)); }
  auto map(auto change) && { return outcome().map(with_value(std::move(*this), change)); }
  auto transform(auto change) & { return map(std::move(change)); }
  auto transform(auto change) const& { return map(std::move(change)); }
  auto transform(auto change) && { return std::move(*this).map(std::move(change)); }
  auto or_else(auto next) & {
    return to_expected(*this).or_else([&](auto&&) { return next(error()); });
  }
  auto or_else(auto next) const& { return to_expected(*this).or_else(next); }
  auto or_else(auto next) && { return to_expected(std::move(*this)).or_else(next); }
  auto map_error(auto change) & {
    return to_expected(*this).map_error([&](auto&&) { return change(error()); });
  }
  auto map_error(auto change) const& { return to_expected(*this).map_error(change); }
  auto map_error(auto change) && { return to_expected(std::move(*this)).map_error(change); }
  auto transform_error(auto change) const& { return map_error(change); }
  auto transform_error(auto change) && { return std::move(*this).map_error(change); }

 private:
  // Precondition: this holds neither a value nor an error.
  template <class Other>
  void take(Other&& other) {
    error_ = other.has_value() ? nullptr : detail::new_error(static_cast<Other&&>(other).error());
    if constexpr (!std::is_void_v<T>) {
      if (error_ == nullptr) ::new (static_cast<void*>(&value_)) T(*static_cast<Other&&>(other));
    }
  }
  void destroy() {
    if (error_ != nullptr) return detail::delete_error(error_);
    value_.~Value();
  }
  void check() const {
    if (error_ != nullptr) detail::throw_error(*error_);
  }
  template <class Void = void>
  tl::expected<Void, Error> outcome() const {
    if (has_value()) return {};
    return tl::unexpected<Error>(error());
  }
  // Returns a function that passes the value of `self` to `function`.
  template <class Self>
  static auto with_value(Self&& self, auto& function) {
    return [&] {
      if constexpr (std::is_void_v<T>) {
        return function();
      } else {
        return std::invoke(function, *std::forward<Self>(self));
      }
    };
  }
  template <class Self>
  static Expected to_expected(Self&& self) {
    if (!self) return tl::unexpected<Error>(self.error());
    if constexpr (std::is_void_v<T>) {
      return {};
    } else {
      return *std::forward<Self>(self);
    }
  }

  Error* error_ = nullptr;  // null if there is a value
  union {
    Value value_;
  };
};

namespace detail {
template <class Any, class T = typename Any::value_type>
T take(Any& result) {
  if constexpr (!std::is_void_v<T>) return static_cast<T&&>(*result);
}
}  // namespace detail

}  // namespace rift

// The value of `expression`, or an early return of its error. Use it once per statement, because a
// nested one would shadow its variable, and not in coroutines, where `return` is not allowed.
#define TRY(expression)                                                                       \
  __extension__({                                                                             \
    auto try_result = (expression);                                                           \
    if (!try_result) return ::rift::Failed(static_cast<::rift::Error&&>(try_result.error())); \
    ::rift::detail::take(try_result);                                                         \
  })

// The value of `expression`, or an abort. Tests and main only.
#define MUST(expression)               \
  __extension__({                      \
    auto must_result = (expression);   \
    ASSERT(must_result.has_value());   \
    ::rift::detail::take(must_result); \
  })
