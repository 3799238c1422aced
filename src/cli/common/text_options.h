// The flags of a verb that reads text from a file. Main thread only.
#pragma once

#include <string>
#include <string_view>

#include "base/text_file.h"

namespace rift::cli {

class Command;

struct TextOptions {
  std::string path;        // "-" is standard input; empty: --file is not set
  std::string encoding{};  // empty: detect UTF-8 or UTF-16
  bool is_exact = false;   // accept bytes that are no text, and keys with blanks at the ends
};

// Adds --file, --encoding and --exact.
void add_text_options(Command& command, TextOptions& options, std::string_view file_help);

// Inline, so that the fuzzer can read files without the command-line library.
inline Result<TextFile> open_text(const TextOptions& options) {
  return TextFile::open(
      {.path = options.path,
       .encoding = options.encoding,
       .takes_bytes = options.is_exact,
       .way_out = "specify its --encoding, such as windows-1252, or use --exact to keep the bytes unchanged"});
}

}  // namespace rift::cli
