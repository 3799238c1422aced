// The five types of Redis, and how each is stored as one value of a key. A string is stored as it
// is, so that other clients of the store can read it. The rest begins with a mark.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <variant>

#include "base/bytes.h"

namespace rift::redis {

using Hash = std::map<Bytes, Bytes>;
using Set = std::set<Bytes>;
using List = std::deque<Bytes>;
using SortedSet = std::map<Bytes, double>;  // member to score
using Value = std::variant<Bytes, Hash, Set, List, SortedSet>;

Bytes encode_value(const Value& value);
// Whatever is no well-formed collection is a string: other clients may store any bytes.
Value decode_value(const Bytes& stored);

const char* type_name(const Value& value);
// As collection_bytes_max counts it; at least the stored size without the mark.
std::size_t weight_of(const Value& value);
// Redis has no empty collections: such a key is absent.
bool is_empty_collection(const Value& value);

}  // namespace rift::redis
