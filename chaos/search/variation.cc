#include "chaos/search/variation.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/parse_double.h"
#include "base/text.h"

namespace rift::chaos::search {
namespace {

constexpr double default_intervals = 4;
constexpr double quantity_max = 1e12;
constexpr std::ptrdiff_t path_dots_max = 5;

struct Unit {
  std::string_view name;
  std::string_view base;
  double factor;
};
constexpr Unit units[] = {{"", "", 1},       {"us", "ms", 1e-3},  {"ms", "ms", 1},     {"s", "ms", 1e3},
                          {"m", "ms", 60e3}, {"h", "ms", 3600e3}, {"kbit", "kbit", 1}, {"mbit", "kbit", 1e3}};

// In the unit of `example`, which is a quantity.
std::string written_like(std::string_view example, double number) {
  const std::string unit(example.substr(example.find_last_of("0123456789.") + 1));
  return fmt::format("{:.10g}{}", number / parse_quantity("1" + unit)->number, unit);
}

Result<std::vector<std::string>> expand_range(std::string_view text) {
  const std::size_t dots = text.find("..");
  const auto from = parse_quantity(text.substr(0, dots));
  if (dots == std::string_view::npos || !from) return std::vector{std::string(text)};
  const auto wrong = [&](const char* why) {
    return rift::fail(Code::invalid,
                      fmt::format("the range '{}' {}; write it like 0ms..200ms or 0ms..200ms:25ms", text, why));
  };
  const std::string_view rest = text.substr(dots + 2), end = trimmed(rest.substr(0, rest.find(':')));
  const auto to = parse_quantity(end);
  if (!to || (from->unit != to->unit && from->number != 0)) return wrong("needs two numbers with units of one kind");
  const double span = to->number - from->number;
  if (span <= 0) return wrong("must ascend");
  std::optional<Quantity> step = Quantity{span / default_intervals, to->unit};
  if (const std::size_t colon = rest.find(':'); colon != std::string_view::npos)
    step = parse_quantity(rest.substr(colon + 1));
  if (!step || step->unit != to->unit || step->number <= 0) return wrong("needs a positive step of the same kind");
  const double intervals = span / step->number + 1e-9;
  if (intervals >= varied_values_max) return wrong("has too small a step");
  // 1..4 counts something, but 0..1 is a share.
  const bool is_whole = text.substr(0, dots).find('.') == std::string_view::npos &&
                        rest.find_first_of(".:") == std::string_view::npos && to->unit.empty() && to->number > 1;
  std::vector<std::string> values;
  for (int i = 0; i <= intervals; ++i) {
    const double number = from->number + i * step->number;
    std::string value = written_like(end, is_whole ? std::round(number) : number);
    if (values.empty() || values.back() != value) values.push_back(std::move(value));
  }
  return values;
}

}  // namespace

std::optional<Quantity> parse_quantity(std::string_view text) {
  text = trimmed(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  double number = 0;
  const auto [end, error] = parse_double(text, number);
  if (error != std::errc() || !(std::abs(number) <= quantity_max)) return std::nullopt;
  const std::string name = ascii_lower({end, text.data() + text.size()});
  const Unit* unit = std::ranges::find(units, name, &Unit::name);
  if (unit == std::end(units)) return std::nullopt;
  return Quantity{number * unit->factor, std::string(unit->base)};
}

Result<Variation> parse_variation(std::string_view text) {
  const std::size_t equals = text.find('=');
  Variation variation{.name = std::string(trimmed(text.substr(0, equals)))};
  const std::string& name = variation.name;
  if (equals == std::string_view::npos || ('.' + name + '.').find("..") != std::string::npos ||
      std::ranges::count(name, '.') > path_dots_max)
    return rift::fail(Code::invalid, "--vary needs NAME=VALUES, such as step.1.by=0ms..200ms or load.1.level=one,all");
  const std::string_view list = text.substr(equals + 1);
  for (const std::string_view item : split_list(list, list.find(';') == std::string_view::npos ? ',' : ';')) {
    if (item.empty()) return rift::fail(Code::invalid, fmt::format("{} has an empty value; add or remove it", name));
    auto values = TRY(expand_range(item));
    for (std::string& value : values) {
      if (std::ranges::count(variation.values, value) == 0) variation.values.push_back(std::move(value));
    }
    if (variation.values.size() > varied_values_max)
      return rift::fail(Code::invalid, fmt::format("{} has too many values; give at most {}", name, varied_values_max));
  }
  if (variation.values.empty()) return rift::fail(Code::invalid, name + " needs at least one value");
  return variation;
}

}  // namespace rift::chaos::search
