#include "redis/draft.h"

#include <fmt/format.h>

#include "redis/limits.h"
#include "redis/words.h"

namespace rift::redis {

void Draft::load(const Item& item) {
  Entry& entry = at(item.key) = {.ttl = item.ttl, .was_found = item.found, .revision = item.version.modify_revision};
  if (item.found) entry.value = decode_value(item.value);
}

tl::unexpected<Error> Draft::wrong_type() {
  return fail(Code::invalid, "WRONGTYPE Operation against a key holding the wrong kind of value");
}

Result<void> Draft::reserve(Entry& entry, std::size_t bytes) {
  if (entry.weight_bound == 0 || entry.weight_bound + bytes > collection_bytes_max)
    entry.weight_bound = entry.value ? weight_of(*entry.value) : 0;
  if (entry.weight_bound + bytes > collection_bytes_max) {
    return error(
        fmt::format("a hash, set, list or sorted set can hold at most {} bytes, including {} bytes of overhead per "
                    "element; spread it over several keys",
                    collection_bytes_max, element_overhead_bytes));
  }
  entry.weight_bound += bytes;
  return {};
}

void Draft::settle(const Bytes& key, std::size_t changes) {
  Entry& entry = at(key);
  entry.is_changed = entry.is_changed || changes > 0;
  if (!entry.value || !is_empty_collection(*entry.value)) return;
  changes > 0 ? static_cast<void>(erase(key)) : entry.value.reset();
}

Result<void> Draft::put(const Bytes& key, Value value, std::optional<Duration> ttl) {
  const Bytes* text = std::get_if<Bytes>(&value);
  if (text != nullptr && text->size() > limits::value_bytes_max)
    return error(fmt::format("a value can have at most {} bytes", limits::value_bytes_max));
  Entry& entry = at(key);
  entry.value = std::move(value);
  entry.is_changed = true;
  entry.weight_bound = 0;
  if (ttl) set_ttl(key, *ttl);
  return {};
}

bool Draft::erase(const Bytes& key) {
  if (!set_ttl(key, Duration::zero())) return false;
  at(key).value.reset();
  return true;
}

bool Draft::set_ttl(const Bytes& key, Duration ttl) {
  Entry& entry = at(key);
  if (!entry.value) return false;
  entry.ttl = ttl;
  entry.keeps_ttl = false;
  entry.is_changed = true;
  return true;
}

}  // namespace rift::redis
