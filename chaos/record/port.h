// A recording port: a proxy on loopback that passes a program's requests to one node, and appends
// them to a history file, as an SDK would. It runs on its own threads.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "topology/catalog.h"

namespace rift::chaos::record {

class Port {
 public:
  struct Options {
    NodeId node;
    std::string target;  // the node's IP address and port
    std::string history_path;
    std::size_t url_database = 0;  // Redis: the database in the URL that the program gets
  };
  virtual ~Port() = default;
  virtual std::uint16_t number() const = 0;  // on 127.0.0.1
  // Closes all connections and completes the file.
  virtual Result<void> close() = 0;
};

// Passes all bytes on unchanged. `databases` holds the keyspaces by their number.
Result<std::unique_ptr<Port>> open_redis_port(const Port::Options& options,
                                              std::vector<topology::KeyspaceSpec> databases);
// Serves KvService. It refuses the SDKs, whose operations would be recorded twice.
Result<std::unique_ptr<Port>> open_grpc_port(const Port::Options& options);

}  // namespace rift::chaos::record
