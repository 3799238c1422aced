#include "cli/common/dash_word.h"

#include <algorithm>

#include <CLI/CLI.hpp>

namespace rift::cli {
namespace {

constexpr char value_mark = '\0';  // no word of a command line can contain it
constexpr std::string_view name_letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-";

bool is_named(const CLI::App& verb, const std::string& name) { return verb.get_option_no_throw(name) != nullptr; }

// Whether the word is an option of the verb or may be meant as one: -x, -n5, --word, and -word if
// the verb has --word.
bool may_be_option(const CLI::App& verb, const std::string& word) {
  const std::string name = word.substr(0, word.find('='));
  if (word.starts_with("--")) return name.find_first_not_of(name_letters) == std::string::npos;
  if (word.size() <= 2 || is_named(verb, "-" + name)) return true;
  const CLI::Option* letter = verb.get_option_no_throw(word.substr(0, 2));
  // True for -cmajority, false for -http.
  if (letter != nullptr) return letter->get_items_expected_max() > 0;
  return word.find_first_not_of("0123456789", 2) == std::string::npos;
}

CLI::App* find_verb(CLI::App& app, const std::string& name) {
  const auto found = app.get_subcommands([&](CLI::App* verb) { return verb->get_name() == name; });
  return found.empty() ? nullptr : found.front();
}

bool has_verbs(CLI::App& app) {
  return !app.get_subcommands([](CLI::App*) { return true; }).empty();
}

// Whether the word can only be a key or value. `before` is the word before it.
bool is_value(const CLI::App& verb, const std::string& word, const std::string& before) {
  if (word.starts_with('-')) return !may_be_option(verb, word);
  if (word == "++") return true;  // the parser would end the verb here
  // The parser would split the key [a,b] in two. Allow that only for the value of an option.
  const CLI::Option* option = before.starts_with('-') ? verb.get_option_no_throw(before) : nullptr;
  return word.starts_with('[') && (option == nullptr || option->get_items_expected_max() == 0);
}

// To the parser, keys and values are options, too. It transforms each word before checking it.
void take_marks_off(CLI::App& verb) {
  const auto without_mark = [](const std::string& word) {
    return word.starts_with(value_mark) ? word.substr(1) : word;
  };
  for (CLI::Option* option : verb.get_options()) {
    if (option->get_items_expected_max() > 0) option->transform(without_mark);
  }
}

}  // namespace

std::vector<std::string> mark_values(CLI::App& app, const std::vector<std::string>& words) {
  std::vector<std::string> marked;
  CLI::App* verb = &app;
  const CLI::Option* option = nullptr;  // the last option seen
  bool are_values = false;              // after --
  std::string before;
  for (const std::string& word : words) {
    if (has_verbs(*verb)) {
      marked.push_back(word);
      if (CLI::App* const next = find_verb(*verb, word)) verb = next;
    } else if (word == "--" && !are_values) {
      are_values = true;
      // The parser needs "--" to end an option's list of values. Elsewhere "--" would end the verb
      // if it already has a key.
      if (option != nullptr && option->get_allow_extra_args()) marked.push_back(word);
    } else if (are_values || is_value(*verb, word, before)) {
      marked.push_back(value_mark + word);
    } else {
      marked.push_back(word);
      if (word.starts_with('-')) option = verb->get_option_no_throw(word.substr(0, word.find('=')));
    }
    before = word;
  }
  take_marks_off(*verb);
  return marked;
}

std::string unexpected_words(const CLI::App& verb) {
  std::string text;
  for (std::string word : verb.remaining()) {
    std::erase(word, value_mark);
    text += (text.empty() ? "'" : ", '") + word + "'";
  }
  return text;
}

std::string dash_advice(const CLI::App& verb, const std::vector<std::string>& words) {
  const auto is_doubtful = [&](const std::string& word) {
    return word.size() > 1 && word.starts_with('-') && !is_named(verb, word.substr(0, word.find('=')));
  };
  const bool has_dashes = std::find(words.begin(), words.end(), "--") != words.end();
  if (has_dashes || !is_named(verb, "--ks") || std::none_of(words.begin(), words.end(), is_doubtful)) return {};
  // Only `rift incr` has --by: a word like -3 was meant as the amount.
  if (is_named(verb, "--by")) return "--by -3 to subtract";
  return "put -- before a key or value that begins with a dash";
}

void explain_dashes(CLI::App& app) {
  for (CLI::App* verb : app.get_subcommands([](CLI::App* each) { return is_named(*each, "--ks"); })) {
    verb->footer(verb->get_footer() +
                 "\nPut -- before a key or value that begins with a dash. No flags may follow it.");
  }
}

}  // namespace rift::cli
