// The list of keyspaces with which the verbs of `rift keyspace` end. Main thread only.
#pragma once

#include <string_view>

#include "cli/common/target.h"
#include "client/admin.h"

namespace rift::cli {

// The node that receives the request. A terminal shows that this waits.
Result<AdminClient> keyspace_admin(const Target& target, const Console& console);
// `verb` names the JSON schema: "ls" gives rift.keyspace_ls/1.
Output keyspace_list(std::string_view verb, const topology::Catalog& catalog);

}  // namespace rift::cli
