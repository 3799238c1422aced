#include "chaos/stores/variants.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/units.h"
#include "chaos/live/placeholders.h"

namespace rift::chaos::stores {
namespace {

bool is_whole_number(const std::string& text) { return text.find_first_not_of("0123456789") == std::string::npos; }
bool is_duration(const std::string& text) { return !is_whole_number(text) && parse_duration(text); }

// A value goes into shell commands and into the name of a directory.
Result<void> check_value(const std::string& name, const std::string& value, const std::string& usual) {
  const auto refuse = [&](std::string_view form) {
    return rift::fail(Code::invalid, fmt::format("'{}' is not a valid value for {}; use {}, such as {}",
                                                 printable(value), name, form, usual));
  };
  if (!is_parameter_value(value)) return refuse(parameter_value_form);
  if (is_duration(usual) && !is_duration(value)) return refuse("a duration");
  if (is_whole_number(usual) && !is_whole_number(value)) return refuse("a whole number");
  return {};
}

}  // namespace

Result<std::vector<Recipe>> variants_of(const Recipe& recipe, const experiment::Settings& settings) {
  std::vector<Recipe> variants{recipe};
  for (const auto& [name, usual] : recipe.parameters) {
    const bool is_set = settings.contains(name);
    for (const Recipe& before : std::exchange(variants, {})) {
      for (const std::string& value : is_set ? settings.at(name) : std::vector{usual}) {
        TRY(check_value(name, value, usual));
        if (variants.size() == variants_max)
          return rift::fail(Code::invalid,
                            fmt::format("{} has more than {} variants; set fewer values", recipe.name, variants_max));
        Recipe& variant = variants.emplace_back(before);
        variant.parameters[name] = value;
        if (is_set) variant.variant += fmt::format("{}{}={}", variant.variant.empty() ? "" : ",", name, value);
        for (std::string* text : {&variant.settings, &variant.failure_timeout})
          live::replace_all(*text, '{' + name + '}', value);
      }
    }
  }
  return variants;
}

std::vector<std::string> parameter_variables(const Recipe& recipe) {
  std::vector<std::string> variables;
  for (const auto& [name, value] : recipe.parameters) {
    variables.push_back(fmt::format("SET_{}={}", name, value));
    if (is_duration(value))
      variables.push_back(fmt::format("SET_{}_ms={}", name, *parse_duration(value) / std::chrono::milliseconds(1)));
  }
  return variables;
}

}  // namespace rift::chaos::stores
