#include "chaos/experiment/built_in.h"

#include <filesystem>

#include <fmt/core.h>

#include "base/nearest.h"
#include "base/text.h"
#include "chaos/experiment/file.h"

namespace rift::chaos::experiment {

std::vector<std::string> names_of(const std::vector<const BuiltIn*>& some) {
  std::vector<std::string> names;
  for (const BuiltIn* one : some) names.insert(names.end(), {one->name, id_of(*one)});
  return names;
}

std::vector<const BuiltIn*> find_built_ins(std::string_view name) {
  const std::string wanted = ascii_lower(name);
  std::vector<const BuiltIn*> found;
  for (const BuiltIn& one : built_ins()) {
    if (one.name == wanted || ascii_lower(id_of(one)) == wanted) found.push_back(&one);
  }
  for (const BuiltIn* row : matrix_rows()) {
    if (ascii_lower(id_of(*row)).starts_with(wanted + '-')) found.push_back(row);
  }
  return found;
}

Experiment parse(const BuiltIn& built_in) { return MUST(parse_experiment(std::string(built_in.text), built_in.name)); }

Result<Experiment> find_experiment(const std::string& name, const std::vector<std::string>& stores) {
  std::error_code ignored;
  if (std::filesystem::is_regular_file(name, ignored) || name.ends_with(".toml") || name == "-")
    return read_experiment(name, stores);
  const auto found = find_built_ins(name);
  if (found.empty()) {
    std::vector<const BuiltIn*> all;
    for (const BuiltIn& one : built_ins()) all.push_back(&one);
    return rift::fail(Code::invalid, fmt::format("'{}' is neither a file nor a built-in experiment; did you mean '{}'?",
                                                 name, nearest(name, names_of(all))));
  }
  const BuiltIn& first = *found.front();
  if (first.name == ascii_lower(name)) return parse_experiment(std::string(first.text), first.name, stores);
  if (found.size() == 1 || ascii_lower(id_of(first)) == ascii_lower(name))
    return parse_experiment(std::string(first.text), id_of(first), stores);
  std::string forms;
  for (const BuiltIn* one : found) forms += (forms.empty() ? "" : ", ") + one->name;
  return rift::fail(Code::invalid, fmt::format("{} has several variants: {}", name, forms));
}

}  // namespace rift::chaos::experiment
