#include "cli/command/parser.h"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>

#include "cli/command/dash_word.h"

namespace rift::cli {
namespace {

// The type that the parser converts to: that of the destination, or of the value of an optional.
template <class Value>
Value stored_type(Value*);
template <class Value>
Value stored_type(std::optional<Value>*);

// Adds a flag to `app`, for each kind of destination.
struct AddOption {
  CLI::Option* operator()(bool* is_set) const { return app.add_flag(flag.names, *is_set); }

  // An empty value leaves the number unset.
  CLI::Option* operator()(std::optional<std::int64_t>* number) const { return app.add_option(flag.names, *number); }

  CLI::Option* operator()(auto* destination) const {
    using Value = decltype(stored_type(destination));
    return app.add_option_function<Value>(flag.names, [destination](const Value& value) { *destination = value; });
  }

  // A reader is no validator: CLI11 ignores an environment variable that a validator refuses.
  CLI::Option* operator()(std::monostate) const {
    return app.add_option_function<std::string>(flag.names, [&read = flag](const std::string& text) {
      if (const auto taken = read.reader(text); !taken) throw CLI::ValidationError(read.name(), taken.error().detail);
    });
  }

  CLI::Option* operator()(BuiltIn kind) const {
    switch (kind) {
      case BuiltIn::help:
        return app.set_help_flag(flag.names);
      case BuiltIn::help_all:
        return app.set_help_all_flag(flag.names);
      case BuiltIn::version:
        return app.set_version_flag(flag.names, "");
      case BuiltIn::format:
        break;
    }
    return app.add_option_function<std::string>(flag.names, [&chosen = format](const std::string& word) {
      chosen = word == "json" ? Format::json : word == "raw" ? Format::raw : Format::text;
    });
  }

  CLI::App& app;
  const Flag& flag;
  Format& format;
};

void describe_value(CLI::Option& option, const Flag& flag) {
  // A transformation runs before the checks.
  option.transform([&flag](const std::string& marked) {
    const std::string word = without_mark(marked);
    return flag.respell != nullptr ? flag.respell(word) : word;
  });
  if (!flag.choices.empty()) option.check(CLI::IsMember(flag.choices));
  if (flag.range) option.check(CLI::Range(flag.range->least, flag.range->most));
  for (const Reader& check : flag.checks) {
    option.check([&check](const std::string& word) {
      const auto checked = check(word);
      return checked ? std::string() : checked.error().detail;
    });
  }
  if (flag.given != nullptr) option.each([&flag](const std::string&) { *flag.given = true; });
  if (flag.is_required) option.required();
  if (!flag.variable.empty()) option.envname(flag.variable);
  if (flag.splits_at_commas) option.delimiter(',');
  if (flag.takes_one_word) option.allow_extra_args(false);
  if (flag.may_lack_value) option.expected(0, 1);
}

void describe_to_parser(CLI::App& app, Command& command, const Words& words, Format& format) {
  if (command.before_parsing != nullptr) command.before_parsing(command, words);
  for (const Flag& flag : command.flags()) {
    CLI::Option* option = std::visit(AddOption{app, flag, format}, flag.destination);
    if (flag.takes_value()) describe_value(*option, flag);
  }
  for (const Flag& flag : command.flags()) {
    for (const std::string& other : flag.needed) app.get_option(flag.name())->needs(app.get_option(other));
    for (const std::string& other : flag.excluded) app.get_option(flag.name())->excludes(app.get_option(other));
  }
  if (!command.subcommands.empty()) app.require_subcommand(command.can_run() ? 0 : 1, 1);
  // Only a command that the line names can be chosen. So a variable such as RIFT_CLUSTER cannot
  // fail a command that does not read it.
  for (Command& below : command.subcommands) {
    if (std::ranges::count(words, below.verb()) > 0)
      describe_to_parser(*app.add_subcommand(below.verb()), below, words, format);
  }
}

struct Chosen {
  const Command* command = nullptr;
  const CLI::App* app = nullptr;
};

Chosen chosen_below(const Command& command, const CLI::App& app) {
  for (const CLI::App* chosen : app.get_subcommands()) {
    for (const Command& below : command.subcommands) {
      if (below.verb() == chosen->get_name()) return chosen_below(below, *chosen);
    }
  }
  return {.command = &command, .app = &app};
}

// Says what a missing flag takes, or that this command takes its keyspace without --ks.
std::string flag_advice(const Command& command, const CLI::ParseError& error, const Words& unexpected) {
  const auto is_ks = [](const std::string& word) { return word == "--ks" || word.starts_with("--ks="); };
  for (const Flag& flag : command.flags()) {
    if (flag.names == "keyspace" && std::ranges::any_of(unexpected, is_ks))
      return command.title() + " KEYSPACE   (without --ks)";
    // CLI11 names the missing flag only in its message.
    if (!flag.is_positional() && std::string_view(error.what()) == CLI::RequiredError(flag.name()).what())
      return flag.name() + " ...   (" + flag.help + ")";
  }
  return {};
}

UsageError explain_parse_error(const Chosen& chosen, const CLI::ParseError& error, const Words& words) {
  const Command& command = *chosen.command;
  const Words unexpected = chosen.app->remaining();
  if (command.explain_unexpected != nullptr) {
    if (auto better = command.explain_unexpected(unexpected)) return std::move(*better);
  }
  UsageError usage{.why = error.what(), .hint = command.title() + " --help"};
  // The list is empty if the unexpected words belong to a parent of the command.
  if (error.get_exit_code() == static_cast<int>(CLI::ExitCodes::ExtrasError) && !unexpected.empty()) {
    std::string quoted;
    for (const std::string& word : unexpected) quoted += (quoted.empty() ? "'" : ", '") + without_mark(word) + "'";
    usage.why = "unexpected argument: " + quoted;
  }
  if (const std::string advice = flag_advice(command, error, unexpected); !advice.empty())
    usage.hint = advice + "   |   " + usage.hint;
  if (const std::string advice = dash_advice(command, words); !advice.empty()) usage.hint += "   |   " + advice;
  return usage;
}

}  // namespace

Parsed parse_command_line(Command& program, const Words& words) {
  Parsed parsed;
  CLI::App app("", "rift");
  describe_to_parser(app, program, words, parsed.format);
  Words marked = mark_values(program, words);
  std::ranges::reverse(marked);  // CLI11 expects a vector in reverse order
  try {
    app.parse(std::move(marked));
  } catch (const CLI::CallForHelp&) {
    parsed.asked = BuiltIn::help;
  } catch (const CLI::CallForAllHelp&) {
    parsed.asked = BuiltIn::help_all;
  } catch (const CLI::CallForVersion&) {
    parsed.asked = BuiltIn::version;
  } catch (const CLI::ParseError& error) {
    parsed.error = explain_parse_error(chosen_below(program, app), error, words);
  }
  parsed.command = chosen_below(program, app).command;
  return parsed;
}

}  // namespace rift::cli
