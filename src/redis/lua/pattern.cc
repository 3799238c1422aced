#include "redis/lua/pattern.h"

#include <algorithm>
#include <cctype>
#include <map>

namespace rift::redis {
namespace {

constexpr std::size_t lua_pattern_bytes_max = 2048;  // also bounds the depth of the recursion
constexpr std::size_t captures_max = 32;
constexpr std::size_t steps_between_looks = 4096;

using Letters = std::bitset<256>;

auto malformed(const std::string& why) { return fail(Code::invalid, "malformed pattern (" + why + ")"); }

unsigned char take_byte(ByteView& rest) {
  return static_cast<unsigned char>(std::exchange(rest, rest.substr(1)).front());
}

bool skip(ByteView& rest, ByteView prefix) {
  if (!rest.starts_with(prefix)) return false;
  rest.remove_prefix(prefix.size());
  return true;
}

Letters between(std::size_t first, std::size_t last) {
  return first <= last ? (~Letters() >> (255 - (last - first))) << first : Letters();
}

// What follows a percent sign.
Letters escaped(unsigned char name) {
  static const auto classes = [] {
    const Letters digits = between('0', '9');
    const Letters alphabet = between('a', 'z') | between('A', 'Z');
    return std::map<int, Letters>{{'a', alphabet},
                                  {'c', between(0, 31).set(127)},
                                  {'d', digits},
                                  {'l', between('a', 'z')},
                                  {'p', between('!', '~') & ~(alphabet | digits)},
                                  {'s', between('\t', '\r').set(' ')},
                                  {'u', between('A', 'Z')},
                                  {'w', alphabet | digits},
                                  {'x', digits | between('a', 'f') | between('A', 'F')},
                                  {'z', between(0, 0)}};
  }();
  const auto found = classes.find(std::tolower(name));
  if (found == classes.end()) return Letters().set(name);
  return found->first == name ? found->second : ~found->second;
}

// What follows an opening bracket.
Result<Letters> take_set(ByteView& rest) {
  const bool is_negated = skip(rest, "^");
  Letters letters;
  do {
    if (rest.size() < 2) return malformed("missing ']'");
    const unsigned char first = take_byte(rest);
    if (first == '%') {
      letters |= escaped(take_byte(rest));
    } else {
      letters |= between(first, rest.size() > 1 && rest[1] != ']' && skip(rest, "-") ? take_byte(rest) : first);
    }
  } while (!skip(rest, "]"));
  return is_negated ? ~letters : letters;
}

Result<Letters> take_letters(ByteView& rest) {
  if (rest == "%") return malformed("ends with '%'");
  if (skip(rest, "[")) return take_set(rest);
  if (skip(rest, "%")) return escaped(take_byte(rest));
  return skip(rest, ".") ? ~Letters() : Letters().set(take_byte(rest));
}

}  // namespace

Result<Pattern> Pattern::compile(ByteView source) {
  if (source.size() > lua_pattern_bytes_max)
    return malformed("more than " + std::to_string(lua_pattern_bytes_max) + " bytes");
  Pattern pattern;
  pattern.source_ = source;
  std::vector<std::size_t> open;
  for (skip(source, "^"); !source.empty();) pattern.parts_.push_back(TRY(pattern.take_part(source, open)));
  if (!open.empty() || pattern.captures_.size() > captures_max) return malformed("unfinished or too many captures");
  return pattern;
}

Result<Pattern::Part> Pattern::take_part(ByteView& rest, std::vector<std::size_t>& open) {
  if (rest == "$" && skip(rest, "$")) return Part{.kind = Kind::end};
  if (skip(rest, "(")) {
    open.push_back(captures_.size());
    captures_.push_back({.is_position = rest.starts_with(')')});
    return Part{.kind = Kind::open, .capture = open.back()};
  }
  if (skip(rest, ")")) {
    if (open.empty()) return malformed("')' without '('");
    Part part{.kind = Kind::close, .capture = open.back()};
    open.pop_back();
    return part;
  }
  if (skip(rest, "%b")) {
    if (rest.size() < 2) return malformed("'%b' needs two characters");
    return Part{.kind = Kind::balanced, .brackets = std::string(std::exchange(rest, rest.substr(2)).substr(0, 2))};
  }
  if (skip(rest, "%f")) {
    if (!skip(rest, "[")) return malformed("missing '[' after '%f'");
    return Part{.kind = Kind::frontier, .letters = TRY(take_set(rest))};
  }
  if (rest.size() > 1 && rest[1] >= '0' && rest[1] <= '9' && skip(rest, "%")) {
    const std::size_t capture = std::size_t{take_byte(rest)} - '1';
    if (capture >= captures_.size() || std::ranges::count(open, capture) > 0) return malformed("invalid capture index");
    return Part{.kind = Kind::same, .capture = capture};
  }
  Part part{.letters = TRY(take_letters(rest))};
  if (rest.substr(0, 1).find_first_of("*+-?") == 0) part.repeat = static_cast<char>(take_byte(rest));
  return part;
}

bool Pattern::is_late() {
  if (++steps_ >= steps_between_looks && !budget_->is_spent()) steps_ = 0;
  return steps_ >= steps_between_looks;
}

std::optional<Span> Pattern::find(ByteView text, std::size_t from, CpuBudget& budget) {
  text_ = text;
  budget_ = &budget;
  for (const std::size_t last = source_.starts_with('^') ? from : text.size(); from <= last && !is_late(); ++from) {
    if (const auto end = match(0, from)) return Span{from, *end};
  }
  return std::nullopt;
}

// Matches the parts from `part` on, and returns where they end.
std::optional<std::size_t> Pattern::match(std::size_t part, std::size_t at) {
  for (; part < parts_.size(); ++part) {
    if (parts_[part].repeat != 0) return match_repeated(part, at);
    const auto end = match_once(parts_[part], at);
    if (!end) return std::nullopt;
    at = *end;
  }
  return at;
}

std::optional<std::size_t> Pattern::match_repeated(std::size_t part, std::size_t at) {
  const Part& repeated = parts_[part];
  const bool is_lazy = repeated.repeat == '-';
  const std::size_t least = at + (repeated.repeat == '+' ? 1 : 0);
  const std::size_t most = repeated.repeat == '?' ? at + 1 : text_.size();
  while (!is_lazy && at < most && match_once(repeated, at)) ++at;
  for (; at >= least && !is_late(); is_lazy ? ++at : --at) {
    if (const auto end = match(part + 1, at)) return end;
    if (is_lazy ? !match_once(repeated, at) : at == least) break;
  }
  return std::nullopt;
}

std::optional<std::size_t> Pattern::match_once(const Part& part, std::size_t at) {
  const auto ends_if = [](bool holds, std::size_t end) { return holds ? std::optional(end) : std::nullopt; };
  // Before and after the text stands a zero.
  const auto fits = [&](std::size_t i) {
    return part.letters[i < text_.size() ? static_cast<unsigned char>(text_[i]) : 0];
  };
  ++steps_;
  switch (part.kind) {
    case Kind::letter:
      return ends_if(at < text_.size() && fits(at), at + 1);
    case Kind::open:
      return captures_[part.capture].span.begin = at;
    case Kind::close:
      return captures_[part.capture].span.end = at;
    case Kind::frontier:
      return ends_if(fits(at) && !fits(at - 1), at);
    case Kind::end:
      return ends_if(at == text_.size(), at);
    case Kind::same: {
      const auto [span, is_position] = captures_[part.capture];
      steps_ += span.size();
      return ends_if(!is_position && text_.substr(at).starts_with(text_.substr(span.begin, span.size())),
                     at + span.size());
    }
    case Kind::balanced:
      break;
  }
  if (!text_.substr(at).starts_with(part.brackets[0])) return std::nullopt;
  std::ptrdiff_t depth = 1;
  for (++at; at < text_.size() && depth > 0; ++at, ++steps_)
    depth += text_[at] == part.brackets[1] ? -1 : text_[at] == part.brackets[0] ? 1 : 0;
  return ends_if(depth == 0, at);
}

}  // namespace rift::redis
