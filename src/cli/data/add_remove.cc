// `rift add` and `rift remove`: change the elements of a set.
#include <CLI/CLI.hpp>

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

void add_set_command(CLI::App& app, Context& context, Verb verb, const CommandHelp& help) {
  const auto options = std::make_shared<SetOptions>();
  options->verb = verb;
  CLI::App& command = add_key_command(app, help, *options);
  command.add_option("elements", options->elements, "Elements")->required();
  add_seen_option(command, *options);
  add_target(command, options->target);
  add_format(command, context);
  command.callback(
      [&context, options] { context.exit = run_key_call(context, *options, {.operation = set_operation(*options)}); });
}

}  // namespace

void add_set_commands(CLI::App& app, Context& context) {
  add_set_command(app, context, Verb::add,
                  {.name = "add",
                   .description = "Add elements to a set (ap keyspaces with --merge set)",
                   .example = "rift add --ks carts cart:7 milk tea"});
  add_set_command(app, context, Verb::remove,
                  {.name = "remove",
                   .description = "Remove elements from a set; a concurrent add wins",
                   .example = "rift remove --ks carts cart:7 tea"});
}

}  // namespace rift::cli
