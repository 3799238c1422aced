// The gRPC settings of connections between nodes, for both ends. gRPC's defaults do not fit, as
// measured: a restored link stays unnoticed for 5 to 10 s, three channels to one address share a
// connection, and a server closes connections that send pings. Used by link.cc, connection.cc and
// listener.cc.
#pragma once

#include <memory>
#include <string>

#include "base/ids.h"

namespace grpc {
class Channel;
class ChannelCredentials;
class ServerBuilder;
}  // namespace grpc

namespace rift::transport {

inline constexpr const char* connect_method = "/riftkv.internal.v1.PeerService/Connect";
inline constexpr const char* lane_key = "rift-lane";  // metadata of the call
// The node that the caller means. The address may belong to another node by now.
inline constexpr const char* to_key = "rift-to";
// Sent by a server that echoes empty messages and joins the parts of frames. Servers of earlier
// releases do neither, and are sent neither.
inline constexpr const char* parts_key = "rift-parts";
// In the trailing metadata of a refusal: env::Admission::expelled. Earlier releases ignore it.
inline constexpr const char* expelled_key = "rift-expelled";

// Creates a channel with a connection of its own. `tls` is null for plain text. With it, the
// certificate at the other end must name `peer`.
std::shared_ptr<grpc::Channel> make_channel(const std::string& address, NodeId peer,
                                            const std::shared_ptr<grpc::ChannelCredentials>& tls);
void configure(grpc::ServerBuilder& builder);
// Silences gRPC's log on stderr, which says less than our own errors. Setting GRPC_VERBOSITY
// restores it.
void quiet_grpc_log();

}  // namespace rift::transport
