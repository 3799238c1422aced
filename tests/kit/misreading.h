// Stands in for a decoder that rejects a sound record, and for its correction. The record gets a
// prefix that no decoder accepts, and loses it again wherever its bytes have gone since.
#pragma once

#include "tests/kit/map_store.h"

namespace rift::kit {

constexpr ByteView rejected_prefix = "\x7fREJECTED";

inline void reject_record(MapStore& store, env::Table table, const std::string& key) {
  const auto value = MUST(store.get(table, key));
  store.poke(table, key, Bytes(std::string(rejected_prefix) + value.value().to_string()));
}

inline void accept_records(MapStore& store) {
  for (const env::Table table : {env::Table::meta, env::Table::log, env::Table::state_cp, env::Table::state_ap}) {
    const auto rows = MUST(store.scan(table, {}, SIZE_MAX, SIZE_MAX));
    for (const env::KeyValue& row : rows) {
      if (row.value.view().starts_with(rejected_prefix))
        store.poke(table, row.key, row.value.slice(rejected_prefix.size()));
    }
  }
}

}  // namespace rift::kit
