// Markup as a type of its own, for HTML, SVG and XML. A string is text, and becomes markup only by
// being escaped. So no caller can forget to escape.
//
//   Html item = markup("<li><b>{}</b>: {}</li>", excerpt(key, 60), reason);
#pragma once

#include <concepts>
#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <fmt/core.h>

#include "base/printable.h"

namespace rift::table {

// Markup that stands in the source code. The compiler refuses a string that is made at run time.
class Literal {
 public:
  consteval Literal(const char* source) : source_(source) {}
  constexpr std::string_view str() const { return source_; }

 private:
  std::string_view source_;
};

// A literal with {} for each argument. It is checked wherever fmt checks its own formats.
template <class... Args>
struct Format : Literal {
  consteval Format(const char* source) : Literal(source) {
#ifdef FMT_HAS_CONSTEVAL
    static_cast<void>(fmt::format_string<Args...>(source));
#endif
  }
};

class Html;

// Escapes what printable() would show of a text, for an element or a quoted attribute.
Html excerpt(std::string_view text, std::size_t bytes_max = printable_bytes_default);
// The same for a text of several lines. It ends each with a line break.
Html excerpt_lines(std::string_view text, std::size_t bytes_max);
constexpr std::size_t whole = std::string_view::npos;  // as `bytes_max`

template <class T>
concept Number = std::is_arithmetic_v<T> && !std::same_as<T, char>;
// What fmt gets for an argument of markup().
template <class T>
using Formatted = std::conditional_t<Number<T>, T, std::string>;

class Html {
 public:
  Html() = default;
  Html(Literal literal) : markup_(literal.str()) {}

  bool empty() const { return markup_.empty(); }
  const std::string& str() const { return markup_; }

  Html& operator+=(const Html& more) { return markup_ += more.markup_, *this; }
  Html& operator+=(Literal more) { return markup_ += more.str(), *this; }
  friend Html operator+(Html first, const Html& second) { return std::move(first += second); }
  friend Html operator+(Html first, Literal second) { return std::move(first += second); }

 private:
  friend Html excerpt(std::string_view text, std::size_t bytes_max);
  template <class... Args>
  friend Html markup(Format<Formatted<Args>...> format, const Args&... args);

  static const std::string& argument(const Html& html) { return html.markup_; }
  static std::string argument(std::string_view text) { return excerpt(text).markup_; }
  static auto argument(Number auto number) { return number; }

  std::string markup_;
};

// Formats like fmt::format. Html and numbers go in as they are, and text as its excerpt().
template <class... Args>
Html markup(Format<Formatted<Args>...> format, const Args&... args) {
  Html html;
  html.markup_ = fmt::format(fmt::runtime(format.str()), Html::argument(args)...);
  return html;
}

}  // namespace rift::table
