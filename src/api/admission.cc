#include "api/admission.h"

#include <grpcpp/server_context.h>

#include "access/token.h"
#include "base/steady.h"
#include "rpc/tls.h"

namespace rift::api {
namespace {

access::Role role_for(const Request& request) {
  if (request.restores || request.verb == Verb::compact) return access::Role::admin;
  return is_write(request.verb) ? access::Role::write : access::Role::read;
}

// gRPC writes "ipv4:10.0.0.1:7001".
std::string host_of(const std::string& peer) {
  const std::string address = peer.substr(peer.find(':') + 1);
  return address.substr(0, address.rfind(':'));
}

}  // namespace

std::string_view header_of(const grpc::ServerContext& call, const char* name) {
  const auto found = call.client_metadata().find(name);
  return found == call.client_metadata().end() ? "" : std::string_view(found->second.data(), found->second.size());
}

access::Caller identify(const Context& context, const grpc::ServerContext& call) {
  if (context.expiry != nullptr && !context.expiry->admit(call)) return {};
  const access::Gate& gate = *context.gate;
  access::Proof proof{.token = access::bearer_token(header_of(call, "authorization"))};
  if (proof.token.empty() && gate.is_closed()) proof.certified_names = rpc::certified_names(call);
  if (gate.limits_rate()) proof.host = host_of(call.peer());
  return gate.identify(proof);
}

Result<void> admit(access::Gate& gate, const access::Caller& caller, const Request& request) {
  TRY(gate.admit(caller, role_for(request), request.keyspace));
  return gate.limits_rate() ? gate.charge(caller, steady_now()) : Result<void>();
}

}  // namespace rift::api
