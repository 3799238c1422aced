#include "pairs/json_pair.h"

#include <map>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "base/units.h"
#include "pairs/csv_row.h"

namespace rift::pairs {
namespace {

constexpr std::size_t ignored_max = 20;  // number of field names that are reported
constexpr const char* json_lines_advice = "JSON Lines has one object per line: {\"key\":\"a\",\"value\":\"1\"}";

constexpr int nesting_max = 512;

// Returns the source text of an object's names and values, in turn, or of an array's elements. The
// library does not keep it, and would print 1.50 as 1.5. Only valid JSON gives a useful result.
Result<std::vector<std::string_view>> split_members(std::string_view line) {
  std::vector<std::string_view> parts;
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t at = 0, begin = line.find_first_of("{[") + 1; at < line.size(); ++at) {
    const char symbol = line[at];
    if (symbol == '"') is_quoted = !is_quoted;
    if (symbol == '\\') ++at;
    if (is_quoted) continue;
    if (depth == 1 && begin < at && (symbol == ':' || symbol == ',' || symbol == '}' || symbol == ']')) {
      parts.push_back(trimmed(line.substr(begin, at - begin)));
      begin = at + 1;
    }
    if (symbol == '}' || symbol == ']') --depth;
    if ((symbol == '{' || symbol == '[') && ++depth > nesting_max)
      return rift::fail(Code::invalid, fmt::format("the JSON is nested more than {} levels deep", nesting_max));
  }
  return parts;
}

Result<nlohmann::json> object_of(const std::string& line) {
  if (trimmed(line).starts_with('['))
    return rift::fail(Code::invalid,
                      fmt::format("the input is a JSON array; convert it with `jq -c '.[]'`. {}", json_lines_advice));
  // The library would take it for the end of the line.
  if (line.find('\0') != std::string::npos) return rift::fail(Code::invalid, json_lines_advice);
  try {
    nlohmann::json object = nlohmann::json::parse(line);
    if (object.is_object()) return object;
    return rift::fail(Code::invalid, json_lines_advice);
  } catch (const nlohmann::json::out_of_range&) {
    return rift::fail(Code::invalid, "a number in this object is too large; put it in quotes to store it as a string");
  } catch (const nlohmann::json::parse_error& error) {
    // Drop the prefix, as in "[json.exception.parse_error.101] parse error at line 1, ...".
    const std::string_view what = error.what();
    return rift::fail(Code::invalid, fmt::format("{}; {}", what.substr(what.find(": ") + 2), json_lines_advice));
  }
}

Result<std::string> text_of(const std::string& name, const nlohmann::json& field, std::string_view source,
                            bool is_value) {
  if (field.is_string()) return field.get<std::string>();
  if (field.is_number_integer() || (is_value && !field.is_null())) return std::string(source);
  if (field.is_object())
    return rift::fail(Code::invalid,
                      fmt::format("the field '{0}' is an object; name one of its fields, as in {0}.id", name));
  return rift::fail(Code::invalid,
                    fmt::format("the field '{}' is {}, which is not allowed; put it in quotes to store it as a string",
                                name, source.substr(0, 64)));
}

Result<std::string> bytes_of(const std::string& name, std::string text) {
  constexpr std::string_view letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  const bool is_whole = text.size() % 4 == 0;
  for (int i = 0; i < 2 && text.ends_with('='); ++i) text.pop_back();
  std::string bytes;
  std::uint32_t bits = 0;
  int count = 0;
  for (const char letter : text) {
    const std::size_t value = letters.find(letter);
    if (value == std::string_view::npos || !is_whole)
      return rift::fail(Code::invalid, fmt::format("'{}' is not valid base64", name));
    bits = bits << 6U | static_cast<std::uint32_t>(value);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(static_cast<unsigned char>(bits >> static_cast<unsigned>(count)));
  }
  return bytes;
}

// "key", "value", "ttl", "rift_rows", or empty for a field that is not read.
std::string role_of_field(const std::string& name, const PairLayout& layout) {
  if (layout.key.empty() ? name == "key" || name == "key_base64" : name == layout.key) return "key";
  if (layout.is_whole) return "";
  if (layout.value.empty() ? name == "value" || name == "value_base64" : name == layout.value) return "value";
  if (name == "rift_rows" || name == "rift_rows_base64") return "rift_rows";
  return name == "ttl" ? name : "";
}

// Returns the source text at a path such as user.emails.0 in valid JSON, or an empty text. A name
// may contain dots itself.
Result<std::string_view> source_at(std::string_view source, std::string_view path) {
  const bool is_array = source.starts_with('[');
  if (!is_array && !source.starts_with('{')) return std::string_view();
  const std::vector<std::string_view> parts = TRY(split_members(source));
  std::string_view found;
  for (std::size_t i = is_array ? 0 : 1; i < parts.size(); i += is_array ? 1 : 2) {
    const std::string name = is_array ? std::to_string(i) : nlohmann::json::parse(parts[i - 1]).get<std::string>();
    std::string_view match = path == name ? parts[i] : std::string_view();
    if (path.starts_with(name + '.')) match = TRY(source_at(parts[i], path.substr(name.size() + 1)));
    if (match.empty()) continue;
    if (!found.empty()) return rift::fail(Code::invalid, fmt::format("'{}' appears twice in this object", path));
    found = match;
  }
  return found;
}

// For a key or value that is not at the top level. `names` are the fields that are.
Result<std::string> nested_text(std::string_view line, const std::string& path, bool is_value,
                                const std::set<std::string>& names) {
  if (path.empty()) {
    return rift::fail(Code::invalid,
                      is_value ? "this object has no field 'value'; use --whole to store the whole object, or --value "
                                 "to select a field"
                               : "this object has no field 'key'; use --key to select a field, such as id or user.id");
  }
  const std::string_view source = TRY(source_at(line.substr(line.find('{')), path));
  if (!source.empty()) return text_of(path, nlohmann::json::parse(source), source, is_value);
  return rift::fail(Code::invalid,
                    fmt::format("this object has no field '{}' (its top level has: {:.200}); write a nested field as "
                                "user.id, and an array's first element as emails.0",
                                path, fmt::format("{}", fmt::join(names, ", "))));
}

bool is_inside(const std::string& path, const std::string& name) {
  return path.size() > name.size() && path.starts_with(name) && path[name.size()] == '.';
}

}  // namespace

Result<Pair> pair_of_json(const std::string& line, std::set<std::string>& ignored, const PairLayout& layout) {
  const std::vector<std::string_view> parts = TRY(split_members(line));
  const nlohmann::json object = TRY(object_of(line));
  std::set<std::string> names;
  std::map<std::string, std::string> texts;
  for (std::size_t i = 0; i + 1 < parts.size(); i += 2) {
    const auto parsed = nlohmann::json::parse(parts[i], nullptr, /*allow_exceptions=*/false);
    const auto field = parsed.is_string() ? object.find(parsed.get<std::string>()) : object.end();
    if (field == object.end()) return rift::fail(Code::invalid, json_lines_advice);
    const std::string& name = field.key();
    if (!names.insert(name).second)
      return rift::fail(Code::invalid, fmt::format("'{}' appears twice in this object", name));
    const std::string role = role_of_field(name, layout);
    if (role == "ttl" && field->is_null()) continue;
    if (!role.empty()) {
      std::string text = TRY(text_of(name, *field, parts[i + 1], role == "value"));
      if (name == role + "_base64") text = TRY(bytes_of(name, text));
      if (!texts.emplace(role, std::move(text)).second)
        return rift::fail(
            Code::invalid,
            fmt::format("'{}' conflicts with another field; use either the plain or the _base64 field, not both",
                        name));
    } else if (!layout.is_whole && ignored.size() < ignored_max && !is_inside(layout.key, name) &&
               !is_inside(layout.value, name)) {
      ignored.insert(name);
    }
  }
  if (layout.is_whole) texts["value"] = trimmed(std::string_view(line).substr(line.find('{')));
  if (!texts.contains("key")) texts["key"] = TRY(nested_text(line, layout.key, /*is_value=*/false, names));
  if (!texts.contains("value")) texts["value"] = TRY(nested_text(line, layout.value, /*is_value=*/true, names));
  Pair pair{.key = std::move(texts["key"]), .value = std::move(texts["value"]), .ttl = {}};
  pair.rows = std::move(texts["rift_rows"]);
  if (!texts.contains("ttl")) return pair;
  const auto ttl = parse_lifetime(texts["ttl"]);
  if (!ttl)
    return rift::fail(Code::invalid,
                      ttl.error().detail + ". The field ttl is the time to live; rename it if it means something else");
  pair.ttl = *ttl;
  return pair;
}

}  // namespace rift::pairs
