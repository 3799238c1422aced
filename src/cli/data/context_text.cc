#include "cli/data/context_text.h"

namespace rift::cli {
namespace {

constexpr std::string_view digits = "0123456789abcdef";

}  // namespace

std::string context_text(ByteView context) {
  std::string text;
  for (const char byte : context) {
    text += digits[static_cast<unsigned char>(byte) / digits.size()];
    text += digits[static_cast<unsigned char>(byte) % digits.size()];
  }
  return text;
}

Result<Bytes> parse_context(std::string_view text) {
  if (text.empty() || text.size() % 2 != 0 || text.find_first_not_of(digits) != std::string_view::npos)
    return fail(Code::invalid,
                "invalid --context: pass the complete context string that `rift get` printed for the key");
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); i += 2)
    bytes += static_cast<char>(digits.find(text[i]) * digits.size() + digits.find(text[i + 1]));
  return Bytes(std::move(bytes));
}

}  // namespace rift::cli
