// The file of one layer of one partition: its records in order. docs/reference/backup.md has the
// format. Blocks.
#pragma once

#include <string>

#include "backup/records.h"

namespace rift::backup {

// What the manifest says of a file.
struct Layer {
  std::string path;  // from the folder of all backups
  std::uint64_t bytes = 0;
  std::uint32_t crc = 0;  // CRC-32C of the whole file
  friend bool operator==(const Layer&, const Layer&) = default;
};

// `layer.path` is given; the rest is returned.
Result<Layer> write_layer(const std::string& file, Layer layer, const Records& records);
// The stream fails with Code::corruption, at its end at the latest, if the file is not that layer.
Records read_layer(const std::string& folder, const Layer& layer);

std::string encode(const Record& record);
// `body` is what follows the length. The input is untrusted.
Result<Record> decode_record(const Bytes& body);

}  // namespace rift::backup
