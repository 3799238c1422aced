#include "cli/shell/completion.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <span>

#include <CLI/CLI.hpp>

#include "cli/common/command_names.h"
#include "cli/common/target.h"
#include "client/admin.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

constexpr Duration completion_limit = std::chrono::milliseconds(250);  // for each of two nodes

// What the words before the last one say.
struct Typed {
  const CLI::App* verb = nullptr;
  const CLI::Option* awaited = nullptr;  // the option whose value comes next
  std::size_t positionals = 0;
  std::map<std::string, std::string> values{};  // by option
};

Typed read_typed(const CLI::App& app, std::span<const std::string> words) {
  Typed typed{.verb = &app};
  for (const std::string& word : words) {
    if (typed.awaited != nullptr) {
      typed.values[std::exchange(typed.awaited, nullptr)->get_name()] = word;
    } else if (word.starts_with('-')) {
      const CLI::Option* option = typed.verb->get_option_no_throw(word);
      if (option != nullptr && option->get_items_expected_max() > 0) typed.awaited = option;
    } else if (const CLI::App* below = find_command(*typed.verb, word)) {
      typed.verb = below;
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
  if (const std::string list = value_or_variable(typed, "--endpoints", "RIFT_ENDPOINTS"); !list.empty())
    target.endpoints = CLI::detail::split(list, ',');
  std::vector<std::string> endpoints = endpoints_of(target).value_or(std::vector<std::string>());
  endpoints.resize(std::min<std::size_t>(endpoints.size(), 2));
  for (const std::string& endpoint : endpoints) {
    if (auto catalog = AdminClient(endpoint, completion_limit).catalog()) return std::move(*catalog);
  }
  return {};
}

// Goes by the name of the option or of the positional argument.
std::vector<std::string> values_for(const CLI::Option& option, const Typed& typed) {
  const std::string name = option.get_name();
  const auto is_among = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, name) > 0;
  };
  const bool is_of_auth = typed.verb->get_parent() != nullptr && typed.verb->get_parent()->get_name() == "auth";
  if (name == "--level" || (!is_of_auth && is_among({"--read", "--write"})))
    return {"one", "majority", "all", "local_majority", "each_majority"};
  if (name == "--mode") return {"cp", "ap"};
  if (name == "--output") return {"text", "json"};
  std::vector<std::string> values;
  const bool names_a_keyspace = name == "keyspace" && typed.verb->get_name() != "create";
  if (names_a_keyspace || is_among({"--ks", "keyspaces", "group", "--read", "--write", "--admin"})) {
    for (const auto& [keyspace, settings] : catalog_for(typed).keyspaces) {
      if (!keyspace.starts_with('_') && topology::is_name(keyspace)) values.push_back(keyspace);
    }
  } else if (is_among({"--via", "node", "to", "--instead-of", "--lost"})) {
    for (const auto& [node, member] : catalog_for(typed).members) values.push_back(to_string(node));
  } else if (is_among({"--region", "--leader-region", "region"})) {
    for (const auto& [node, member] : catalog_for(typed).members) {
      if (topology::check_region_name(member.region) && std::ranges::count(values, member.region) == 0)
        values.push_back(member.region);
    }
  } else if (name == "user") {
    for (const auto& [user, roles] : catalog_for(typed).users) {
      if (topology::check_user_name(user)) values.push_back(user);
    }
  }
  return values;
}

std::vector<std::string> candidates(const Typed& typed, const std::string& begun) {
  if (typed.awaited != nullptr) return values_for(*typed.awaited, typed);
  std::vector<std::string> found;
  const auto options = typed.verb->get_options([](const CLI::Option* option) { return !option->get_group().empty(); });
  if (begun.starts_with('-')) {
    for (const CLI::Option* option : options) {
      for (const std::string& name : option->get_lnames()) found.push_back("--" + name);
    }
    return found;
  }
  for (const CLI::App* verb :
       typed.verb->get_subcommands([](const CLI::App* each) { return !each->get_group().empty(); }))
    found.push_back(verb->get_name());
  std::size_t position = 0;
  for (const CLI::Option* option : options) {
    if (option->get_positional() && position++ == typed.positionals) return values_for(*option, typed);
  }
  return found;
}

// The other names of these candidates.
std::vector<std::string> aliases_among(const std::vector<std::string>& names, const Typed& typed) {
  std::vector<std::string> aliases;
  for (const std::string& name : names) {
    const CLI::App* verb = typed.awaited == nullptr ? find_command(*typed.verb, name) : nullptr;
    if (verb != nullptr && !alias_of(*verb).empty()) aliases.push_back(alias_of(*verb));
    if (typed.awaited != nullptr && parse_level(name) && name.ends_with("majority"))
      aliases.push_back(name.substr(0, name.find("majority")) + "quorum");
  }
  return aliases;
}

}  // namespace

std::vector<std::string> completions(const CLI::App& app, const std::vector<std::string>& words) {
  if (words.empty()) return {};
  const Typed typed = read_typed(app, std::span(words).first(words.size() - 1));
  std::vector<std::string> found = candidates(typed, words.back());
  std::vector<std::string> aliases = aliases_among(found, typed);
  const auto differs = [&](const std::string& word) { return !word.starts_with(words.back()); };
  std::erase_if(found, differs);
  std::erase_if(aliases, differs);
  // An alias beside its real name would make "memb" ambiguous.
  return found.empty() ? aliases : found;
}

int print_completions(const CLI::App& app, const std::vector<std::string>& words) {
  for (const std::string& word : completions(app, words)) say(stdout, word + "\n");
  return 0;
}

std::string_view completion_script(std::string_view shell) {
  if (shell == "zsh") {
    return R"sh(#compdef rift
_rift() {
  local -a found
  found=(${(f)"$(${~words[1]} __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( $#found )); then compadd -a found; else _files; fi
}
if [[ $funcstack[1] == _rift ]]; then _rift "$@"; else compdef _rift rift; fi
)sh";
  }
  if (shell == "fish") {
    return R"sh(function __rift_words
    set -l words (commandline -opc)
    set -l begun (commandline -ct)
    set -l found ($words[1] __complete $words[2..] "$begun" 2>/dev/null)
    set -q found[1]; and printf '%s\n' $found; or __fish_complete_path "$begun"
end
complete -c rift -f -a '(__rift_words)'
)sh";
  }
  // Bash splits words at a colon. An address is put together again.
  return R"sh(_rift() {
  local words=() word
  for word in "${COMP_WORDS[@]:1:COMP_CWORD}"; do
    if [[ ${#words[@]} -gt 0 && ($word == : || ${words[-1]} == *:) ]]; then words[-1]+=$word; else words+=("$word"); fi
  done
  mapfile -t COMPREPLY < <("${COMP_WORDS[0]/#\~/$HOME}" __complete "${words[@]}" 2>/dev/null)
}
complete -o default -F _rift rift
)sh";
}

}  // namespace rift::cli
