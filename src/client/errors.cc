#include "client/errors.h"

#include <grpcpp/support/status.h>

#include "rpc/catalog.h"

namespace rift::client {

Error to_error(const grpc::Status& status) {
  const std::string& text = status.error_message();
  if (const auto colon = text.find(": "); colon != std::string::npos) {
    const auto code = parse_code(std::string_view(text).substr(0, colon));
    if (code && *code != Code::ok) return {*code, text.substr(colon + 2)};
  }
  if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) return {Code::timeout, "no response in time"};
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    return {Code::unsupported,
            "the server does not implement this RPC; check that the address is a node's client port"};
  if (status.error_code() == grpc::StatusCode::UNAVAILABLE) {  // before anything could be sent
    if (text.find("Connection refused") != std::string::npos && text.find("failed to connect") != std::string::npos)
      return {Code::unreachable, "no connection: nothing listens on this port"};
    if (text.find("failed to connect") != std::string::npos &&
        text.find("certificate verify failed") != std::string::npos)
      return {Code::unreachable,
              "no TLS connection: the node's certificate has expired (see its log), or is not signed by "
              "the CA in RIFT_TLS"};
    if (text.find("failed to connect") != std::string::npos && text.find("handshake failed") != std::string::npos)
      return {Code::unreachable,
              "no TLS connection: the node does not use TLS, or its certificate is not signed by the CA in RIFT_TLS"};
    if (text.find("failed to connect") != std::string::npos && text.find("Socket closed") != std::string::npos)
      return {Code::unreachable,
              "no connection: closed by the node; if the node uses TLS, set RIFT_TLS to the directory with ca.crt"};
    if (text.find("failed to connect") != std::string::npos) return {Code::unreachable, "no connection"};
    if (text.find("DNS resolution failed") != std::string::npos) return {Code::unreachable, "no such host"};
  }
  return {Code::disconnected, text};
}

Result<topology::Catalog> to_catalog(const riftkv::v1::Catalog& message) {
  auto catalog = rpc::to_catalog(message);
  if (!catalog) return fail(Code::corruption, "the node sent an invalid cluster map: " + catalog.error().detail);
  return catalog;
}

}  // namespace rift::client
