// Shows what the check of transactions has found (chaos/check/isolation.h). Pure functions.
#pragma once

#include <string>

#include "chaos/check/isolation.h"

namespace rift::chaos::report {

// "transactions showed G2 (write skew), which snapshot-isolation allows". Empty without anomalies.
std::string tell_anomalies(const check::IsolationReport& report);
// The counts, and a picture of each anomaly. Lines for a terminal, indented by two spaces.
std::string isolation_text(const check::IsolationReport& report);
std::string isolation_json(const check::IsolationReport& report);  // one object

}  // namespace rift::chaos::report
