// Applies the Gate to gRPC calls. Polling thread only.
#pragma once

#include <string_view>

#include "access/gate.h"
#include "api/calls.h"
#include "kv/request.h"

namespace grpc {
class ServerContext;
}

namespace rift::api {

// The value of a header of the call; empty if it has none.
std::string_view header_of(const grpc::ServerContext& call, const char* name);

// With an expired certificate, the caller is a stranger, and loses its connection.
access::Caller identify(const Context& context, const grpc::ServerContext& call);
// Checks the caller's role for the request, and counts it towards the caller's rate.
Result<void> admit(access::Gate& gate, const access::Caller& caller, const Request& request);

}  // namespace rift::api
