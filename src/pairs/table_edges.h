// Finds a first row of a table that is probably a header or a title, and a row that is
// probably a total. It sees every pair once, and keeps three. Pure.
#pragma once

#include <optional>
#include <string>

#include "pairs/pair.h"

namespace rift::pairs {

class TableEdges {
 public:
  struct Doubt {
    bool is_likely = false;  // the other rows support it
    std::uint64_t line = 0;
    std::string row{};  // for a message
  };

  void add(const Pair& pair, std::uint64_t line);
  std::optional<Doubt> header() const;  // any first row may be one
  std::optional<Doubt> total() const;

 private:
  struct Row {
    std::uint64_t line = 0;
    std::string key;  // both are shortened
    std::string value;
    std::optional<double> number;
    Doubt doubt(bool is_likely) const;
  };

  Row first_;
  Row last_;
  std::optional<Row> named_total_;
  std::uint64_t rows_ = 0;
  std::uint64_t numbers_ = 0;
  std::uint64_t empty_values_ = 0;
  double sum_ = 0;
};

}  // namespace rift::pairs
