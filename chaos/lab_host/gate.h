// Decides who may use the lab. Other users of this machine lack the token. Pages of other sites,
// which a browser sends here with its cookies, have the wrong Origin or Host.
#pragma once

#include "server/http_request.h"

namespace rift::chaos::lab {

// Returns nothing if the request may go on. Otherwise its answer: a refusal, or, for the address
// with the token, the cookie and the way to the page.
std::optional<server::HttpAnswer> pass_gate(const server::HttpRequest& request, const std::string& token);

}  // namespace rift::chaos::lab
