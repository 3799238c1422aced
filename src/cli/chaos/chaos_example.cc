#include "cli/chaos/chaos_example.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/command/command.h"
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

Output examples_output(const Json& examples) {
  return Output(Json{{"schema", "rift.chaos_example/1"}, {"examples", examples}});
}

Json example_json(const Example& example) {
  return {{"name", example.name}, {"title", example.title}, {"guide", path_of_guide(example)}};
}

Output list_examples() {
  Output output = examples_output(Json::array_of(all_examples, example_json));
  for (const Example& example : all_examples) output.line("{:<6} {}", example.name, example.title);
  output.line("\nwrite  {}", as_typed("rift chaos example shop"));
  return output;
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

struct ExampleOptions {
  std::string name;
  std::string dir;
};

Output write_example(const ExampleOptions& options, const Console&) {
  const std::string& name = options.name;
  if (name.empty()) return list_examples();
  const Example* example = std::ranges::find(all_examples, name, &Example::name);
  if (example == std::end(all_examples))
    return usage_error({Code::invalid, fmt::format("unknown example '{}'", name)}, "rift chaos example");
  const std::string& dir = options.dir.empty() ? name : options.dir;
  const auto files = write_example_files(*example, dir);
  if (!files) return usage_error(files.error(), fmt::format("name another directory: rift chaos example {} DIR", name));
  Output output = examples_output(Json::array().push(example_json(*example).set("dir", dir).set("files", *files)));
  output.line("wrote  {}: {}", dir, fmt::join(*files, " "));
  output.line("next   cd {}", shell_word(dir));
  output.line("guide  {}", path_of_guide(*example));
  return output;
}

}  // namespace

Command chaos_example_command() {
  Command command({.name = "chaos example",
                   .position = 90,
                   .summary = "Write an example application with its experiments",
                   .example = "rift chaos example shop && cd shop\n"
                              "It overwrites no file. Guide: docs/guides/your-database.md"});
  auto& options = command.runs(write_example);
  command.add("name", options.name, "The example; without a name, it lists them").not_empty("a list");
  command.add("dir", options.dir, "The directory for its files (default: its name)").not_empty("its name");
  command.add_format();
  return command;
}

}  // namespace rift::cli
