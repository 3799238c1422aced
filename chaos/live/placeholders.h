// Fills in the placeholders of commands and recipes, such as "{node}".
#pragma once

#include <string>
#include <string_view>

namespace rift::chaos::live {

inline void replace_all(std::string& text, std::string_view what, const std::string& with) {
  for (std::size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + with.size()))
    text.replace(at, what.size(), with);
}

}  // namespace rift::chaos::live
