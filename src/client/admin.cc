#include "client/admin.h"

#include <thread>

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include "base/address.h"
#include "base/assert.h"
#include "base/steady.h"
#include "client/channel.h"
#include "client/errors.h"
#include "client/time_limit.h"
#include "grpc/health/v1/health.grpc.pb.h"
#include "riftkv/v1/admin.grpc.pb.h"
#include "rpc/admin_messages.h"
#include "rpc/catalog.h"

namespace rift {

namespace v1 = riftkv::v1;

constexpr Duration overload_pause = std::chrono::milliseconds(20);

// Not in errors.cc, because the SDK library has no health service.
grpc::Status client::probe(const std::shared_ptr<grpc::Channel>& channel, grpc::ClientContext& context) {
  grpc::health::v1::HealthCheckResponse answer;
  const grpc::Status status = grpc::health::v1::Health::NewStub(channel)->Check(&context, {}, &answer);
  const bool is_silent =
      to_read_error(status).code == Code::unreachable || status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED;
  return is_silent ? status : grpc::Status::OK;
}

class AdminClient::Impl {
 public:
  Impl(const std::string& endpoint, Duration deadline, const Credentials& credentials)
      : dialer(client::Dialer::create(credentials)),
        channel(dialer.value_or(client::Dialer()).channel(with_brackets(endpoint))),
        stub(v1::AdminService::NewStub(channel)),
        health(grpc::health::v1::Health::NewStub(channel)),
        address_(with_brackets(endpoint)),
        deadline_(client::bounded(deadline)) {}

  // For calls that change nothing.
  template <class Stub, class RequestMessage, class Answer>
  Result<void> call(Stub& on, grpc::Status (Stub::*method)(grpc::ClientContext*, const RequestMessage&, Answer*),
                    const RequestMessage& request, Answer& answer, Duration elapsed = {}) {
    grpc::ClientContext context;
    TRY(prepare(context, elapsed));
    const grpc::Status status = (on.*method)(&context, request, &answer);
    if (!status.ok()) return Failed(client::to_read_error(status));
    return {};
  }

  // Fails with `unreachable` only if the change was not sent.
  template <class Method, class RequestMessage, class Answer>
  Result<void> change(Method method, const RequestMessage& request, Answer& answer) {
    const Time begun = steady_now();
    grpc::ClientContext probing;
    TRY(prepare(probing, {}));
    if (const grpc::Status probed = client::probe(channel, probing); !probed.ok())
      return fail(Code::unreachable, client::to_read_error(probed).detail);
    grpc::ClientContext context;
    TRY(prepare(context, steady_now() - begun));
    const grpc::Status status = (*stub.*method)(&context, request, &answer);
    if (!status.ok()) return Failed(client::to_error(status));
    return {};
  }

  // For calls that read keys. It asks an overloaded node again for half of the deadline, which
  // leaves the last call the time to be answered.
  template <class Method, class RequestMessage, class Answer>
  Result<void> read(Method method, const RequestMessage& request, Answer& answer) {
    const Time begun = steady_now();
    while (true) {
      auto called = call(*stub, method, request, answer, steady_now() - begun);
      const bool has_time = steady_now() + overload_pause - begun < deadline_ / 2;
      if (called || called.error().code != Code::overloaded || !has_time) return called;
      std::this_thread::sleep_for(overload_pause);
    }
  }

  const Result<client::Dialer> dialer;  // each call returns its error
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<v1::AdminService::Stub> stub;
  std::unique_ptr<grpc::health::v1::Health::Stub> health;

 private:
  Result<void> prepare(grpc::ClientContext& context, Duration elapsed) const {
    if (!dialer) return Failed(dialer.error());
    dialer->authorize(context, address_);
    context.set_deadline(std::chrono::system_clock::now() +
                         std::chrono::duration_cast<std::chrono::microseconds>(deadline_ - elapsed));
    return {};
  }

  std::string address_;
  Duration deadline_;
};

AdminClient::AdminClient(const std::string& endpoint, Duration deadline, const Credentials& credentials)
    : impl_(std::make_unique<Impl>(endpoint, deadline, credentials)) {}
AdminClient::~AdminClient() = default;
AdminClient::AdminClient(AdminClient&&) noexcept = default;
AdminClient& AdminClient::operator=(AdminClient&&) noexcept = default;

Result<void> AdminClient::wait_until_reachable(Duration limit) {
  if (!impl_->dialer) return Failed(impl_->dialer.error());
  const auto until =
      std::chrono::system_clock::now() + std::chrono::duration_cast<std::chrono::microseconds>(client::bounded(limit));
  if (impl_->channel->WaitForConnected(until)) return {};
  return fail(Code::unreachable, "no connection");
}

Result<bool> AdminClient::healthy() {
  grpc::health::v1::HealthCheckResponse answer;
  TRY(impl_->call(*impl_->health, &grpc::health::v1::Health::Stub::Check, grpc::health::v1::HealthCheckRequest(),
                  answer));
  return answer.status() == grpc::health::v1::HealthCheckResponse::SERVING;
}

Result<IdentityReply> AdminClient::identity() {
  v1::IdentityResponse answer;
  TRY(impl_->call(*impl_->stub, &v1::AdminService::Stub::Identity, v1::IdentityRequest(), answer));
  return IdentityReply{rpc::to_identity(answer), answer.client_address(), answer.peer_address()};
}

Result<void> AdminClient::found(const ClusterId& cluster, const std::vector<topology::Member>& members,
                                bool allow_teaching) {
  v1::FoundRequest request;
  v1::FoundResponse answer;
  rpc::fill(cluster, *request.mutable_cluster());
  for (const topology::Member& member : members) rpc::fill(member, *request.add_members());
  request.set_allow_teaching(allow_teaching);
  return impl_->change(&v1::AdminService::Stub::Found, request, answer);
}

Result<topology::Catalog> AdminClient::catalog() {
  v1::CatalogResponse answer;
  TRY(impl_->call(*impl_->stub, &v1::AdminService::Stub::Catalog, v1::CatalogRequest(), answer));
  return client::to_catalog(answer.catalog());
}

Result<topology::Catalog> AdminClient::create_keyspace(const topology::KeyspaceSpec& spec) {
  v1::CreateKeyspaceRequest request;
  v1::CreateKeyspaceResponse answer;
  rpc::fill(spec, request);
  TRY(impl_->change(&v1::AdminService::Stub::CreateKeyspace, request, answer));
  return client::to_catalog(answer.catalog());
}

Result<topology::Catalog> AdminClient::drop_keyspace(const std::string& name, bool only_if_restoring) {
  v1::DropKeyspaceRequest request;
  v1::DropKeyspaceResponse answer;
  request.set_only_if_restoring(only_if_restoring);
  request.set_name(name);
  TRY(impl_->change(&v1::AdminService::Stub::DropKeyspace, request, answer));
  return client::to_catalog(answer.catalog());
}

Result<topology::Catalog> AdminClient::alter_keyspace(const topology::KeyspaceAlteration& change) {
  v1::AlterKeyspaceRequest request;
  v1::AlterKeyspaceResponse answer;
  rpc::fill(change, request);
  TRY(impl_->change(&v1::AdminService::Stub::AlterKeyspace, request, answer));
  return client::to_catalog(answer.catalog());
}

Result<topology::Catalog> AdminClient::change_members(const topology::MemberChange& change) {
  v1::ChangeMembersRequest request;
  v1::ChangeMembersResponse answer;
  rpc::fill(change, *request.mutable_change());
  TRY(impl_->change(&v1::AdminService::Stub::ChangeMembers, request, answer));
  return client::to_catalog(answer.catalog());
}

Result<topology::Catalog> AdminClient::change_users(const topology::UserChange& change) {
  v1::ChangeUsersRequest request;
  v1::ChangeUsersResponse answer;
  rpc::fill(change, request);
  TRY(impl_->change(&v1::AdminService::Stub::ChangeUsers, request, answer));
  return client::to_catalog(answer.catalog());
}

Result<void> AdminClient::join(const topology::Catalog& catalog) {
  v1::JoinRequest request;
  v1::JoinResponse answer;
  rpc::fill(catalog, *request.mutable_catalog());
  return impl_->change(&v1::AdminService::Stub::Join, request, answer);
}

Result<void> AdminClient::transfer(PartitionId partition, NodeId to) {
  v1::TransferRequest request;
  v1::TransferResponse answer;
  request.set_partition(partition.value());
  request.set_to(to.value());
  return impl_->change(&v1::AdminService::Stub::Transfer, request, answer);
}

Result<topology::Catalog> AdminClient::recover(const topology::AcceptedLoss& loss) {
  v1::RecoverRequest request;
  v1::RecoverResponse answer;
  request.set_epoch(loss.epoch.value());
  for (const NodeId node : loss.lost) request.add_lost(node.value());
  for (const auto& [partition, survivor] : loss.survivors)
    (*request.mutable_survivors())[partition.value()] = survivor.value();
  TRY(impl_->change(&v1::AdminService::Stub::Recover, request, answer));
  return client::to_catalog(answer.catalog());
}

Result<StatusReply> AdminClient::status() {
  v1::StatusResponse answer;
  TRY(impl_->call(*impl_->stub, &v1::AdminService::Stub::Status, v1::StatusRequest(), answer));
  return StatusReply{rpc::to_node_status(answer), answer.identity().client_address(), answer.identity().peer_address()};
}

Result<InspectPage> AdminClient::inspect(const std::string& keyspace, const std::string& cursor,
                                         std::uint32_t keys_max) {
  v1::InspectRequest request;
  v1::InspectResponse answer;
  request.set_keyspace(keyspace);
  request.set_cursor(cursor);
  request.set_keys_max(keys_max);
  TRY(impl_->read(&v1::AdminService::Stub::Inspect, request, answer));
  return rpc::to_page(answer);
}

Result<env::Reclaiming> AdminClient::reclaim(bool starts) {
  v1::ReclaimRequest request;
  v1::ReclaimResponse answer;
  request.set_start(starts);
  TRY(impl_->change(&v1::AdminService::Stub::Reclaim, request, answer));
  return env::Reclaiming{.stored_bytes = answer.stored_bytes(),
                         .is_running = answer.running(),
                         .failure = answer.failure(),
                         .finished = answer.finished()};
}

Result<KeyView> AdminClient::inspect_key(const std::string& keyspace, const std::string& key) {
  v1::InspectKeyRequest request;
  v1::InspectKeyResponse answer;
  request.set_keyspace(keyspace);
  request.set_key(key);
  TRY(impl_->read(&v1::AdminService::Stub::InspectKey, request, answer));
  return rpc::to_key_view(answer);
}

Result<LossPage> AdminClient::conflicts(const std::string& keyspace, const std::string& cursor,
                                        std::uint32_t losses_max) {
  v1::ConflictsRequest request;
  v1::ConflictsResponse answer;
  request.set_keyspace(keyspace);
  request.set_cursor(cursor);
  request.set_losses_max(losses_max);
  TRY(impl_->read(&v1::AdminService::Stub::Conflicts, request, answer));
  return rpc::to_loss_page(answer);
}

Result<DumpPage> AdminClient::dump(const DumpRequest& asked) {
  v1::DumpRequest request;
  v1::DumpResponse answer;
  request.set_keyspace(asked.keyspace);
  request.set_partition(asked.partition.value());
  request.set_dump(asked.dump);
  request.set_knows_rows(asked.knows_rows);
  request.set_knows_transactions(asked.knows_transactions);
  request.set_knows_bounded_commits(asked.knows_bounded_commits);
  request.set_action(static_cast<v1::DumpRequest::Action>(asked.action));
  request.set_holder(asked.holder);
  request.set_pause_ms(static_cast<std::uint32_t>(asked.pause / std::chrono::milliseconds(1)));
  request.set_cursor(asked.cursor);
  TRY(impl_->read(&v1::AdminService::Stub::Dump, request, answer));
  return rpc::to_dump_page(answer);
}

}  // namespace rift
