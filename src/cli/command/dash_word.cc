#include "cli/command/dash_word.h"

#include <algorithm>

#include "cli/command/names.h"

namespace rift::cli {
namespace {

constexpr char value_mark = '\0';  // no word of a command line can contain it
constexpr std::string_view name_letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-";

std::string before_equals(const std::string& word) { return word.substr(0, word.find('=')); }

// Whether the word is a flag of the command or may be meant as one: -x, -n5, --word, and -word if
// the command has --word.
bool may_be_flag(const Command& command, const std::string& word) {
  const std::string name = before_equals(word);
  if (word.starts_with("--")) return name.find_first_not_of(name_letters) == std::string::npos;
  if (word.size() <= 2 || command.find_flag("-" + name) != nullptr) return true;
  // True for -cmajority, false for -http.
  if (const Flag* letter = command.find_flag(word.substr(0, 2))) return letter->takes_value();
  return word.find_first_not_of("0123456789", 2) == std::string::npos;
}

// Whether the word can only be a key or value. `before` is the word before it.
bool is_value(const Command& command, const std::string& word, const std::string& before) {
  if (word.starts_with('-')) return !may_be_flag(command, word);
  if (word == "++") return true;  // the parser would end the command here
  // The parser would split the key [a,b] in two. Allow that only for the value of a flag.
  const Flag* flag = before.starts_with('-') ? command.find_flag(before) : nullptr;
  return word.starts_with('[') && (flag == nullptr || !flag->takes_value());
}

}  // namespace

Words mark_values(const Command& program, const Words& words) {
  Words marked;
  const Command* command = &program;
  const Flag* flag = nullptr;  // the last one seen
  bool are_values = false;     // after --
  std::string before;
  for (const std::string& word : words) {
    if (!command->subcommands.empty()) {
      marked.push_back(word);
      const Command* next = find_command(*command, word);
      if (next != nullptr && next->verb() == word) command = next;
    } else if (word == "--" && !are_values) {
      are_values = true;
      // The parser needs "--" to end a flag's list of values. Elsewhere "--" would end the command
      // if it already has a key.
      if (flag != nullptr && flag->is_list() && !flag->takes_one_word) marked.push_back(word);
    } else if (are_values || is_value(*command, word, before)) {
      marked.push_back(value_mark + word);
    } else {
      marked.push_back(word);
      if (word.starts_with('-')) flag = command->find_flag(before_equals(word));
    }
    before = word;
  }
  return marked;
}

std::string without_mark(const std::string& word) { return word.starts_with(value_mark) ? word.substr(1) : word; }

std::string dash_advice(const Command& command, const Words& words) {
  const auto is_doubtful = [&](const std::string& word) {
    return word.size() > 1 && word.starts_with('-') && command.find_flag(before_equals(word)) == nullptr;
  };
  if (command.find_flag("--ks") == nullptr || std::ranges::count(words, "--") > 0) return {};
  return std::ranges::any_of(words, is_doubtful) ? std::string(command.dash_advice) : "";
}

}  // namespace rift::cli
