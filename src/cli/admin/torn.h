// The report on transactions that a quorum recovery has torn, for `rift members recover|torn`.
#pragma once

#include "backup/torn.h"
#include "cli/admin/members.h"

namespace rift::cli {

// The keyspaces of which a replica reports that it has met transactions across partitions.
std::vector<std::string> keyspaces_with_transactions(const admin::Survey& survey);
// What cannot be read within --limit is TornReport::unchecked.
std::vector<backup::TornReport> check_transactions(const MembersTarget& options, const topology::Catalog& catalog,
                                                   const std::vector<std::string>& keyspaces);
std::string torn_text(const std::vector<backup::TornReport>& reports, const Target& target);
Json torn_json(const std::vector<backup::TornReport>& reports);

}  // namespace rift::cli
