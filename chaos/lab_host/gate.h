// Decides who may use the lab. Other users of this machine lack the token. Pages of other sites,
// which a browser sends here with its cookies, have the wrong Origin or Host.
#pragma once

#include "chaos/lab_host/web.h"

namespace rift::chaos::lab {

// Returns nothing if the request may go on. Otherwise its answer: a refusal, or, for the address
// with the token, the cookie and the way to the page.
std::optional<WebAnswer> pass_gate(const WebRequest& request, const std::string& token);

}  // namespace rift::chaos::lab
