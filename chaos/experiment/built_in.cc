#include "chaos/experiment/built_in.h"

#include <filesystem>

#include <fmt/core.h>

#include "base/nearest.h"
#include "base/text.h"
#include "chaos/experiment/file.h"

namespace rift::chaos::experiment {

bool is_row(std::string_view name) {
  return name.size() > 1 && (name[0] == 'C' || name[0] == 'A') && name[1] >= '0' && name[1] <= '9';
}

std::vector<const BuiltIn*> find_built_ins(std::string_view name) {
  const std::string wanted = ascii_lower(name);
  std::vector<const BuiltIn*> found;
  for (const BuiltIn& one : built_ins()) {
    const std::string lower = ascii_lower(one.name);
    if (lower == wanted) found.insert(found.begin(), &one);
    if (is_row(one.name) && lower.starts_with(wanted + '-')) found.push_back(&one);
  }
  return found;
}

Experiment parse(const BuiltIn& built_in) { return MUST(parse_experiment(std::string(built_in.text), built_in.name)); }

Result<Experiment> find_experiment(const std::string& name, const std::vector<std::string>& stores) {
  std::error_code ignored;
  if (std::filesystem::is_regular_file(name, ignored) || name.ends_with(".toml") || name == "-")
    return read_experiment(name, stores);
  const auto found = find_built_ins(name);
  const bool is_exact = !found.empty() && ascii_lower(found.front()->name) == ascii_lower(name);
  if (found.size() == 1 || is_exact)
    return parse_experiment(std::string(found.front()->text), found.front()->name, stores);
  std::vector<std::string> names;
  for (const BuiltIn& one : built_ins()) names.push_back(one.name);
  if (found.empty())
    return rift::fail(Code::invalid, fmt::format("'{}' is neither a file nor a built-in experiment; did you mean '{}'?",
                                                 name, nearest(name, names)));
  std::string forms;
  for (const BuiltIn* one : found) forms += (forms.empty() ? "" : ", ") + one->name;
  return rift::fail(Code::invalid, fmt::format("{} has several variants: {}", name, forms));
}

}  // namespace rift::chaos::experiment
