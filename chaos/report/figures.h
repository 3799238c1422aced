// The figures of a run as plain text, for the terminal and the pages alike. "-" stands for what was
// not measured. Internal to chaos/report.
#pragma once

#include <string>
#include <vector>

#include "chaos/report/story.h"

namespace rift::chaos::report {

std::string served_note(const Story& story);
std::string figures_note(const Story& story);
constexpr std::string_view lower_bound_note =
    "Losses that are derived from the final state are a lower bound, because a later write can hide one.";
constexpr std::string_view overwritten_note =
    "Overwritten: a client read a cart without the item, and wrote it back. Stale reads suffice for that, so a level "
    "that guarantees durability answers only for the other losses.";

struct Figure {
  std::string label;               // indented if it is a part of the figure above
  std::vector<std::string> cells;  // one for each row of the results
};
// Leaves out the figures that say nothing about this run.
std::vector<Figure> figures_of(const Story& story);

std::string order_figure(const check::Measured& m);  // whether it is linearizable
std::string stale_figure(const check::Measured& m);
std::string lost_figure(const check::Row& row, const Costs& costs);
std::string write_outage_figure(const check::Measured& m);  // on the majority side

// What an EXPECTED row showed: "data loss", "stale reads" or "anomalies".
std::string_view anomaly_of(const check::Row& row);
// The verdict in a cell of a terminal.
std::string verdict_cell(check::Verdict verdict, std::size_t columns, const TableOptions& options);

}  // namespace rift::chaos::report
