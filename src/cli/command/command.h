// A command of `rift`: a description, and a function that returns an Output. Parsing, help,
// completion and the manual page all follow from the description. Main thread only.
//
// No list of commands is kept by hand. The build collects each function below src/cli that begins a
// line with `Command NAME_command() {` or `Commands NAME_commands() {` (cmake/commands.cmake).
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command/console.h"
#include "cli/command/flag.h"
#include "cli/command/output.h"

namespace rift::cli {

// The sections of `rift --help`, in their order.
enum class HelpGroup : std::uint8_t { learn, test_and_compare, use_the_store, run_a_cluster, diagnose, about };

// What the help says about a command.
struct About {
  std::string name;       // without "rift": "get", or "members list" for a subcommand
  HelpGroup group{};      // a subcommand has none
  int position = 1000;    // the help sorts by it; equals keep the order of their file
  std::string summary;    // one line
  std::string details{};  // lines below the flags
  std::string example{};  // follows "Example:  "
};

struct UsageError {
  std::string why;
  std::string hint;
};

class Command;
using Commands = std::vector<Command>;

// A command that does not call runs() only holds subcommands.
class Command {
 public:
  explicit Command(About about);
  Command(Command&&) noexcept;
  Command& operator=(Command&&) noexcept;
  ~Command();

  // Sets the function. Returns its options, into which the flags store their values.
  template <class Options>
  Options& runs(Output (*function)(const Options&, const Console&)) {
    auto runner = std::make_unique<RunnerOf<Options>>(function);
    Options& options = runner->options;
    runner_ = std::move(runner);
    return options;
  }

  // Adds a flag, or a positional argument if the name has no dash. The help keeps this order.
  template <class Value>
  Flag& add(std::string_view names, Value& value, std::string_view help) {
    return add_flag(names, &value, help);
  }
  Flag& add_read(std::string_view names, Reader reader, std::string_view help);
  // Accepts only a decimal number that the type can hold. add() would clamp a larger one.
  Flag& add_exact(std::string_view name, std::int64_t& value, std::string_view help);
  Flag& add_exact(std::string_view name, std::uint64_t& value, std::string_view help);
  Flag& add_exact(std::string_view name, std::uint32_t& value, std::string_view help);
  Flag& add_exact(std::string_view name, std::optional<std::uint64_t>& value, std::string_view help);
  Flag& add_format();  // -o text|json
  Flag& add_flag(std::string_view names, Destination destination, std::string_view help);

  // Precondition: the command has this flag.
  Flag& flag(std::string_view name);
  const Flag* find_flag(std::string_view name) const;
  const std::deque<Flag>& flags() const { return flags_; }

  std::string verb() const;   // the last word of the name
  std::string title() const;  // "rift members list"
  bool can_run() const { return runner_ != nullptr; }
  Output run(const Console& console) const;

  About about;
  Commands subcommands;

  // Whether RIFT_TLS and RIFT_TOKEN apply, once the flags are parsed. Without this function they do
  // not: local clusters speak plain text, so a shell that is set up for a secured cluster can still
  // run a demo.
  std::function<bool()> uses_credentials;
  // May change the flags, given the words that are about to be parsed.
  void (*before_parsing)(Command&, const Words& words) = nullptr;
  // A better message than "unexpected argument", for flags that belong to another command.
  std::optional<UsageError> (*explain_unexpected)(const Words& unexpected) = nullptr;
  // For a word with a dash that is no flag. Only commands with --ks give this advice.
  std::string_view dash_advice = "put -- before a key or value that begins with a dash";

 private:
  struct Runner {
    virtual ~Runner() = default;
    virtual Output run(const Console& console) const = 0;
  };
  template <class Options>
  struct RunnerOf final : Runner {
    explicit RunnerOf(Output (*its_function)(const Options&, const Console&)) : function(its_function) {}
    Output run(const Console& console) const override { return function(options, console); }

    Output (*function)(const Options&, const Console&);
    Options options{};
  };

  std::deque<Flag> flags_;  // add() returns references into it
  std::unique_ptr<Runner> runner_;
};

// The options of a command that has none.
struct NoOptions {};

// The whole program, with each command below its parent.
Command whole_program();

// Every command of the program, in no tree. The build writes this function.
Commands listed_commands();

}  // namespace rift::cli
