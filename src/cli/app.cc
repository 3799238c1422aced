// The program `rift`: finds the command, runs it, and prints its output.
#include "cli/app.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <exception>

#include "cli/command/help.h"
#include "cli/command/names.h"
#include "cli/command/parser.h"
#include "cli/shell/completion.h"

namespace rift::cli {
namespace {

// If stdin, stdout or stderr is closed, the next file to be opened gets its number. Our output and
// log would then go into that file. So take these numbers; O_PATH still refuses to read and write.
void reserve_standard_descriptors() {
  int fd = -1;
  do {
    fd = ::open("/", O_PATH | O_CLOEXEC);
  } while (fd >= 0 && fd <= STDERR_FILENO);
  ::close(fd);
}

// Finds the output format without the parser, which may have stopped before it reached this flag.
Format asked_format(const Words& words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == "-ojson" || words[i] == "--output=json") return Format::json;
    if (words[i] == "json" && i > 0 && (words[i - 1] == "-o" || words[i - 1] == "--output")) return Format::json;
  }
  return Format::text;
}

Exit refuse_usage(const UsageError& error, const Words& words) {
  return Console(asked_format(words)).print(usage_error({Code::invalid, error.why}, error.hint));
}

Exit print_text(const std::string& text) {
  put_out(text);
  return Exit::done;
}

Exit run_command_line(Command& program, const Words& words) {
  if (const auto error = check_command_names(program, words)) return refuse_usage(*error, words);
  const Parsed parsed = parse_command_line(program, words);
  if (parsed.error) return refuse_usage(*parsed.error, words);
  const Command& command = *parsed.command;
  if (parsed.asked == BuiltIn::help) return print_text(help_page(command));
  if (parsed.asked == BuiltIn::help_all) return print_text(help_pages(command));
  if (parsed.asked == BuiltIn::version) return print_text("rift " RIFT_VERSION "\n");
  if (!command.uses_credentials || !command.uses_credentials()) {
    for (const char* name : {"RIFT_TLS", "RIFT_TOKEN", "RIFT_TOKEN_FILE"}) ::unsetenv(name);
  }
  const Console console(parsed.format);
  return console.print(command.run(console));
}

}  // namespace

int run(int argc, char** argv) {
  reserve_standard_descriptors();
  Command program = whole_program();
  if (argc > 1 && argv[1] == complete_word) {
    for (const std::string& word : completions(program, {argv + 2, argv + argc})) say(stdout, word + "\n");
    return 0;
  }
  Exit exit = Exit::usage;
  try {
    exit = run_command_line(program, with_real_names(program, {argv + std::min(argc, 1), argv + argc}));
  } catch (const std::exception& error) {  // from a library; our own code throws nothing
    tell("rift: {}\n", error.what());
  }
  return static_cast<int>(end_output(exit));
}

}  // namespace rift::cli
