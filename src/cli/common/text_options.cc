#include "cli/common/text_options.h"

#include <CLI/CLI.hpp>

#include "cli/common/empty_word.h"

namespace rift::cli {

void add_text_options(CLI::App& app, TextOptions& options, const std::string& file_help) {
  refuse_empty(app.add_option("--file", options.path, file_help), "no file");
  refuse_empty(app.add_option("--encoding", options.encoding,
                              "Of the file, as `iconv -l` names it (default: UTF-8 or UTF-16, whichever it is)"),
               "UTF-8 or UTF-16");
  app.add_flag("--exact", options.is_exact,
               "Take what is refused as a likely mistake: bytes that are no text, a key that ends in a blank");
}

Result<TextFile> open_text(const TextOptions& options) {
  return TextFile::open(
      {.path = options.path,
       .encoding = options.encoding,
       .takes_bytes = options.is_exact,
       .way_out = "name its --encoding, such as windows-1252, or say --exact to take the bytes as they are"});
}

}  // namespace rift::cli
