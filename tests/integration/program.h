// Runs the built `rift` as a shell would, and checks its JSON against docs/schemas. For integration
// tests only.
#pragma once

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "cluster/descriptor.h"
#include "cluster/process_control.h"
#include "tests/json_schema.h"
#include "tests/places.h"
#include "tests/unit/cluster/folder.h"

namespace rift::test {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool is_sanitized = true;
#elif defined(__has_feature)
constexpr bool is_sanitized = __has_feature(address_sanitizer) || __has_feature(thread_sanitizer);
#else
constexpr bool is_sanitized = false;
#endif

using cluster::test::Folder;
using nlohmann::json;

inline std::string read_text(const std::string& path) {
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();  // an iterator would throw if a file of /proc vanishes meanwhile
  return text.str();
}

using places::rift_binary;

struct Finished {
  int exit = -1;  // 128 + the number of the signal, if one ended it
  std::string out;
  std::string err;
};

// Runs programs and waits for their end. They get the environment of this process, and
// `environment` on top.
class Program {
 public:
  explicit Program(const Folder& folder, std::vector<std::string> environment = {})
      : folder_(folder), environment_(std::move(environment)) {}

  Finished run(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), rift_binary());
    return run_program(std::move(arguments));
  }
  // arguments[0] is the path of the program.
  Finished run_program(std::vector<std::string> arguments) const {
    const std::string out = folder_.write("stdout", "");
    const std::string err = folder_.write("stderr", "");
    const auto input = MUST(cluster::Descriptor::empty_input());
    const auto output = MUST(cluster::Descriptor::append_to(out));
    const auto errors = MUST(cluster::Descriptor::append_to(err));
    const pid_t pid = MUST(cluster::start_process({.command = std::move(arguments),
                                                   .environment = cluster::environment_with(environment_),
                                                   .descriptors = {input.get(), output.get(), errors.get()},
                                                   .waits_for_exec = false}));
    return {.exit = cluster::wait_and_reap(pid).value().shell_code(), .out = read_text(out), .err = read_text(err)};
  }

 private:
  const Folder& folder_;
  std::vector<std::string> environment_;
};

// Returns "" if the text is one JSON value that fits docs/schemas/<name>.json, else the problem.
inline std::string schema_error(const std::string& text, const std::string& name) {
  const json value = json::parse(text, nullptr, false);
  if (value.is_discarded()) return "no JSON: " + text;
  const json schema = json::parse(read_text(places::source_dir() + "/docs/schemas/" + name + ".json"), nullptr, false);
  if (schema.is_discarded()) return "no schema " + name;
  return JsonSchema(schema).check(value);
}

}  // namespace rift::test
