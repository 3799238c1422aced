// What chaos/report uses of src/table: tables, markup, and lines for a terminal.
#pragma once

#include "table/html.h"
#include "table/table.h"
#include "table/width.h"

namespace rift::chaos::report {

using table::Cell, table::Cells, table::Table, table::titled;
using table::ended_line, table::fitted, table::wrapped;
using table::excerpt, table::excerpt_lines, table::Html, table::Literal, table::markup, table::scrollable;

}  // namespace rift::chaos::report
