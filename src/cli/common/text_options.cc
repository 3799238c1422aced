#include "cli/common/text_options.h"

#include <CLI/CLI.hpp>

#include "cli/common/empty_word.h"

namespace rift::cli {

void add_text_options(CLI::App& app, TextOptions& options, const std::string& file_help) {
  refuse_empty(app.add_option("--file", options.path, file_help), "no file");
  refuse_empty(app.add_option("--encoding", options.encoding,
                              "Encoding of the file, as listed by `iconv -l` (default: detect UTF-8 or UTF-16)"),
               "UTF-8 or UTF-16");
  app.add_flag("--exact", options.is_exact,
               "Accept input that looks like a mistake, such as binary data or a key that ends in a space");
}

}  // namespace rift::cli
