// The text form of the context of siblings, which `rift get` prints and --context takes:
// hexadecimal digits, so that it needs no quotes. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace rift::cli {

std::string context_text(ByteView context);
// Checks only the form. The node checks what the bytes say.
Result<Bytes> parse_context(std::string_view text);

}  // namespace rift::cli
