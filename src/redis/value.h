// The types of Redis, and how they are stored (docs/design/redis.md). Commands see every collection
// as a sequence of rows. A small one is packed into the key's value; a large one uses the key's
// rows, and its value only names the type.
#pragma once

#include <vector>

#include "rows/page.h"

namespace rift::redis {

using rows::Row;

enum class Type : std::uint8_t { none, string, hash, set, list, zset, stream };
const char* type_name(Type type);

struct Value {
  Type type = Type::none;
  Bytes text{};             // a string, or the last id of a stream
  bool is_packed = true;    // false: the elements are in the key's rows
  std::vector<Row> rows{};  // if it is packed
  friend bool operator==(const Value&, const Value&) = default;
};
Bytes encode_value(const Value& value);
// Whatever is no well-formed collection is a string: other clients may store any bytes.
Value decode_value(const Bytes& stored);

// A field and its value, a member of a set, or a member and its encoded score. The row's name is a
// prefix and the member. For a long member, it is the beginning and a hash of the whole.
struct Element {
  Bytes member{};
  Bytes payload{};
};
Row row_of(const Element& element, ByteView prefix = {});
Element element_of(const Row& row, std::size_t prefix_bytes = 0);

// A sorted set of n members has n rows in the order of scores, then n in the order of members.
struct Scored {
  double score = 0;
  Bytes member{};
  friend auto operator<=>(const Scored&, const Scored&) = default;
};
std::string score_prefix(double score);
inline Row score_row(const Scored& scored) { return row_of({.member = scored.member}, score_prefix(scored.score)); }
Row member_row(const Scored& scored);
Scored scored_of(const Row& row);  // of either kind
std::vector<Row> rows_of(std::span<const Scored> distinct);
// Also removes rows with the name of another.
void sort_rows(std::vector<Row>& rows);

}  // namespace rift::redis
