// `rift completion`: the scripts with which the shells ask `rift __complete`.
#include "cli/command/command.h"

namespace rift::cli {
namespace {

struct CompletionOptions {
  std::string shell = "bash";
};

std::string_view completion_script(std::string_view shell) {
  if (shell == "zsh") {
    return R"sh(#compdef rift
_rift() {
  local -a found
  found=(${(f)"$(${~words[1]} __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( $#found )); then compadd -a found; else _files; fi
}
if [[ $funcstack[1] == _rift ]]; then _rift "$@"; else compdef _rift rift; fi
)sh";
  }
  if (shell == "fish") {
    return R"sh(function __rift_words
    set -l words (commandline -opc)
    set -l begun (commandline -ct)
    set -l found ($words[1] __complete $words[2..] "$begun" 2>/dev/null)
    set -q found[1]; and printf '%s\n' $found; or __fish_complete_path "$begun"
end
complete -c rift -f -a '(__rift_words)'
)sh";
  }
  // Bash splits words at a colon. An address is put together again.
  return R"sh(_rift() {
  local words=() word
  for word in "${COMP_WORDS[@]:1:COMP_CWORD}"; do
    if [[ ${#words[@]} -gt 0 && ($word == : || ${words[-1]} == *:) ]]; then words[-1]+=$word; else words+=("$word"); fi
  done
  mapfile -t COMPREPLY < <("${COMP_WORDS[0]/#\~/$HOME}" __complete "${words[@]}" 2>/dev/null)
}
complete -o default -F _rift rift
)sh";
}

Output print_completion_script(const CompletionOptions& options, const Console&) {
  return Output().text(completion_script(options.shell));
}

}  // namespace

Command completion_command() {
  Command command({.name = "completion",
                   .group = HelpGroup::about,
                   .position = 20,
                   .summary = "Print a completion script for bash, zsh or fish",
                   .example = "source <(rift completion bash)"});
  auto& options = command.runs(print_completion_script);
  command.add("shell", options.shell, "bash, zsh or fish").one_of({"bash", "zsh", "fish"}).shows_default();
  return command;
}

}  // namespace rift::cli
