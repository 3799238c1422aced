// Reads and writes a key by hand at any node, and shows it as each owner holds it. Calls block for
// a second or two at most, and may come from any thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "chaos/load/traffic.h"
#include "client/client.h"

namespace rift::chaos::lab {

class Keys {
 public:
  // `endpoints` are the nodes' own addresses, which no cut affects.
  static Result<Keys> connect(const std::map<NodeId, std::string>& endpoints);

  Result<Answer> ask(const load::SingleRequest& wish) const;
  Result<std::string> copies(const std::string& keyspace, const std::string& key) const;  // as JSON

 private:
  std::map<NodeId, std::string> endpoints_;
  std::map<NodeId, std::unique_ptr<Client>> clients_;
};

}  // namespace rift::chaos::lab
