// Reads and writes a key by hand at any node, and shows it as each owner holds it. Calls block for
// a second or two at most, and may come from any thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "client/client.h"

namespace rift::chaos::lab {

// What a read has found, in quotes: the value, or all siblings or elements.
std::string quoted_values(const Response& read);

class Keys {
 public:
  // `endpoints` are the nodes' own addresses, which no cut affects.
  static Result<Keys> connect(const std::map<NodeId, std::string>& endpoints);

  struct Wish {
    std::string keyspace;
    std::string key;
    NodeId node;
    Level level = Level::unspecified;
    std::optional<std::string> value{};  // nothing: read it
  };
  Result<Answer> ask(const Wish& wish) const;
  Result<std::string> copies(const std::string& keyspace, const std::string& key) const;  // as JSON

 private:
  std::map<NodeId, std::string> endpoints_;
  std::map<NodeId, std::unique_ptr<Client>> clients_;
};

}  // namespace rift::chaos::lab
