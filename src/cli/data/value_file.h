// Reads and writes a value as a file, byte for byte. Main thread only.
#pragma once

#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace rift::cli {

// "-" is standard input. Reads at most one byte more than a value may have: enough for the request
// to be refused as too large.
Result<std::string> read_value(const std::string& path);
// Replaces the content of the file, or creates it. Here "-" is a file name, not standard output.
Result<void> write_value(const std::string& path, ByteView value);

}  // namespace rift::cli
