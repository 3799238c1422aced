// gRPC's credentials for a TLS folder, and what the certificate of a caller says. gRPC reads the
// files again every few seconds, so renewed ones take effect on the next connection.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/tls_folder.h"

namespace grpc {
class ChannelArguments;
class ChannelCredentials;
class ServerContext;
class ServerCredentials;
}  // namespace grpc

namespace rift::rpc {

enum class ClientCertificate : std::uint8_t { optional, required };

struct TlsPaths {
  std::string authority;
  std::string certificate{};  // empty: a client without one
  std::string key{};
};

std::shared_ptr<grpc::ServerCredentials> server_credentials(const TlsPaths& paths, ClientCertificate wanted);
std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const TlsPaths& paths);
// Plain text if the folder is not set. The folder of a client may lack a certificate and a key.
std::shared_ptr<grpc::ChannelCredentials> channel_credentials(const TlsFolder& folder);
// With TLS, the server must have this name in its certificate, whatever its address is.
void expect_name(grpc::ChannelArguments& arguments, const std::string& name);

// Whether the PEM file holds certificates, and all of them have expired.
bool has_expired(const std::string& path);
// Checks that the folder's key is unencrypted and fits its certificate. Errors: invalid.
Result<void> check_key(const TlsFolder& folder);

// The names in the caller's certificate, which the authority has signed. Empty without one.
std::vector<std::string> certified_names(const grpc::ServerContext& context);

}  // namespace rift::rpc
