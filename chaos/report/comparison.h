// Runs of one experiment on several stores, side by side. Each keyspace of RiftKV and each level of
// another store is one entry. No I/O. `stories` must not be empty.
#pragma once

#include <span>
#include <string>

#include "chaos/report/story.h"

namespace rift::chaos::report {

std::string comparison_table(std::span<const Story> stories, const TableOptions& options = {});
// One self-contained page.
std::string comparison_html(std::span<const Story> stories);
// Schema: docs/schemas/results.json. `rows` has the rows of all runs, and `runs` their faults.
std::string comparison_json(std::span<const Story> stories);
std::string comparison_markdown(std::span<const Story> stories);
// One self-contained picture: who led when, and the service and the lost writes of each entry.
std::string comparison_svg(std::span<const Story> stories);

}  // namespace rift::chaos::report
