// `rift chaos install`: fetches the programs that built-in recipes need.
#include <chrono>
#include <cstdio>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "chaos/runner/scratch.h"
#include "chaos/stores/installation.h"
#include "cli/command/command.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

using chaos::stores::Recipe;

std::string installable_names() {
  std::vector<std::string> names;
  for (const Recipe& recipe : chaos::stores::built_in_recipes()) names.push_back(recipe.name);
  return fmt::format("{}", fmt::join(names, ", "));
}

Result<std::vector<Recipe>> find_installable(const std::vector<std::string>& names) {
  std::vector<Recipe> recipes;
  for (const std::string& name : names) {
    if (name == "rift") continue;  // so that the list of --store works here too
    auto recipe = chaos::stores::find_recipe(name);
    if (!recipe || !recipe->dir.empty())
      return rift::fail(Code::invalid, fmt::format("'{}' is not a built-in store; use {}", name, installable_names()));
    recipes.push_back(std::move(*recipe));
  }
  return recipes;
}

// The installer's lines go to stderr, also with JSON.
Result<std::string> install_with_progress(const Recipe& recipe, const Console& console) {
  const auto scratch = TRY(chaos::runner::Scratch::make("install"));
  const auto shell = TRY(chaos::stores::Shell::create(recipe, {.dir = scratch.path()}));
  Progress progress(console, [&recipe, start = std::chrono::steady_clock::now()] {
    return fmt::format("installing {}, {} s", recipe.name,
                       (std::chrono::steady_clock::now() - start) / std::chrono::seconds(1));
  });
  return chaos::stores::install_store(recipe, *shell, [&](const std::string& line) { progress.tell(line + "\n"); });
}

Output install_stores(const Words& names, const Console& console) {
  const auto recipes = find_installable(names);
  if (!recipes) return usage_error(recipes.error(), "rift chaos install --help");
  const std::string dir = chaos::stores::stores_dir();
  console.print(Output().note("{:<12} {}", "directory", dir));
  Json stores = Json::array();
  bool has_all = true;
  for (const Recipe& recipe : *recipes) {
    const auto version = install_with_progress(recipe, console);
    const std::string why = version ? "" : version.error().detail;
    has_all &= version.has_value();
    console.print(Output().line("{:<12} {}", recipe.name, version.value_or("not installed: " + why)));
    std::fflush(stdout);  // before the installer's next lines
    stores.push(
        {{"store", recipe.name}, {"is_installed", why.empty()}, {"version", version.value_or("")}, {"why", why}});
  }
  Output output(has_all ? Exit::done : Exit::not_done);
  if (has_all)
    output.line("{:<12} {}", "next", as_typed(fmt::format("rift chaos run stores --store {}", fmt::join(names, ","))));
  return output.json({{"schema", "rift.chaos_install/1"}, {"dir", dir}, {"stores", stores}});
}

}  // namespace

Command chaos_install_command() {
  Command command(
      {.name = "chaos install",
       .position = 100,
       .summary = "Download other stores and their drivers, for experiments on them",
       .example = "rift chaos install postgres redis\n"
                  "It needs no root and starts no service. Most stores need micromamba, mamba or conda on PATH.\n"
                  "A second run does nothing, or finishes an interrupted one. To uninstall, remove the directory.\n"
                  "The directory is $RIFT_STORES, or else ~/.local/share/rift/stores (below $XDG_DATA_HOME, if set).\n"
                  "Root uses /usr/local/share/rift/stores, and a program in a clone uses build/stores.\n"
                  "Guide: docs/guides/other-stores.md"});
  command
      .add("store", command.runs(install_stores), "cassandra, consul, etcd, galera, mongodb, nats, postgres or redis")
      .required()
      .comma_separated();
  command.add_format();
  return command;
}

}  // namespace rift::cli
