#include <algorithm>

#include <fmt/core.h>

#include "chaos/check/objects.h"

namespace rift::chaos::check {

// One item: the first client to buy it replaces its absence by a receipt.
KeyFinding check_stock(const ObjectKey& object) {
  std::vector<const Operation*> sold;
  bool is_only_sold = true;
  for (const Operation* op : object.operations) {
    if (op->kind == Kind::buy && op->outcome == Outcome::done) sold.push_back(op);
    is_only_sold = is_only_sold && (op->kind == Kind::buy || !is_write(*op));
  }
  if (sold.size() > 1 && is_only_sold) {
    return violated(
        object.key,
        fmt::format("the last item was sold {} times: {} and {}", sold.size(), describe(*sold[0]), describe(*sold[1])),
        {sold[0], sold[1]});
  }
  std::vector<const Operation*> operations(object.operations.begin(), object.operations.end());
  // The final state is no operation of the key.
  std::copy_if(object.reads.begin(), object.reads.end(), std::back_inserter(operations),
               [](const Operation* read) { return read->index == final_read_index; });
  return check_key(operations, *object.budget);
}

}  // namespace rift::chaos::check
