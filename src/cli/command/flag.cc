#include "cli/command/flag.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include <fmt/core.h>

#include "base/text.h"

namespace rift::cli {

Flag::Flag(std::string_view its_names, Destination its_destination, std::string_view its_help)
    : names(its_names), help(its_help), destination(its_destination) {}

Flag::~Flag() = default;

Flag& Flag::required() {
  is_required = true;
  return *this;
}

Flag& Flag::shows_default() {
  const auto show = [this]<class Pointer>(Pointer value) {
    using Value = std::remove_pointer_t<Pointer>;
    if constexpr (std::is_arithmetic_v<Value> || std::is_same_v<Value, std::string>)
      default_text = fmt::format("{}", *value);
  };
  std::visit(show, destination);
  return *this;
}

Flag& Flag::from_variable(std::string_view name) {
  variable = name;
  return *this;
}

Flag& Flag::needs(std::string_view other) {
  needed.emplace_back(other);
  return *this;
}

Flag& Flag::excludes(std::string_view other) {
  excluded.emplace_back(other);
  return *this;
}

Flag& Flag::one_of(std::initializer_list<std::string_view> words) {
  choices.insert(choices.end(), words.begin(), words.end());
  if (respell == nullptr) respell = ascii_lower;
  return *this;
}

Flag& Flag::between(int least, int most) {
  range = Range{.least = least, .most = most};
  return *this;
}

Flag& Flag::checked_by(Reader check) {
  checks.push_back(std::move(check));
  return *this;
}

Flag& Flag::not_empty(std::string_view otherwise) {
  const std::string why =
      fmt::format("the value is empty: is a variable not set? Omitting the argument means {}", otherwise);
  return checked_by([why](const std::string& value) -> Result<void> {
    if (value.empty()) return fail(Code::invalid, why);
    return {};
  });
}

Flag& Flag::comma_separated() {
  splits_at_commas = true;
  return *this;
}

Flag& Flag::one_word() {
  takes_one_word = true;
  return *this;
}

Flag& Flag::offers(Offer values) {
  offer = values;
  return *this;
}

Flag& Flag::hidden() {
  is_hidden = true;
  return *this;
}

Flag& Flag::sets_if_given(bool& is_given) {
  given = &is_given;
  return *this;
}

std::string Flag::name() const {
  for (const std::string_view each : split_list(names, ',')) {
    if (each.starts_with("--")) return std::string(each);
  }
  return names;
}

bool Flag::has_name(std::string_view word) const { return std::ranges::count(split_list(names, ','), word) > 0; }

bool Flag::takes_value() const {
  if (const BuiltIn* kind = std::get_if<BuiltIn>(&destination)) return *kind == BuiltIn::format;
  return !std::holds_alternative<bool*>(destination);
}

bool Flag::is_list() const {
  return std::holds_alternative<Words*>(destination) || std::holds_alternative<std::vector<int>*>(destination);
}

}  // namespace rift::cli
