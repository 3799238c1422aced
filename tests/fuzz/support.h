// What the files of targets share.
#pragma once

#include <initializer_list>

#include "tests/fuzz/targets.h"

namespace rift::fuzz {

using Seeds = std::vector<std::string>;

bool any(std::initializer_list<bool> accepted);
Seeds lines_in(const std::string& text);
std::string source_file(const std::string& path);
// Returns the path of a file in memory, which has these bytes until the next call.
std::string file_with(ByteView bytes);
// Removes the bytes up to the first `separator`, or all, and returns them without the separator.
ByteView take_until(char separator, ByteView& bytes);

std::vector<Target> lua_targets();
std::vector<Target> storage_targets();
std::vector<Target> tool_targets();

}  // namespace rift::fuzz
