// Converts between the values of Admin (kv/admin.h) and the messages of admin.proto, in both
// directions. api and client call this on their polling threads. The cluster map is in catalog.h.
#pragma once

#include "base/result.h"
#include "kv/admin.h"
#include "topology/changes.h"

namespace riftkv::v1 {
class AlterKeyspaceRequest;
class ChangeUsersRequest;
class DumpResponse;
class CreateKeyspaceRequest;
class MemberChange;
class IdentityResponse;
class StatusResponse;
class ConflictsResponse;
class InspectKeyResponse;
class InspectResponse;
}  // namespace riftkv::v1

namespace rift::rpc {

// What administrators ask for. The readers return Code::invalid for a value that this version does
// not know.
void fill(const topology::KeyspaceSpec& spec, riftkv::v1::CreateKeyspaceRequest& message);
Result<topology::KeyspaceSpec> to_keyspace_spec(const riftkv::v1::CreateKeyspaceRequest& message);
void fill(const topology::KeyspaceAlteration& change, riftkv::v1::AlterKeyspaceRequest& message);
Result<topology::KeyspaceAlteration> to_alteration(const riftkv::v1::AlterKeyspaceRequest& message);
void fill(const topology::MemberChange& change, riftkv::v1::MemberChange& message);
Result<topology::MemberChange> to_change(const riftkv::v1::MemberChange& message);
void fill(const topology::UserChange& change, riftkv::v1::ChangeUsersRequest& message);
Result<topology::UserChange> to_user_change(const riftkv::v1::ChangeUsersRequest& message);

// What a node answers.
void fill(const NodeIdentity& identity, riftkv::v1::IdentityResponse& message);
NodeIdentity to_identity(const riftkv::v1::IdentityResponse& message);
void fill(const NodeStatus& status, riftkv::v1::StatusResponse& message);
NodeStatus to_node_status(const riftkv::v1::StatusResponse& message);

// What a node answers about its keys; in inspect_messages.cc.
void fill(const InspectPage& page, riftkv::v1::InspectResponse& message);
InspectPage to_page(const riftkv::v1::InspectResponse& message);
void fill(const KeyView& view, riftkv::v1::InspectKeyResponse& message);
KeyView to_key_view(const riftkv::v1::InspectKeyResponse& message);
void fill(const LossPage& page, riftkv::v1::ConflictsResponse& message);
LossPage to_loss_page(const riftkv::v1::ConflictsResponse& message);
void fill(const DumpPage& page, riftkv::v1::DumpResponse& message);
DumpPage to_dump_page(riftkv::v1::DumpResponse& message);

}  // namespace rift::rpc
