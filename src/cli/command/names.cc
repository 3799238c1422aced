#include "cli/command/names.h"

#include <algorithm>
#include <iterator>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/nearest.h"
#include "base/printable.h"
#include "base/text.h"

namespace rift::cli {
namespace {

struct OtherName {
  std::string_view typed;
  std::string_view meant;
};

// These are accepted at every level that has the meant command.
constexpr OtherName command_aliases[] = {
    {"ls", "list"}, {"list", "ls"}, {"set", "put"}, {"delete", "del"}, {"member", "members"}};

// Names from other tools. They are only suggested, because the commands differ or destroy data.
constexpr OtherName related_commands[] = {
    {"user", "auth"},       {"users", "auth"},    {"role", "auth"},       {"node", "status"},   {"node", "members"},
    {"nodes", "status"},    {"nodes", "members"}, {"endpoint", "status"}, {"info", "status"},   {"health", "doctor"},
    {"snapshot", "backup"}, {"save", "create"},   {"keys", "scan"},       {"ls", "scan"},       {"list", "scan"},
    {"mset", "mput"},       {"start", "up"},      {"start", "serve"},     {"stop", "down"},     {"status", "show"},
    {"add", "create"},      {"create", "add"},    {"rm", "del"},          {"rm", "drop"},       {"rm", "remove"},
    {"remove", "drop"},     {"remove", "rm"},     {"delete", "drop"},     {"delete", "remove"}, {"delete", "rm"},
    {"ring", "status"},     {"lease", "lock"}};

Words names_below(const Command& parent) {
  Words names;
  for (const Command& command : parent.subcommands) names.push_back(command.verb());
  return names;
}

// The commands that the unknown name `typed` may stand for. `typed` is in lower case.
Words suggested_commands(const Command& parent, const std::string& typed) {
  Words found;
  const auto suggest = [&found](const Command* command) {
    if (command != nullptr) found.push_back(command->title());
  };
  for (const OtherName& related : related_commands) {
    if (related.typed == typed) suggest(find_command(parent, std::string(related.meant)));
  }
  if (!found.empty()) return found;
  for (const Command& group : parent.subcommands) suggest(find_command(group, typed));
  if (!found.empty()) return found;
  Words names = names_below(parent);
  for (const OtherName& alias : command_aliases) names.emplace_back(alias.typed);
  std::erase_if(names, [&](const std::string& name) {
    return find_command(parent, name) == nullptr || !may_be_typo(typed, name);
  });
  suggest(find_command(parent, nearest(typed, names)));
  return found;
}

std::string why_unknown_command(const Command& parent, const std::string& word) {
  std::string why = fmt::format("unknown command '{}'", printable(word, 64));
  if (!parent.about.name.empty()) why += fmt::format(" for `{}`", parent.title());
  if (ascii_lower(word) == "repair")
    return why + "; replicas repair each other automatically, and `rift doctor` says if they need help";
  const Words suggested = suggested_commands(parent, ascii_lower(word));
  return suggested.empty() ? why : fmt::format("{}; did you mean `{}`?", why, fmt::join(suggested, "` or `"));
}

// `rest` follows `parent` on the command line, and is empty or begins with a flag.
std::string why_no_command(const Command& parent, std::span<const std::string> rest) {
  for (const std::string& word : rest) {
    if (const Command* command = find_command(parent, word))
      return fmt::format("flags must come after the command `{}`", command->title());
  }
  for (std::size_t i = 1; i < rest.size(); ++i) {
    const bool may_be_value = rest[i - 1].starts_with('-') && rest[i - 1].find('=') == std::string::npos;
    if (!may_be_value && !rest[i].starts_with('-')) return why_unknown_command(parent, rest[i]);
  }
  if (parent.about.name.empty()) return "a command is missing";
  return fmt::format("`{}` needs a subcommand: {}", parent.title(), fmt::join(names_below(parent), ", "));
}

bool is_help_flag(const std::string& word) { return word == "-h" || word == "--help" || word == "--help-all"; }

}  // namespace

bool may_be_typo(std::string typed, std::string name) {
  if (typed.size() > 1 && name.starts_with(typed)) return true;
  std::ranges::sort(typed);
  std::ranges::sort(name);
  std::string different;
  std::ranges::set_symmetric_difference(typed, name, std::back_inserter(different));
  return different.size() <= 2 && different.size() < typed.size();
}

const Command* find_command(const Command& parent, const std::string& word) {
  if (word.empty()) return nullptr;
  const std::string name = ascii_lower(word);
  const Command* by_alias = nullptr;
  for (const Command& command : parent.subcommands) {
    if (command.verb() == name) return &command;
    if (alias_of(command) == name) by_alias = &command;
  }
  return by_alias;
}

std::string alias_of(const Command& command) {
  for (const OtherName& alias : command_aliases) {
    if (alias.meant == command.verb()) return std::string(alias.typed);
  }
  return {};
}

Words with_real_names(const Command& program, Words words) {
  if (words.empty()) return words;
  // The parser's own flag would ignore -o json.
  if (words.front() == "--version") words.front() = "version";
  const bool asks_for_help = ascii_lower(words.front()) == "help";
  if (asks_for_help) words.erase(words.begin());
  // The first help page explains the theorem. `cap` would otherwise pass for a typo of `cas`.
  if (words.size() == 1 && ascii_lower(words.front()) == "cap") return {"--help"};
  const Command* command = &program;
  auto word = words.begin();
  for (; word != words.end(); ++word) {
    command = find_command(*command, *word);
    if (command == nullptr) break;
    *word = command->verb();
  }
  // Not at the end: another flag could take --help as its value, and the command would run.
  const auto is_flag = [](const std::string& each) { return each.starts_with('-'); };
  if (asks_for_help) words.insert(std::find_if(word, words.end(), is_flag), "--help");
  return words;
}

std::optional<UsageError> check_command_names(const Command& program, const Words& words) {
  const Command* parent = &program;
  const auto error = [&parent](std::string why) {
    return UsageError{.why = std::move(why), .hint = parent->title() + " --help"};
  };
  std::span<const std::string> rest = words;
  while (!rest.empty() && !rest.front().starts_with('-') && !parent->subcommands.empty()) {
    const Command* command = find_command(*parent, rest.front());
    if (command == nullptr) return error(why_unknown_command(*parent, rest.front()));
    parent = command;
    rest = rest.subspan(1);
  }
  if (parent->can_run() || std::ranges::any_of(rest, is_help_flag)) return std::nullopt;
  return error(why_no_command(*parent, rest));
}

}  // namespace rift::cli
