// The rows of the fault matrix, and their short ids (built_in.h).
#include <algorithm>

#include "chaos/experiment/built_in.h"

namespace rift::chaos::experiment {
namespace {

struct RowId {
  std::string_view name;
  std::string_view id;
};

// In the order of the matrix. An id and a hyphen begin the ids of its variants.
constexpr RowId row_ids[] = {
    {"ap-no-fault", "A1"},
    {"ap-roaming-clients", "A2-roaming"},
    {"ap-sticky-clients", "A2-sticky"},
    {"ap-read-tokens", "A2-tokens"},
    {"ap-siblings", "A3"},
    {"ap-counters", "A4-counter"},
    {"ap-sets", "A4-set"},
    {"ap-majority", "A5"},
    {"ap-sloppy-majority", "A6"},
    {"ap-atomic-slow-node", "A7-skew"},
    {"ap-atomic", "A7"},
    {"ap-write-all-read-one", "A8"},
    {"ap-write-one-read-all", "A9"},
    {"ap-bridge", "A10-bridge"},
    {"ap-node-cannot-receive", "A10-deaf"},
    {"ap-node-cannot-send", "A10-mute"},
    {"ap-ring", "A10-ring"},
    {"ap-all-isolated", "A10-shatter"},
    {"ap-writes-at-any", "A11-any"},
    {"ap-fallback-replicas", "A11-sloppy"},
    {"ap-no-fallback-replicas", "A11-strict"},
    {"ap-hybrid-clock-ahead", "A12-hlc"},
    {"ap-wall-clock-ahead", "A12-wall"},
    {"ap-paused-node-at-all", "A15-all-paused"},
    {"ap-slow-node-at-all", "A15-all-slow"},
    {"ap-paused-node-at-one", "A15-one-paused"},
    {"ap-slow-node-at-one", "A15-one-slow"},
    {"no-fault", "C1"},
    {"leader-in-majority", "C2"},
    {"leader-in-minority", "C3"},
    {"leader-isolated", "C4"},
    {"even-split", "C5-halves"},
    {"all-isolated", "C5-shatter"},
    {"bridge-beside-leader", "C6-end"},
    {"leader-is-bridge", "C6-middle"},
    {"ring", "C7"},
    {"leader-cannot-receive", "C8"},
    {"leader-cannot-send", "C9"},
    {"follower-cannot-receive", "C10"},
    {"flapping-partitions", "C11-flapping"},
    {"isolated-one-by-one", "C11-swizzle"},
    {"slow-links", "C12-delay"},
    {"duplicated-messages", "C12-garble"},
    {"heavy-packet-loss", "C12-loss-heavy"},
    {"packet-loss", "C12-loss"},
    {"leader-killed", "C13-kill"},
    {"rolling-restart", "C13-rolling"},
    {"leader-paused", "C14"},
    {"clock-skew", "C15"},
    {"power-loss-lazy-sync", "C16-fsync-off"},
    {"power-loss", "C16-power"},
    {"leader-disk-full", "C17-full"},
    {"leader-disk-slow", "C17-slow"},
    {"leader-sync-fails", "C17-sync"},
    {"add-during-partition", "C18-add"},
    {"remove-during-partition", "C18-remove"},
    {"replace-during-partition", "C18-replace"},
    {"reads-at-one", "C20"},
    {"cp-beside-ap", "T1"},
};

}  // namespace

std::string id_of(const BuiltIn& built_in) {
  const auto* found = std::ranges::find(row_ids, built_in.name, &RowId::name);
  return found == std::end(row_ids) ? built_in.name : std::string(found->id);
}

std::vector<const BuiltIn*> matrix_rows() {
  std::vector<const BuiltIn*> rows;
  for (const RowId& row : row_ids) rows.push_back(&*std::ranges::find(built_ins(), row.name, &BuiltIn::name));
  return rows;
}

bool is_in_matrix(const BuiltIn& built_in) { return std::ranges::count(row_ids, built_in.name, &RowId::name) > 0; }

bool is_row(const BuiltIn& built_in) { return is_in_matrix(built_in) && built_in.name != "cp-beside-ap"; }

}  // namespace rift::chaos::experiment
