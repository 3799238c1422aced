// Writes records into a keyspace that is being restored, many at a time. Blocks.
#pragma once

#include <vector>

#include "backup/nodes.h"
#include "backup/records.h"

namespace rift::backup {

class Filler {
 public:
  Filler(Nodes& nodes, const topology::Keyspace& keyspace) : nodes_(nodes), keyspace_(keyspace) {}

  // Leaves out a record whose time to live has ended. After an error, the keyspace must stay
  // closed: a write whose outcome is unknown could take effect after a client's.
  Result<void> add(const Record& record);
  Result<void> flush();

 private:
  Result<std::vector<caller::Operation>> writes_for(const Record& record) const;

  Nodes& nodes_;
  const topology::Keyspace& keyspace_;
  // The n-th write of each key. So the writes of one key follow each other.
  std::vector<std::vector<caller::Operation>> rounds_;
  std::size_t keys_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace rift::backup
