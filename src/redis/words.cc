#include "redis/words.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>

#include <fmt/format.h>

#include "base/text.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

char to_lower(char letter) { return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter; }

template <class Number>
std::optional<Number> parse(ByteView word) {
  Number number{};
  const auto [end, failure] = std::from_chars(word.data(), word.data() + word.size(), number);
  if (failure != std::errc() || end != word.data() + word.size()) return std::nullopt;
  return number;
}

template <class Real>
Result<Real> parse_real(ByteView word) {
  constexpr std::size_t digits_max = 5000;
  if (word.starts_with('+') && !word.starts_with("+-")) word.remove_prefix(1);
  const auto number = word.size() <= digits_max ? parse<Real>(word) : std::nullopt;
  if (!number || std::isnan(*number)) return error("value is not a valid float");
  return *number;
}

unsigned char take_letter(ByteView& pattern) {
  if (pattern.size() > 1 && pattern.front() == '\\') pattern.remove_prefix(1);
  const auto letter = static_cast<unsigned char>(pattern.front());
  pattern.remove_prefix(1);
  return letter;
}

// Takes the part of the pattern that stands for one letter, and says whether it fits.
bool take_match(ByteView& pattern, unsigned char letter) {
  const char kind = pattern.front();
  if (kind != '?' && kind != '[') return take_letter(pattern) == letter;
  pattern.remove_prefix(1);
  if (kind == '?') return true;
  const bool is_negated = pattern.starts_with('^');
  if (is_negated) pattern.remove_prefix(1);
  bool is_listed = false;
  while (!pattern.empty() && pattern.front() != ']') {
    const unsigned char from = take_letter(pattern);
    const bool is_range = pattern.size() > 1 && pattern.front() == '-';
    if (is_range) pattern.remove_prefix(1);
    const unsigned char to = is_range ? take_letter(pattern) : from;
    is_listed = is_listed || (letter >= std::min(from, to) && letter <= std::max(from, to));
  }
  if (!pattern.empty()) pattern.remove_prefix(1);
  return is_listed != is_negated;
}

}  // namespace

bool is_word(ByteView word, ByteView name) {
  return std::equal(word.begin(), word.end(), name.begin(), name.end(),
                    [](char a, char b) { return to_lower(a) == b; });
}

std::size_t bytes_of(std::span<const Bytes> words) {
  std::size_t bytes = 0;
  for (const Bytes& word : words) bytes += word.size() + element_overhead_bytes;
  return bytes;
}

Result<std::int64_t> to_integer(ByteView word) {
  const auto number = parse<std::int64_t>(word);
  if (!number || fmt::format_int(*number).size() != word.size())
    return error("value is not an integer or out of range");
  return *number;
}

Result<std::size_t> to_at_least(ByteView word, std::int64_t least, const char* why) {
  const auto number = to_integer(word);
  if (!number || *number < least) return error(why);
  return static_cast<std::size_t>(*number);
}

Result<std::size_t> to_count(ByteView word) { return to_at_least(word, 0, "value is out of range, must be positive"); }

Result<Duration> to_timeout(ByteView word) {
  const auto seconds = to_real(word);
  if (!seconds) return error("timeout is not a float or out of range");
  if (*seconds < 0) return error("timeout is negative");
  return Duration(*seconds < to_seconds(limits::ttl_max) ? static_cast<std::int64_t>(std::ceil(*seconds * 1e9)) : 0);
}

Result<void> check_value_size(std::size_t bytes) {
  if (bytes <= limits::value_bytes_max) return {};
  return error(fmt::format("a value can have at most {} bytes", limits::value_bytes_max));
}

Result<double> to_real(ByteView word) { return parse_real<double>(word); }

Result<std::int64_t> add_integers(std::int64_t a, std::int64_t b) {
  std::int64_t sum = 0;
  if (__builtin_add_overflow(a, b, &sum)) return error("increment or decrement would overflow");
  return sum;
}

// With a long double and 17 decimals, 0.1 and 0.2 make 0.3.
Result<Bytes> add_reals(ByteView a, ByteView b) {
  long double sum = TRY(parse_real<long double>(a));
  sum += TRY(parse_real<long double>(b));
  if (!std::isfinite(sum)) return error("increment would produce NaN or Infinity");
  std::string text = fmt::format("{:.17f}", sum);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return Bytes(text == "-0" ? "0" : text);
}

Result<Span> to_span(ByteView first, ByteView last, std::size_t size) {
  const auto count = static_cast<std::int64_t>(size);
  std::int64_t begin = TRY(to_integer(first));
  std::int64_t end = TRY(to_integer(last));
  begin = std::max<std::int64_t>(begin < 0 ? begin + count : begin, 0);
  end = std::min(end < 0 ? end + count : end, count - 1) + 1;
  if (begin >= end) return Span{};
  return Span{.begin = static_cast<std::size_t>(begin), .end = static_cast<std::size_t>(end)};
}

Result<void> check_pattern(ByteView pattern) {
  if (pattern.size() > pattern_bytes_max)
    return error(fmt::format("a pattern can have at most {} bytes", pattern_bytes_max));
  return {};
}

// After a mismatch, only the last star needs to take one more letter.
bool matches(ByteView pattern, ByteView text) {
  std::optional<ByteView> after_star;
  ByteView text_after_star;
  while (!text.empty()) {
    if (pattern.starts_with('*')) {
      pattern.remove_prefix(1);
      if (pattern.empty()) return true;
      after_star = pattern;
      text_after_star = text;
    } else if (!pattern.empty() && take_match(pattern, static_cast<unsigned char>(text.front()))) {
      text.remove_prefix(1);
    } else if (after_star) {
      pattern = *after_star;
      text_after_star.remove_prefix(1);
      text = text_after_star;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*') == ByteView::npos;
}

Result<ScanOptions> to_scan_options(std::span<const Bytes> words) {
  const auto cursor = parse<std::uint64_t>(words[0]);
  if (!cursor) return error("invalid cursor");
  if (words.size() % 2 == 0) return syntax_error();
  ScanOptions options{.cursor = *cursor};
  for (std::size_t i = 1; i < words.size(); i += 2) {
    if (is_word(words[i], "match")) {
      TRY(check_pattern(words[i + 1]));
      options.pattern = words[i + 1];
    } else if (is_word(words[i], "count")) {
      const std::int64_t count = TRY(to_integer(words[i + 1]));
      if (count < 1) return syntax_error();
      options.count = static_cast<std::size_t>(count);
    } else if (is_word(words[i], "type")) {
      options.type = ascii_lower(words[i + 1]);
    } else {
      return syntax_error();
    }
  }
  return options;
}

}  // namespace rift::redis
