// Checks a JSON value against the part of JSON Schema that docs/schemas uses: type, const, enum,
// required, properties, additionalProperties, items, prefixItems, minItems, maxItems, pattern,
// oneOf, $ref into $defs. An unknown keyword is an error, so that a schema cannot ask for something
// that is silently not checked.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

namespace rift::test {

class JsonSchema {
 public:
  explicit JsonSchema(nlohmann::json schema) : root_(std::move(schema)) {}

  // Returns "" if `value` fits, else the place and the reason.
  std::string check(const nlohmann::json& value) const;

 private:
  nlohmann::json root_;
};

}  // namespace rift::test
