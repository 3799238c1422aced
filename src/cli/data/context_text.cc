#include "cli/data/context_text.h"

#include "base/text.h"

namespace rift::cli {

std::string context_text(ByteView context) { return to_hex(context); }

Result<Bytes> parse_context(std::string_view text) {
  auto bytes = from_hex(text);
  if (text.empty() || !bytes || to_hex(*bytes) != text)
    return fail(Code::invalid,
                "invalid --context: pass the complete context string that `rift get` printed for the key");
  return Bytes(std::move(*bytes));
}

}  // namespace rift::cli
