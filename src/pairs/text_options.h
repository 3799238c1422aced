// How to read a text file, as the user has asked with --file, --encoding and --exact.
#pragma once

#include <string>

#include "base/text_file.h"

namespace rift::pairs {

struct TextOptions {
  std::string path;        // "-" is standard input; empty: --file is not set
  std::string encoding{};  // empty: detect UTF-8 or UTF-16
  bool is_exact = false;   // accept bytes that are no text, and keys with blanks at the ends
};

inline Result<TextFile> open_text(const TextOptions& options) {
  return TextFile::open(
      {.path = options.path,
       .encoding = options.encoding,
       .takes_bytes = options.is_exact,
       .way_out = "specify its --encoding, such as windows-1252, or use --exact to keep the bytes unchanged"});
}

}  // namespace rift::pairs
