// The figures of a run for the terminal and the pages alike. "-" stands for what was
// not measured. Internal to chaos/report.
#pragma once

#include <string>

#include "chaos/report/layout.h"
#include "chaos/report/story.h"

namespace rift::chaos::report {

std::string served_note(const Story& story);
std::string figures_note(const Story& story);
constexpr std::string_view lower_bound_note =
    "Losses that are derived from the final state are a lower bound, because a later write can hide one.";
constexpr std::string_view overwritten_note =
    "Overwritten: a client read a cart without the item, and wrote it back. Stale reads suffice for that, so a level "
    "that guarantees durability answers only for the other losses.";

// The verdict and the figures, with a column for each row of the results. Leaves out the figures
// that say nothing about this run.
Table figures_of(const Story& story, const TableOptions& options);

std::string stale_figure(const check::Measured& m);
std::string lost_figure(const check::Row& row, const Costs& costs);
std::string write_outage_figure(const check::Measured& m);  // on the majority side

// What an EXPECTED row showed: "data loss", "stale reads" or "anomalies".
std::string_view anomaly_of(const check::Row& row);
Cell verdict_cell(check::Verdict verdict, const TableOptions& options);
std::string row_name(const check::Row& row);  // "CP bank"

}  // namespace rift::chaos::report
