// Small functions on text. They do not depend on the locale.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rift {

std::string ascii_lower(std::string_view text);
std::string ascii_upper(std::string_view text);

// Removes spaces, tabs and carriage returns from both ends.
std::string_view trimmed(std::string_view text);
// Splits at the separators that are not inside parentheses, and trims each part.
std::vector<std::string_view> split_list(std::string_view text, char separator);

std::string to_hex(std::string_view bytes);
std::optional<std::string> from_hex(std::string_view text);  // accepts both letter cases

std::string grouped(std::uint64_t number);  // "4,013"
// "1 read", "4,013 reads". Without `plural`, it appends an s.
std::string counted(std::uint64_t number, std::string_view singular, std::string_view plural = {});

}  // namespace rift
