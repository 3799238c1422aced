#include "client/errors.h"

#include <algorithm>

#include <grpcpp/support/status.h>

#include "riftkv/v1/admin.pb.h"
#include "rpc/catalog.h"

namespace rift::client {
namespace {

// A node's message has the form "code: detail".
std::optional<Error> error_of_node(const grpc::Status& status) {
  const std::string& text = status.error_message();
  const auto colon = text.find(": ");
  const auto code = colon == std::string::npos ? std::nullopt : parse_code(std::string_view(text).substr(0, colon));
  if (!code || *code == Code::ok) return std::nullopt;
  return Error{*code, text.substr(colon + 2)};
}

bool is_connection_failure(const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::UNAVAILABLE && !error_of_node(status);
}

// Rewords gRPC's message for people. No code or outcome depends on it.
std::string describe_connection_failure(const std::string& text) {
  const auto says = [&](const char* words) { return text.find(words) != std::string::npos; };
  if (says("DNS resolution failed")) return "no such host";
  if (!says("failed to connect")) return "no connection: " + text;
  if (says("Connection refused")) return "no connection: nothing listens on this port";
  if (says("certificate verify failed"))
    return "no TLS connection: the node's certificate has expired (see its log), or is not signed by the CA in "
           "RIFT_TLS";
  if (says("handshake failed"))
    return "no TLS connection: the node does not use TLS, or its certificate is not signed by the CA in RIFT_TLS";
  if (says("Socket closed"))
    return "no connection: closed by the node; if the node uses TLS, set RIFT_TLS to the directory with ca.crt";
  return "no connection";
}

}  // namespace

Error to_error(const grpc::Status& status) {
  if (auto error = error_of_node(status)) return std::move(*error);
  if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) return {Code::timeout, "no response in time"};
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    return {Code::unsupported,
            "the server does not implement this RPC; check that the address is a node's client port, and that the "
            "node's release is not older than the client's"};
  return {Code::disconnected, status.error_message()};
}

Error to_read_error(const grpc::Status& status) {
  if (is_connection_failure(status)) return {Code::unreachable, describe_connection_failure(status.error_message())};
  return to_error(status);
}

void keep_known_parts(riftkv::v1::Catalog& message) {
  const auto erase_if = [](auto& list, const auto& is_new) {
    list.erase(std::remove_if(list.begin(), list.end(), is_new), list.end());
  };
  erase_if(*message.mutable_keyspaces(), [](const riftkv::v1::Keyspace& keyspace) {
    return !Mode_IsValid(keyspace.mode()) || !Merge_IsValid(keyspace.merge()) || !Level_IsValid(keyspace.read()) ||
           !Level_IsValid(keyspace.write()) || !Level_IsValid(keyspace.regional_read()) ||
           !Level_IsValid(keyspace.regional_write()) || !Durability_IsValid(keyspace.durability());
  });
  for (riftkv::v1::User& user : *message.mutable_users())
    erase_if(*user.mutable_grants(), [](const riftkv::v1::Grant& grant) { return !Role_IsValid(grant.role()); });
  for (riftkv::v1::Member& member : *message.mutable_members()) {
    if (!MemberState_IsValid(member.state())) member.set_state(riftkv::v1::MEMBER_STATE_LEAVING);
  }
}

Result<topology::Catalog> to_catalog(const riftkv::v1::Catalog& message) {
  auto catalog = rpc::to_catalog(message);
  if (!catalog)
    return fail(Code::corruption, "the node sent an invalid cluster map: " + catalog.error().detail +
                                      "; if the node runs a newer release, upgrade this program");
  return catalog;
}

}  // namespace rift::client
