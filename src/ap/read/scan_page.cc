#include "ap/read/scan_page.h"

#include <fmt/format.h>

#include "ap/read/read_responses.h"
#include "ap/storage/states.h"
#include "replica/scan_page.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

// Returns false if the page would skip a damaged key.
Result<bool> fill(Core& core, const Request& request, Results& results, Turn& turn) {
  static const Operands none;
  const Operands& asked = request.operands ? *request.operands : none;
  const auto is_in_range = [&](ByteView key) {
    return key >= request.key.view() && (asked.range_end.empty() || key < asked.range_end.view());
  };
  env::Range range = core.records.range();
  if (!asked.cursor.empty())
    range.first = wire::ap_data_key(core.options.partition, core.options.generation, asked.cursor.view());
  if (core.records.damage().has_gap_in(range)) return false;
  ScanPage page(asked, results);
  while (true) {
    const auto rows = TRY(turn.scan(env::Table::state_ap, range, page.rows_wanted(), limits::scan_page_bytes_max));
    if (rows.empty()) return true;
    for (const env::KeyValue& row : rows) {
      const Slot slot = TRY(core.records.read(turn, row));
      if (!slot.held) {
        if (is_in_range(slot.key())) return false;
        if (!page.take(slot.key(), {}, {}, false)) return true;
        continue;
      }
      const causal::Envelope& envelope = *slot.held;
      const bool is_wanted =
          envelope.kind == causal::Kind::value && !has_expired(core, envelope, turn.now()) && is_in_range(slot.key());
      if (!page.take(slot.key(), version_of(envelope.stamp), envelope.payload, is_wanted)) return true;
      if (!is_wanted || !envelope.is_state || asked.keys_only) continue;
      results.items.back().value = {};
      TRY(fill_item(results.items.back(), envelope, core.placement.keyspace().merge,
                    {.partition = core.options.partition, .key = slot.key()}));
    }
    range.first = rows.back().key + '\0';
  }
}

std::optional<Response> refuse_scan(const Core& core, const Request& request) {
  const Placement& placement = core.placement;
  if (placement.keyspace().atomic) {
    return refuse(request.id, Code::unsupported,
                  core.options.name +
                      " belongs to a linearizable (--atomic) ap keyspace, which cannot be scanned: its reads need a "
                      "quorum, and a scan "
                      "reads one replica",
                  "read the keys individually, or use a keyspace created without --atomic");
  }
  if (placement.read_level(request.level) != Level::one) {
    return refuse(
        request.id, Code::unsupported,
        fmt::format("an ap keyspace supports scans only at level ONE; this one asks for {}", to_string(request.level)),
        "scan with ONE, then read the important keys at a higher consistency level");
  }
  if (!core.catching_up()) return std::nullopt;
  return refuse(request.id, Code::level_unreachable,
                fmt::format("{} lost data and is still catching up from the other replicas", to_string(core.self())),
                "use another replica");
}

}  // namespace

Result<void> scan_page(Core& core, const Request& request, Turn& turn) {
  if (auto refused = refuse_scan(core, request)) {
    turn.reply(std::move(*refused));
    return {};
  }
  ++core.counters.scans;
  Response response;
  response.id = request.id;
  if (!TRY(fill(core, request, response.results.emplace(), turn))) {
    turn.reply(core.refuse_damaged(request.id));
    return {};
  }
  response.receipt = core.receipt(Level::one);
  response.receipt.reached = Level::one;
  response.receipt.acknowledged_by = {core.self()};
  response.receipt.read_path = ReadPath::local;
  turn.reply_when_stored(std::move(response));
  return {};
}

}  // namespace rift::ap
