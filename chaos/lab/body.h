// The JSON object in a call of the page, or in a link. It is outside input: each getter checks the
// type and the range, and none throws. Immutable, so any thread may read it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace rift::chaos::lab {

constexpr std::size_t call_bytes_max = 16'384;

class Body {
 public:
  static Result<Body> parse(const std::string& text);

  bool has(const char* name) const;
  bool flag(const char* name) const;  // false unless it is true
  Result<std::string> text(const char* name) const;
  Result<double> number(const char* name, double least, double most) const;
  Result<NodeId> node(const char* name, const std::vector<NodeId>& known) const;
  Result<std::vector<std::string>> texts(const char* name) const;
  Result<Body> object(const char* name) const;
  Result<std::vector<Body>> objects(const char* name) const;
  std::string dump() const;

 private:
  struct Fields;
  explicit Body(const Fields& fields);
  std::shared_ptr<const Fields> fields_;
};

// In quotes, and escaped for both JSON and TOML.
std::string json_string(const std::string& text);

}  // namespace rift::chaos::lab
