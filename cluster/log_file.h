// Limits the size of a log that other processes write. They append through their own descriptors,
// so the file cannot be replaced. Instead its end is copied to PATH.1, and the file is emptied.
#pragma once

#include <cstdint>
#include <string>

namespace rift::cluster {

// The limit for the file, and for its PATH.1.
constexpr std::uint64_t log_bytes_max = std::uint64_t{16} * 1024 * 1024;

// Does nothing if the file is not longer than `bytes_max`. Lines that are written during the copy
// are lost.
void bound_log(const std::string& path, std::uint64_t bytes_max = log_bytes_max);

}  // namespace rift::cluster
