// A small JSON writer, and a scanner for one JSON text, for the lines of a history. There is no
// document model, so a line takes about a microsecond. The writer replaces each invalid UTF-8 byte
// by U+FFFD. The scanner accepts untrusted text: it never reads past the end, limits the nesting,
// and rejects what it does not understand.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace rift::history {

class JsonWriter {
 public:
  JsonWriter& begin_object() { return open('{'); }
  JsonWriter& end_object() { return close('}'); }
  JsonWriter& begin_array() { return open('['); }
  JsonWriter& end_array() { return close(']'); }
  JsonWriter& key(std::string_view name);
  JsonWriter& string(std::string_view text);
  JsonWriter& number(std::uint64_t value);
  JsonWriter& number(std::int64_t value);
  // Writes the number as a string, because readers that store numbers as doubles lose digits.
  JsonWriter& number_text(std::uint64_t value);
  JsonWriter& null();
  JsonWriter& source(std::string_view json);  // a value that is valid JSON already
  std::string take();

 private:
  JsonWriter& open(char bracket);
  JsonWriter& close(char bracket);
  void separate();
  std::string text_;
  bool needs_comma_ = false;
};

class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text) : text_(text) {}

  // Each returns false (or nothing) if the text does not continue that way. Then string() and
  // skip_value() may leave the scanner unusable; the others have only skipped white space.
  bool take(char symbol);  // skips white space first
  bool peek(char symbol);  // like take(), but consumes nothing
  bool take_null();
  std::optional<std::string> string();
  // The same without a copy: points into the text, or into `buffer` if the string has escapes.
  std::optional<std::string_view> string_in(std::string& buffer);
  std::optional<std::int64_t> integer();
  // Any value, at most depth_max deep. Hardly checks numbers.
  bool skip_value();
  std::optional<std::string_view> source_of_value();  // the same; returns the text
  bool at_end();

 private:
  static constexpr int depth_max = 32;
  void skip_space();
  bool take_word(std::string_view word);
  bool take_escape(std::string& out);
  std::optional<std::uint32_t> hex4();
  bool skip_value(int depth);
  bool skip_members(char end, bool has_keys, int depth);
  bool skip_number();
  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace rift::history
