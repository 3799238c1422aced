// Reads the arguments of commands: options, numbers, ranges, patterns. The errors have the texts
// that Redis uses, because programs compare them.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"

namespace rift::redis {

inline auto error(const std::string& why) { return fail(Code::invalid, "ERR " + why); }
inline auto syntax_error() { return error("syntax error"); }
inline auto arity_error(ByteView name) {
  return error("wrong number of arguments for '" + std::string(name) + "' command");
}

// `name` is in lower case; the word may be in any.
bool is_word(ByteView word, ByteView name);
std::size_t bytes_of(std::span<const Bytes> words);

// Only the shortest form is a number: no plus sign, spaces or leading zeros.
Result<std::int64_t> to_integer(ByteView word);
Result<std::size_t> to_count(ByteView word);  // not negative
Result<double> to_real(ByteView word);        // may be infinite
Result<std::int64_t> add_integers(std::int64_t a, std::int64_t b);
// The sum of two decimal numbers, as INCRBYFLOAT stores it.
Result<Bytes> add_reals(ByteView a, ByteView b);

// Positions in a sequence; `end` is not included.
struct Span {
  std::size_t begin = 0;
  std::size_t end = 0;
  std::size_t size() const { return end > begin ? end - begin : 0; }
};
// Both words are included, and a negative one counts from the end.
Result<Span> to_span(ByteView first, ByteView last, std::size_t size);

// The same positions, counted from the other end.
inline Span mirrored(Span span, std::size_t size) { return {size - span.end, size - span.begin}; }
// The timeout of a blocking command, in seconds. Zero: none.
Result<Duration> to_timeout(ByteView word);
// An integer of at least `least`, or else this error.
Result<std::size_t> to_at_least(ByteView word, std::int64_t least, const char* why);

Result<void> check_value_size(std::size_t bytes);
Result<void> check_pattern(ByteView pattern);
// Knows * ? [a-z] [^a] and backslash. Takes at most pattern.size() * text.size() steps.
bool matches(ByteView pattern, ByteView text);

// The options of SCAN and its kin.
struct ScanOptions {
  std::uint64_t cursor = 0;
  Bytes pattern = "*";
  std::size_t count = 0;  // 0: not said
  std::string type{};     // empty: any
};
// `words` begin with the cursor.
Result<ScanOptions> to_scan_options(std::span<const Bytes> words);

}  // namespace rift::redis
