// The report on transactions that a quorum recovery has torn, for `rift members recover|torn`.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "admin/members.h"
#include "backup/torn.h"
#include "cli/common/target.h"

namespace rift::cli {

// The keyspaces of which a replica reports that it has met transactions across partitions.
std::vector<std::string> keyspaces_with_transactions(const admin::Survey& survey);
// What cannot be read within `limit` is TornReport::unchecked.
std::vector<backup::TornReport> check_transactions(const Target& target, const topology::Catalog& catalog,
                                                   const std::vector<std::string>& keyspaces, Duration limit);
std::string torn_text(const std::vector<backup::TornReport>& reports, const Target& target);
nlohmann::ordered_json torn_json(const std::vector<backup::TornReport>& reports);
// `rift members torn`
Exit show_torn(const Context& context, const Target& target, const admin::Survey& survey, Duration limit);

}  // namespace rift::cli
