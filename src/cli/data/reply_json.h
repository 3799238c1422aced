// The JSON document of a response (docs/schemas/reply.json).
#pragma once

#include "cli/data/reply.h"

namespace rift::cli {

Json reply_json(const Show& show, const Response& response);

}  // namespace rift::cli
