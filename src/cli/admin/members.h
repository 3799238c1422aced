// What the verbs of `rift members` share. Main thread only.
#pragma once

#include <string>
#include <string_view>

#include "admin/members.h"
#include "cli/common/target.h"

namespace rift::cli {

struct MembersTarget {
  Target target;
  std::string limit = "60s";
};

// Adds the flags of the target, and the format.
void add_members_target(Command& command, MembersTarget& options);
Result<admin::Members> members_of(const MembersTarget& options);

// `verb` names the JSON schema: "list" gives rift.members_list/1.
Json member_list_json(std::string_view verb, const topology::Catalog& catalog);
std::string member_list_text(const topology::Catalog& catalog);

}  // namespace rift::cli
