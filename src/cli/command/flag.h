// The description of one flag or positional argument. The parser, the help and the completion all
// read it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"

namespace rift::cli {

using Words = std::vector<std::string>;

// Takes or checks the value of a flag. Its error refuses the command line.
using Reader = std::function<Result<void>(const std::string&)>;

// The flags that the parser handles itself.
enum class BuiltIn : std::uint8_t { help, help_all, version, format };

// Where the parser stores the value. An optional tells an empty or zero value from a missing flag.
using Destination = std::variant<std::monostate, BuiltIn, bool*, std::string*, Words*, int*, std::vector<int>*,
                                 std::uint16_t*, std::uint32_t*, std::uint64_t*, double*, std::optional<std::string>*,
                                 std::optional<std::int64_t>*, std::optional<std::uint32_t>*>;

// What the shell offers as values, if the flag has no choices.
enum class Offer : std::uint8_t { nothing, levels, modes, keyspaces, nodes, regions, users };

struct Flag {
  Flag(std::string_view names, Destination destination, std::string_view help);
  Flag(const Flag&) = delete;
  ~Flag();

  // These describe the flag, and can be chained.
  Flag& required();
  Flag& shows_default();  // the help shows the value that the destination has now
  Flag& from_variable(std::string_view name);
  Flag& needs(std::string_view other);
  Flag& excludes(std::string_view other);
  Flag& one_of(std::initializer_list<std::string_view> words);  // accepts any letter case
  Flag& between(int least, int most);
  Flag& checked_by(Reader check);
  // An unset shell variable arrives as an empty value. Without this, the value would count as
  // missing, and mean `otherwise`.
  Flag& not_empty(std::string_view otherwise);
  Flag& comma_separated();
  Flag& one_word();  // a list otherwise takes all words up to the next flag
  Flag& offers(Offer values);
  Flag& hidden();
  Flag& sets_if_given(bool& is_given);  // for a destination that is no optional

  std::string name() const;  // the first long one: "--level", or "key"
  bool has_name(std::string_view word) const;
  bool is_positional() const { return !names.starts_with('-'); }
  bool takes_value() const;
  bool is_list() const;

  struct Range {
    int least = 0;
    int most = 0;
  };

  std::string names;  // "-c,--level", or "key" for a positional argument
  std::string help;
  Destination destination;  // monostate: `reader` takes the value
  Reader reader;
  std::string (*respell)(std::string_view) = nullptr;  // runs before the checks
  std::vector<Reader> checks;
  Words choices;
  std::optional<Range> range;
  Words needed;
  Words excluded;
  std::string variable;
  std::string value_name;  // in the help; empty: that of the destination's type
  std::string default_text;
  bool* given = nullptr;
  Offer offer = Offer::nothing;
  bool is_required = false;
  bool is_hidden = false;
  bool splits_at_commas = false;
  bool takes_one_word = false;
  bool may_lack_value = false;  // `reader` then gets an empty one
};

}  // namespace rift::cli
