#include "cli/json_pair.h"

#include <map>
#include <string_view>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/units.h"

namespace rift::cli {
namespace {

constexpr std::size_t ignored_max = 20;  // number of field names that are reported
constexpr const char* json_lines_advice = "JSON Lines has one object in each line: {\"key\":\"a\",\"value\":\"1\"}";

Result<nlohmann::json> object_of(const std::string& line) {
  std::set<std::string> names;
  std::string twice;
  const auto note_names = [&](int depth, nlohmann::json::parse_event_t event, const nlohmann::json& name) {
    if (event == nlohmann::json::parse_event_t::key && depth == 1 && !names.insert(name.get<std::string>()).second)
      twice = name;
    return true;
  };
  try {
    nlohmann::json object = nlohmann::json::parse(line, note_names);
    if (!twice.empty()) return rift::fail(Code::invalid, fmt::format("'{}' stands in this object twice", twice));
    if (object.is_object()) return object;
    return rift::fail(Code::invalid, json_lines_advice);
  } catch (const nlohmann::json::out_of_range&) {
    return rift::fail(Code::invalid, "a number in this object is too large; put it in quotes, as it is to be stored");
  } catch (const nlohmann::json::parse_error& error) {
    // Drop the prefix, as in "[json.exception.parse_error.101] parse error at line 1, ...".
    const std::string_view what = error.what();
    return rift::fail(Code::invalid, fmt::format("{}; {}", what.substr(what.find(": ") + 2), json_lines_advice));
  }
}

// An integer is stored as it is written. Another number might not be: 1.50 would become 1.5.
Result<std::string> text_of(const std::string& name, const nlohmann::json& field) {
  if (field.is_string()) return field.get<std::string>();
  if (field.is_number_integer()) return field.dump();
  return rift::fail(Code::invalid,
                    fmt::format("'{}' is {}; put it in quotes, as it is to be stored", name, field.dump()));
}

Result<std::string> bytes_of(const std::string& name, const nlohmann::json& field) {
  constexpr std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string text = TRY(text_of(name, field));
  const bool is_whole = text.size() % 4 == 0;
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.pop_back();
  std::string bytes;
  std::uint32_t bits = 0;
  int count = 0;
  for (const char letter : text) {
    const std::size_t value = letters.find(letter);
    if (value == std::string_view::npos || !is_whole)
      return rift::fail(Code::invalid, fmt::format("'{}' is no base64", name));
    bits = bits << 6U | static_cast<std::uint32_t>(value);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(static_cast<unsigned char>(bits >> static_cast<unsigned>(count)));
  }
  return bytes;
}

}  // namespace

Result<Pair> pair_of_json(const std::string& line, std::set<std::string>& ignored) {
  const nlohmann::json object = TRY(object_of(line));
  std::map<std::string, std::string> texts;
  for (const auto& [name, field] : object.items()) {
    if (name == "ttl" && field.is_null()) continue;
    const bool is_base64 = name == "key_base64" || name == "value_base64";
    if (is_base64 || name == "key" || name == "value" || name == "ttl") {
      std::string text = TRY(is_base64 ? bytes_of(name, field) : text_of(name, field));
      if (!texts.emplace(name.substr(0, name.find('_')), std::move(text)).second)
        return rift::fail(Code::invalid, fmt::format("'{}' says again what stands beside it", name));
    } else if (ignored.size() < ignored_max) {
      ignored.insert(name);
    }
  }
  if (!texts.contains("key") || !texts.contains("value"))
    return rift::fail(Code::invalid, fmt::format("key or value is missing; {}", json_lines_advice));
  Pair pair{.key = std::move(texts["key"]), .value = std::move(texts["value"]), .ttl = {}};
  if (texts.contains("ttl")) pair.ttl = TRY(parse_lifetime(texts["ttl"]));
  return pair;
}

}  // namespace rift::cli
