// The end of what a user's command has printed, for messages and reports.
#pragma once

#include <string>

namespace rift::chaos::live {

std::string tail_of(const std::string& path);  // any bytes; empty if there is no such file
// A colon and the same in indented lines, without control characters; empty if there are none.
std::string quoted_tail(const std::string& path);

}  // namespace rift::chaos::live
