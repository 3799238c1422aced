#include "cp/read/scan.h"

#include "cp/storage/large_values.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {

Result<void> scan_page(Core& core, ByteView first, const Operands& operands, Results& results, Turn& turn) {
  const Space space = core.space;
  env::Range range = wire::cp_data_range(space.partition, space.generation);
  range.first = wire::cp_data_key(space.partition, space.generation, first);
  if (!operands.range_end.empty())
    range.last = wire::cp_data_key(space.partition, space.generation, operands.range_end.view());
  ScanPage page(operands, results);
  DeletedRanges& deleted = core.applier.deleted_ranges();
  DeletedRanges::Finder runs(deleted);
  while (true) {
    const env::Range part = deleted.first_unknown(range);
    if (part.first != range.first || part.first >= part.last) runs.end_before(range.first);
    if (part.first >= part.last) return {};
    auto rows = TRY(turn.scan(env::Table::state_cp, part, page.rows_wanted(), page.bytes_max()));
    for (env::KeyValue& row : rows) {
      const ByteView key = TRY(wire::parse_cp_data_key(row.key));
      auto value = TRY(decode_record(turn, env::Table::state_cp, row.key, row.value, decode_row));
      if (!operands.keys_only) TRY(fetch_value(space, value, turn));
      const bool exists = !value.deleted;
      if (!page.take(key, version_of(value), std::move(value.value), exists)) {
        runs.end_before(row.key);
        return {};
      }
      runs.pass(row.key, !exists);
    }
    range.first = rows.empty() ? part.last : rows.back().key + std::string(1, '\0');
  }
}

}  // namespace rift::cp
