// `rift shell`: a prompt with history and completion, on libedit. Each line runs as a `rift`
// process of its own, so it behaves exactly as on the command line.
#include <editline/readline.h>
#include <histedit.h>
#include <sys/stat.h>
#include <unistd.h>

#include <clocale>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <iostream>

#include <fmt/format.h>

#include "base/text.h"
#include "base/text_file.h"
#include "cli/shell/completion.h"
#include "cluster/process_control.h"
#include "pairs/csv_row.h"

namespace rift::cli {
namespace {

constexpr int history_lines_max = 1000;

// Splits at blanks, with the quotes of a POSIX shell. Nothing: a quote is not closed.
std::optional<std::vector<std::string>> shell_words(const std::string& line) {
  const std::unique_ptr<Tokenizer, void (*)(Tokenizer*)> tokenizer(tok_init(nullptr), tok_end);
  int count = 0;
  const char** words = nullptr;
  if (tok_str(tokenizer.get(), line.c_str(), &count, &words) != 0) return std::nullopt;
  std::vector<std::string> split(words, words + count);
  if (!split.empty() && split.front() == "rift") split.erase(split.begin());
  if (!split.empty()) split.front() = ascii_lower(split.front());  // USE and EXIT, as in cqlsh
  return split;
}

char* next_completion(const char* begun, int index) {
  static std::vector<std::string> found;
  if (index == 0) {
    const auto before =
        static_cast<std::size_t>(rl_point) - std::min(std::strlen(begun), static_cast<std::size_t>(rl_point));
    std::vector<std::string> words =
        shell_words(std::string(rl_line_buffer).substr(0, before)).value_or(std::vector<std::string>());
    if (words == std::vector<std::string>{"use"}) words = {"get", "--ks"};
    words.emplace_back(begun);
    found = completions(whole_program(), words);
  }
  return index < std::ssize(found) ? ::strdup(found[static_cast<std::size_t>(index)].c_str()) : nullptr;
}

// Ctrl-C ends the command, and not the shell.
int run_words(std::vector<std::string> words) {
  words.insert(words.begin(), "rift");
  const auto pid = cluster::start_process({.command = std::move(words), .program = "/proc/self/exe"});
  if (!pid) return 1;
  const auto usual = std::signal(SIGINT, SIG_IGN);
  const auto status = cluster::wait_and_reap(*pid);
  std::signal(SIGINT, usual);
  return status ? status->shell_code() : 0;
}

// The lines of standard input, if that is no terminal. Those of a pipe are passed on as they
// arrive, because their writer may wait for the answers.
class ShellScript {
 public:
  Result<std::optional<std::string>> next() {
    struct stat input {};
    if (!file_ && ::fstat(STDIN_FILENO, &input) == 0 && S_ISREG(input.st_mode))
      file_ = TRY(TextFile::open({.path = "-", .takes_bytes = true}));
    std::string line;
    if (file_) {
      auto read = TRY(file_->next());
      if (!read) return std::nullopt;
      line = std::move(read->text);
    } else if (!std::getline(std::cin, line)) {
      return std::nullopt;
    }
    if (line.starts_with("\xEF\xBB\xBF")) line.erase(0, 3);
    if (line.ends_with('\r')) line.pop_back();
    if (line.find('\0') == std::string::npos) return line;
    return rift::fail(Code::invalid,
                      "the script has a NUL byte; if it is UTF-16, use `rift shell < FILE` instead of a pipe");
  }

 private:
  std::optional<TextFile> file_;
};

// The lines of a terminal are edited and remembered, except those that begin with a blank.
class Prompt {
 public:
  Prompt() {
    if (!is_edited_) return;
    if (const char* home = std::getenv("HOME")) history_path_ = std::string(home) + "/.rift_history";
    std::setlocale(LC_CTYPE, "");
    rl_completion_entry_function = next_completion;
    using_history();
    stifle_history(history_lines_max);
    if (!history_path_.empty()) read_history(history_path_.c_str());
    tell(
        "Type commands without `rift`. `use KEYSPACE` sets the default keyspace, `help` lists the commands, and Ctrl-D "
        "exits.\n");
  }

  Result<std::optional<std::string>> next() {
    if (!is_edited_) return script_.next();
    const char* keyspace = std::getenv("RIFT_KEYSPACE");
    const std::unique_ptr<char, void (*)(void*)> typed(
        readline(fmt::format("{}> ", keyspace != nullptr ? keyspace : "rift").c_str()), std::free);
    if (!typed) return std::nullopt;
    std::string line = typed.get();
    if (line.empty() || line.starts_with(' ')) return line;
    add_history(line.c_str());
    if (!history_path_.empty()) write_history(history_path_.c_str());
    return line;
  }
  bool is_edited() const { return is_edited_; }

 private:
  const bool is_edited_ = is_terminal(STDIN_FILENO) && is_terminal(STDOUT_FILENO);
  std::string history_path_;
  ShellScript script_;
};

int run_line(std::vector<std::string> words) {
  if (words.front() == "use" && words.size() == 2)
    return ::setenv("RIFT_KEYSPACE", words.back().c_str(), /*overwrite=*/1);
  return run_words(std::move(words));
}

// Without a terminal it runs a script, which ends with the first line that fails.
Output run_shell(const NoOptions&, const Console&) {
  Prompt prompt;
  while (true) {
    const auto read = prompt.next();
    if (!read) {
      tell("{}\n", read.error().detail);
      return Exit::usage;
    }
    const std::optional<std::string>& line = *read;
    if (!line) break;
    const auto words = shell_words(*line);
    if (trimmed(*line).starts_with('#') || (words && words->empty())) continue;
    if (words && (words->front() == "exit" || words->front() == "quit")) break;
    if (!words) tell("a quote is not closed\n");
    const int status = words ? run_line(*words) : static_cast<int>(Exit::usage);
    if (status != 0 && !prompt.is_edited()) return static_cast<Exit>(status);
  }
  return Exit::done;
}

}  // namespace

Command shell_command() {
  Command command({.name = "shell",
                   .group = HelpGroup::use_the_store,
                   .position = 190,
                   .summary = "Start an interactive shell with history and completion",
                   .details = "The shell connects to RIFT_ENDPOINTS if that is set, otherwise to the local cluster.",
                   .example = "rift shell"});
  command.runs(run_shell);
  command.uses_credentials = [] { return true; };  // for the commands that it starts
  return command;
}

}  // namespace rift::cli
