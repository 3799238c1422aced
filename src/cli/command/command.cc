#include "cli/command/command.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <tuple>
#include <utility>

#include <fmt/core.h>

namespace rift::cli {
namespace {

// `value` is a Number, or an optional one.
template <class Number>
Flag& add_exact_to(Command& command, std::string_view name, auto& value, std::string_view help) {
  const auto read = [&value](const std::string& text) -> Result<void> {
    using Limits = std::numeric_limits<Number>;
    Number number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    value = number;
    if (error == std::errc() && end == text.data() + text.size()) return {};
    return fail(Code::invalid, fmt::format("'{}' is not an integer from {} to {}", text, Limits::min(), Limits::max()));
  };
  Flag& flag = command.add_read(name, read, help);
  flag.default_text = std::to_string(std::optional<Number>(value).value_or(0));
  return flag;
}

std::string parent_name(const std::string& name) {
  const std::size_t space = name.rfind(' ');
  return space == std::string::npos ? "" : name.substr(0, space);
}

// Moves the subcommands of `parent` out of `listed`, in the order of the help.
void adopt_subcommands(Command& parent, Commands& listed) {
  std::vector<std::tuple<HelpGroup, int, std::size_t>> order;
  for (std::size_t i = 0; i < listed.size(); ++i) {
    const About& about = listed[i].about;
    if (!about.name.empty() && parent_name(about.name) == parent.about.name)
      order.emplace_back(about.group, about.position, i);
  }
  std::ranges::sort(order);
  for (const auto& [group, position, i] : order) {
    parent.subcommands.push_back(std::exchange(listed[i], Command({.name = "", .summary = ""})));
    adopt_subcommands(parent.subcommands.back(), listed);
  }
}

}  // namespace

Command::Command(About its_about) : about(std::move(its_about)) {
  add_flag("-h,--help", BuiltIn::help, "Print this help message and exit");
  add_flag("--help-all", BuiltIn::help_all, "Print the help of every command");
}

Command::Command(Command&&) noexcept = default;
Command& Command::operator=(Command&&) noexcept = default;
Command::~Command() = default;

Flag& Command::add_flag(std::string_view names, Destination destination, std::string_view help) {
  return flags_.emplace_back(names, destination, help);
}

Flag& Command::add_read(std::string_view names, Reader reader, std::string_view help) {
  Flag& flag = add_flag(names, std::monostate(), help);
  flag.reader = std::move(reader);
  return flag;
}

Flag& Command::add_exact(std::string_view name, std::int64_t& value, std::string_view help) {
  return add_exact_to<std::int64_t>(*this, name, value, help);
}

Flag& Command::add_exact(std::string_view name, std::uint64_t& value, std::string_view help) {
  return add_exact_to<std::uint64_t>(*this, name, value, help);
}

Flag& Command::add_exact(std::string_view name, std::uint32_t& value, std::string_view help) {
  return add_exact_to<std::uint32_t>(*this, name, value, help);
}

Flag& Command::add_exact(std::string_view name, std::optional<std::uint64_t>& value, std::string_view help) {
  return add_exact_to<std::uint64_t>(*this, name, value, help);
}

Flag& Command::add_format() {
  return add_flag("-o,--output", BuiltIn::format, "Output format").one_of({"text", "json"});
}

const Flag* Command::find_flag(std::string_view name) const {
  for (const Flag& each : flags_) {
    if (each.has_name(name)) return &each;
  }
  return nullptr;
}

Flag& Command::flag(std::string_view name) {
  const auto found = std::ranges::find_if(flags_, [name](const Flag& each) { return each.has_name(name); });
  ASSERT(found != flags_.end());
  return *found;
}

std::string Command::verb() const { return about.name.substr(about.name.rfind(' ') + 1); }

std::string Command::title() const { return about.name.empty() ? "rift" : "rift " + about.name; }

Output Command::run(const Console& console) const { return runner_->run(console); }

Command whole_program() {
  Command root(
      {.name = "",
       .summary = "RiftKV: a replicated key-value store that demonstrates the CAP theorem.",
       .details =
           "The CAP theorem:   during a network Partition, a store must give up Consistency or Availability.\n"
           "                   A cp keyspace refuses the clients that are cut off. An ap keyspace answers\n"
           "                   them, and risks stale reads and lost writes.\n"
           "A first look:      rift demo --auto   |   rift lab --on sim\n"
           "A local cluster:   rift cluster up && rift keyspace create bank --mode cp && rift put --ks bank a 1\n"
           "Exit codes:        0 done, 1 usage, 2 not done, 3 unknown, 4 a checker found a violation, 5 unreachable"});
  root.add_flag("--version", BuiltIn::version, "Print the version");
  Commands listed = listed_commands();
  adopt_subcommands(root, listed);
  // A command that is left has a misspelt parent.
  for (const Command& left : listed) ASSERT(left.about.name.empty());
  return root;
}

}  // namespace rift::cli
