#include "cli/common/text_options.h"

#include "cli/command/command.h"

namespace rift::cli {

void add_text_options(Command& command, TextOptions& options, std::string_view file_help) {
  command.add("--file", options.path, file_help).not_empty("no file");
  command
      .add("--encoding", options.encoding,
           "Encoding of the file, as listed by `iconv -l` (default: detect UTF-8 or UTF-16)")
      .not_empty("UTF-8 or UTF-16");
  command.add("--exact", options.is_exact,
              "Accept input that looks like a mistake, such as binary data or a key that ends in a space");
}

}  // namespace rift::cli
