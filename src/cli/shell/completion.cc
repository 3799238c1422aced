#include "cli/shell/completion.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <span>
#include <utility>

#include "base/text.h"
#include "cli/command/names.h"
#include "cli/common/target.h"
#include "client/admin.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

constexpr Duration completion_limit = std::chrono::milliseconds(250);  // for each of two nodes

// What the words before the last one say.
struct Typed {
  const Command* command = nullptr;
  const Flag* awaited = nullptr;  // the flag whose value comes next
  std::size_t positionals = 0;
  std::map<std::string, std::string> values{};  // by flag
};

Typed read_typed(const Command& program, std::span<const std::string> words) {
  Typed typed{.command = &program};
  for (const std::string& word : words) {
    if (typed.awaited != nullptr) {
      typed.values[std::exchange(typed.awaited, nullptr)->name()] = word;
    } else if (word.starts_with('-')) {
      const Flag* flag = typed.command->find_flag(word);
      if (flag != nullptr && flag->takes_value()) typed.awaited = flag;
    } else if (const Command* below = find_command(*typed.command, word)) {
      typed.command = below;
    } else {
      ++typed.positionals;
    }
  }
  return typed;
}

std::string value_or_variable(const Typed& typed, const std::string& option, const char* variable) {
  if (typed.values.contains(option)) return typed.values.at(option);
  const char* value = variable != nullptr ? std::getenv(variable) : nullptr;
  return value != nullptr ? value : "";
}

topology::Catalog catalog_for(const Typed& typed) {
  Target target;
  if (const std::string name = value_or_variable(typed, "--name", "RIFT_CLUSTER"); !name.empty())
    target.cluster.name = name;
  target.cluster.dir = value_or_variable(typed, "--dir", nullptr);
  const std::string list = value_or_variable(typed, "--endpoints", "RIFT_ENDPOINTS");
  if (!list.empty()) {
    for (const std::string_view endpoint : split_list(list, ',')) target.endpoints.emplace_back(endpoint);
  }
  Words endpoints = endpoints_of(target).value_or(Words());
  endpoints.resize(std::min<std::size_t>(endpoints.size(), 2));
  for (const std::string& endpoint : endpoints) {
    if (auto catalog = AdminClient(endpoint, completion_limit).catalog()) return std::move(*catalog);
  }
  return {};
}

Words values_for(const Flag& flag, const Typed& typed) {
  Words values;
  switch (flag.offer) {
    case Offer::nothing:
      return flag.choices;
    case Offer::levels:
      return {"one", "majority", "all", "local_majority", "each_majority"};
    case Offer::modes:
      return {"cp", "ap"};
    case Offer::keyspaces:
      for (const auto& [keyspace, settings] : catalog_for(typed).keyspaces) {
        if (!keyspace.starts_with('_') && topology::is_name(keyspace)) values.push_back(keyspace);
      }
      break;
    case Offer::nodes:
      for (const auto& [node, member] : catalog_for(typed).members) values.push_back(to_string(node));
      break;
    case Offer::regions:
      for (const auto& [node, member] : catalog_for(typed).members) {
        if (topology::check_region_name(member.region) && std::ranges::count(values, member.region) == 0)
          values.push_back(member.region);
      }
      break;
    case Offer::users:
      for (const auto& [user, roles] : catalog_for(typed).users) {
        if (topology::check_user_name(user)) values.push_back(user);
      }
      break;
  }
  return values;
}

Words long_flag_names(const Command& command) {
  Words names;
  for (const Flag& flag : command.flags()) {
    for (const std::string_view name : split_list(flag.names, ',')) {
      if (name.starts_with("--") && !flag.is_hidden) names.emplace_back(name);
    }
  }
  return names;
}

Words candidates(const Typed& typed, const std::string& begun) {
  if (typed.awaited != nullptr) return values_for(*typed.awaited, typed);
  if (begun.starts_with('-')) return long_flag_names(*typed.command);
  std::size_t position = 0;
  for (const Flag& flag : typed.command->flags()) {
    if (flag.is_positional() && position++ == typed.positionals) return values_for(flag, typed);
  }
  Words verbs;
  for (const Command& below : typed.command->subcommands) verbs.push_back(below.verb());
  return verbs;
}

// The other names of these candidates.
Words aliases_among(const Words& names, const Typed& typed) {
  Words aliases;
  for (const std::string& name : names) {
    const Command* command = typed.awaited == nullptr ? find_command(*typed.command, name) : nullptr;
    if (command != nullptr && !alias_of(*command).empty()) aliases.push_back(alias_of(*command));
    if (typed.awaited != nullptr && parse_level(name) && name.ends_with("majority"))
      aliases.push_back(name.substr(0, name.find("majority")) + "quorum");
  }
  return aliases;
}

}  // namespace

Words completions(const Command& program, const Words& words) {
  if (words.empty()) return {};
  const Typed typed = read_typed(program, std::span(words).first(words.size() - 1));
  Words found = candidates(typed, words.back());
  Words aliases = aliases_among(found, typed);
  const auto differs = [&](const std::string& word) { return !word.starts_with(words.back()); };
  std::erase_if(found, differs);
  std::erase_if(aliases, differs);
  // An alias beside its real name would make "memb" ambiguous.
  return found.empty() ? aliases : found;
}

}  // namespace rift::cli
