// Maps a key to its partition, by the hash of the key or of its {tag}. Declared in catalog.h.
#include "base/hash.h"
#include "topology/catalog.h"

namespace rift::topology {

const Partition& place(const Keyspace& keyspace, ByteView key) {
  ByteView hashed = key;
  if (const auto open = key.find('{'); open != ByteView::npos) {
    const auto close = key.find('}', open + 1);
    if (close != ByteView::npos && close > open + 1) hashed = key.substr(open + 1, close - open - 1);
  }
  return keyspace.partitions[xxh3_64(hashed) % keyspace.partitions.size()];
}

}  // namespace rift::topology
