#include "cli/chaos/chaos_example.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "cli/common/empty_word.h"
#include "cli/common/progress.h"
#include "cluster/io_error.h"

namespace rift::cli {
namespace {

namespace fs = std::filesystem;

struct Example {
  std::string_view name;  // of its directory in examples/
  std::string_view title;
  std::string_view guide;  // in the manual
};

constexpr Example all_examples[] = {{.name = "shop",
                                     .title = "A shop on PostgreSQL, with bugs that only faults reveal",
                                     .guide = "guides/your-database.md"}};

// Finds the manual of an installed program, or that of a clone.
std::string path_of_guide(const Example& example) {
  std::error_code error;
  const fs::path prefix = fs::read_symlink("/proc/self/exe", error).parent_path().parent_path();
  for (const fs::path& manual : {prefix / "share/doc/riftkv", prefix.parent_path() / "docs"}) {
    if (fs::exists(manual / example.guide, error)) return manual / example.guide;
  }
  return fs::path("docs") / example.guide;
}

void write_examples_json(nlohmann::ordered_json examples) {
  const nlohmann::ordered_json value = {{"schema", "rift.chaos_example/1"}, {"examples", std::move(examples)}};
  write_out("{}\n", value.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

nlohmann::ordered_json example_json(const Example& example) {
  return {{"name", example.name}, {"title", example.title}, {"guide", path_of_guide(example)}};
}

Exit list_examples(const Context& context) {
  if (context.format == Format::json) {
    auto examples = nlohmann::ordered_json::array();
    for (const Example& example : all_examples) examples.push_back(example_json(example));
    write_examples_json(std::move(examples));
    return Exit::done;
  }
  for (const Example& example : all_examples) write_out("{:<6} {}\n", example.name, example.title);
  write_out("\nwrite  {}\n", as_typed("rift chaos example shop"));
  return Exit::done;
}

// Returns the names of the files. Writes none if one of them exists.
Result<std::vector<std::string>> write_example_files(const Example& example, const fs::path& dir) {
  std::map<std::string, std::string_view> files;
  std::error_code error;
  for (const auto& [path, text] : example_files()) {
    if (fs::path(path).parent_path() != example.name) continue;
    const fs::path name = fs::path(path).filename();
    if (fs::exists(fs::symlink_status(dir / name, error)))
      return rift::fail(Code::already_exists, (dir / name).string() + " already exists, so nothing was written");
    files[name] = text;
  }
  fs::create_directories(dir, error);
  if (error) return rift::fail(Code::invalid, fmt::format("cannot create {}: {}", dir.string(), error.message()));
  std::vector<std::string> names;
  for (const auto& [name, text] : files) {
    if (!(std::ofstream(dir / name) << text).flush()) return cluster::io_error("cannot write " + (dir / name).string());
    if (text.starts_with("#!")) fs::permissions(dir / name, fs::perms::owner_exec, fs::perm_options::add, error);
    names.push_back(name);
  }
  return names;
}

Exit write_example(const Context& context, const std::string& name, const std::string& dir) {
  const Example* example = std::ranges::find(all_examples, name, &Example::name);
  if (example == std::end(all_examples)) {
    show_error(context.format, {Code::invalid, fmt::format("unknown example '{}'", name)}, "rift chaos example");
    return Exit::usage;
  }
  const auto files = write_example_files(*example, dir);
  if (!files) {
    show_error(context.format, files.error(), fmt::format("name another directory: rift chaos example {} DIR", name));
    return Exit::usage;
  }
  if (context.format == Format::json) {
    auto written = example_json(*example);
    written.update({{"dir", dir}, {"files", *files}});
    write_examples_json(nlohmann::ordered_json::array({written}));
    return Exit::done;
  }
  write_out("wrote  {}: {}\n", dir, fmt::join(*files, " "));
  write_out("next   cd {}\n", shell_word(dir));
  write_out("guide  {}\n", path_of_guide(*example));
  return Exit::done;
}

}  // namespace

void add_example(CLI::App& chaos, Context& context) {
  auto name = std::make_shared<std::string>();
  auto dir = std::make_shared<std::string>();
  CLI::App* verb = chaos.add_subcommand("example", "Write an example application with its experiments");
  refuse_empty(verb->add_option("name", *name, "The example; without a name, it lists them"), "a list");
  refuse_empty(verb->add_option("dir", *dir, "The directory for its files (default: its name)"), "its name");
  verb->footer(
      "Example:  rift chaos example shop && cd shop\n"
      "It overwrites no file. Guide: docs/guides/your-database.md");
  add_format(*verb, context);
  verb->callback([&context, name, dir] {
    context.exit = name->empty() ? list_examples(context) : write_example(context, *name, dir->empty() ? *name : *dir);
  });
}

}  // namespace rift::cli
