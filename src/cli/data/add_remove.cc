// `rift add` and `rift remove`: change the elements of a set.

#include "cli/data/key_command.h"

namespace rift::cli {
namespace {

struct SetOptions : KeyOptions {
  Verb verb = Verb::add;
  std::vector<std::string> elements;
};

Result<caller::Operation> set_operation(const SetOptions& options) {
  caller::Operation operation = TRY(key_operation(options, options.verb));
  for (const std::string& element : options.elements) operation.operands.ensure().elements.emplace_back(element);
  return operation;
}

Output change_set(const SetOptions& options, const Console& console) {
  const Show show{.name = options.verb == Verb::add ? "add" : "remove", .value = ValueShown::never};
  return run_key_call(options, console, {.operation = set_operation(options), .show = show});
}

Command on_set(Verb verb, const About& about) {
  Command command(about);
  auto& options = command.runs(change_set);
  options.verb = verb;
  add_key(command, options);
  command.add("elements", options.elements, "Elements").required();
  add_seen(command, options);
  add_target_and_format(command, options);
  return command;
}

}  // namespace

Command add_command() {
  return on_set(Verb::add, {.name = "add",
                            .group = HelpGroup::use_the_store,
                            .position = 110,
                            .summary = "Add elements to a set (ap keyspaces with --merge set)",
                            .example = "rift add --ks carts cart:7 milk tea"});
}

Command remove_command() {
  return on_set(Verb::remove, {.name = "remove",
                               .group = HelpGroup::use_the_store,
                               .position = 120,
                               .summary = "Remove elements from a set; a concurrent add wins",
                               .example = "rift remove --ks carts cart:7 tea"});
}

}  // namespace rift::cli
