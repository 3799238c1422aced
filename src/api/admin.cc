// AdminService. Each call is posted to Admin. The answer may come on any thread; the call is
// finished on the polling thread.
#include <map>

#include <grpcpp/server_context.h>
#include <grpcpp/support/async_unary_call.h>

#include "api/admission.h"
#include "api/call_reader.h"
#include "api/calls.h"
#include "api/errors.h"
#include "api/raw_messages.h"
#include "base/limits.h"
#include "base/steady.h"
#include "kv/map_age.h"
#include "riftkv/v1/admin.grpc.pb.h"
#include "rpc/admin_messages.h"
#include "rpc/catalog.h"
#include "rpc/kv_messages.h"

namespace rift::api {
namespace {

namespace v1 = riftkv::v1;
using Generated = v1::AdminService;
using Async = WithRaw<
    Generated::Service, Generated::WithRawMethod_Identity, Generated::WithRawMethod_Found,
    Generated::WithRawMethod_Catalog, Generated::WithRawMethod_CreateKeyspace, Generated::WithRawMethod_DropKeyspace,
    Generated::WithRawMethod_AlterKeyspace, Generated::WithRawMethod_ChangeMembers, Generated::WithRawMethod_Join,
    Generated::WithRawMethod_Transfer, Generated::WithRawMethod_Recover, Generated::WithRawMethod_Status,
    Generated::WithRawMethod_Inspect, Generated::WithRawMethod_InspectKey, Generated::WithRawMethod_Conflicts,
    Generated::WithRawMethod_ChangeUsers, Generated::WithRawMethod_Dump, Generated::WithRawMethod_Reclaim>::Type;

constexpr std::size_t admin_calls_max = 1024;  // of one server
// Calls that may read a page at once. A page may be as large as a gRPC message.
constexpr std::size_t pages_max = 32;
// Later keyspaces of the whole cluster begin above the era of a dropped one, and eras are finite.
constexpr std::uint32_t own_era_max = 1024;

template <class T, class... Those>
constexpr bool is_one_of = (std::is_same_v<T, Those> || ...);

// What each call needs. One that is not named here is for administrators of the cluster. Only calls
// that read keys count towards the caller's rate: a node that refused its status would look dead.
template <class Message>
Result<void> admit_call(access::Gate& gate, const access::Caller& caller, const Message& request) {
  if constexpr (std::is_same_v<Message, v1::CreateKeyspaceRequest>) {
    if (request.era_min() > own_era_max) return gate.admit(caller, access::Role::admin, topology::every_keyspace);
  }
  if constexpr (is_one_of<Message, v1::IdentityRequest, v1::CatalogRequest, v1::StatusRequest>) {
    return gate.admit(caller);
  } else if constexpr (is_one_of<Message, v1::InspectRequest, v1::InspectKeyRequest, v1::ConflictsRequest,
                                 v1::DumpRequest>) {
    TRY(gate.admit(caller, access::Role::read, request.keyspace()));
    return gate.charge(caller, steady_now());
  } else if constexpr (is_one_of<Message, v1::CreateKeyspaceRequest, v1::AlterKeyspaceRequest,
                                 v1::DropKeyspaceRequest>) {
    return gate.admit(caller, access::Role::admin, request.name());
  } else {
    return gate.admit(caller, access::Role::admin, topology::every_keyspace);
  }
}

// Leaves only the caller's own roles in the map, unless it administers the cluster.
void hide_users(const access::Gate& gate, const access::Caller& caller, topology::Catalog& catalog) {
  if (gate.allows(caller, access::Role::admin, topology::every_keyspace)) return;
  std::erase_if(catalog.users, [&](const auto& user) { return user.first != caller.name; });
  for (auto& [name, user] : catalog.users) user.token_hash.clear();
}

class AdminCall {
 public:
  virtual ~AdminCall() = default;
  virtual void fail(const Error& error) = 0;
  virtual bool is_running() const = 0;
};

class AdminCalls final : public Services {
 public:
  AdminCalls(const Context& context, const Addresses& addresses) : context_(context), addresses_(addresses) {}

  grpc::Service& service() override { return service_; }
  void start() override;
  void stop() override {
    is_stopping_ = true;
    for (const auto& [id, call] : calls_) {
      if (call->is_running()) call->fail({Code::disconnected, "the node is stopping"});
    }
  }
  void flush() override {
    for (const std::uint64_t id : std::exchange(ended_, {})) calls_.erase(id);
  }

  const Context& context() const { return context_; }
  Async& async() { return service_; }
  access::Gate& gate() { return *context_.gate; }
  void post(std::function<void(Admin&)> call) { context_.post_admin(std::move(call)); }
  const Addresses& addresses() const { return addresses_; }
  grpc::ServerCompletionQueue* queue() { return context_.queue; }
  const std::shared_ptr<Mailbox>& mailbox() { return context_.loop->mailbox(); }
  bool is_stopping() const { return is_stopping_; }
  bool is_full() const { return calls_.size() > admin_calls_max; }
  bool reserve_page() { return context_.usage->pages < pages_max && ++context_.usage->pages > 0; }
  void release_page() { --context_.usage->pages; }

  // Creates the call that waits for the next request of its kind.
  template <class Call, class... Args>
  void accept(Args... args) {
    if (is_stopping_) return;
    const std::uint64_t id = next_id_++;
    calls_.emplace(id, std::make_unique<Call>(*this, id, args...));
  }
  AdminCall* find(std::uint64_t id) {
    const auto it = calls_.find(id);
    return it == calls_.end() ? nullptr : it->second.get();
  }
  void remove_later(std::uint64_t id) { ended_.push_back(id); }

 private:
  Context context_;
  const Addresses& addresses_;
  Async service_;
  std::map<std::uint64_t, std::unique_ptr<AdminCall>> calls_;
  std::vector<std::uint64_t> ended_;
  std::uint64_t next_id_ = 1;
  bool is_stopping_ = false;
};

// One call of one method. When the request arrives, `run` is called, which must lead to exactly one
// finish() or fail().
template <class RequestMessage, class Answer>
class TypedCall final : public AdminCall {
 public:
  using Self = TypedCall;
  using Writer = grpc::ServerAsyncResponseWriter<grpc::ByteBuffer>;
  using Accept = void (Async::*)(grpc::ServerContext*, grpc::ByteBuffer*, Writer*, grpc::CompletionQueue*,
                                 grpc::ServerCompletionQueue*, void*);
  using Run = void (*)(AdminCalls&, const RequestMessage&, Self&);

  TypedCall(AdminCalls& owner, std::uint64_t id, Accept accept, Run run)
      : owner_(owner), id_(id), accept_(accept), run_(run) {
    (owner_.async().*accept_)(&context_, &request_, &writer_, owner_.queue(), owner_.queue(),
                              static_cast<Event*>(&accepted_));
  }

  bool is_running() const override { return is_running_; }
  const access::Caller& caller() const { return caller_; }
  void fail(const Error& error) override {
    is_running_ = false;
    writer_.FinishWithError(to_status(error), static_cast<Event*>(&finished_));
  }
  void finish(const Answer& answer) {
    is_running_ = false;
    reader_.emplace(owner_.context(), context_).add(answer.ByteSizeLong());
    writer_.Finish(encode_response(answer), grpc::Status::OK, static_cast<Event*>(&finished_));
  }

  // Call this before asking Admin for a page. Returns false if the call was refused.
  bool reserve_page() {
    has_page_ = owner_.reserve_page();
    if (!has_page_)
      fail({Code::overloaded,
            "this node is serving too many concurrent backup, inspect or conflicts requests; retry later"});
    return has_page_;
  }

  // Returns the callback for Admin, which may call it once, from any thread. `fill_answer` runs
  // on the polling thread.
  template <class T, class Fill>
  Admin::Done<T> done(Fill fill_answer) {
    return [mailbox = owner_.mailbox(), &owner = owner_, id = id_, fill_answer](Result<T> result) {
      mailbox->post([&owner, id, fill_answer, result = std::move(result)]() mutable {
        auto* call = static_cast<Self*>(owner.find(id));
        if (call == nullptr || !call->is_running_) return;
        if (!result) return call->fail(result.error());
        if constexpr (std::is_same_v<T, topology::Catalog>) hide_users(owner.gate(), call->caller_, *result);
        Answer answer;
        fill_answer(answer, result, owner.addresses());
        call->finish(answer);
      });
    };
  }

 private:
  void accepted(bool ok) {
    if (!ok) return owner_.remove_later(id_);
    owner_.template accept<Self>(accept_, run_);
    grpc::ByteBuffer received;
    received.Swap(&request_);  // the answer may wait for a client that does not read
    caller_ = identify(owner_.context(), context_);
    if (const auto known = owner_.gate().admit(caller_); !known) return fail(known.error());
    RequestMessage asked;
    if (const grpc::Status decoded = decode_request(received, asked); !decoded.ok())
      return writer_.FinishWithError(decoded, static_cast<Event*>(&finished_));
    is_running_ = true;
    if (const auto admitted = admit_call(owner_.gate(), caller_, asked); !admitted) return fail(admitted.error());
    if (owner_.is_stopping()) return fail({Code::not_ready, "the node is stopping"});
    if (owner_.is_full()) return fail({Code::overloaded, "too many concurrent admin requests"});
    run_(owner_, asked, *this);
  }
  void finished(bool) {
    if (has_page_) owner_.release_page();
    owner_.remove_later(id_);
  }

  AdminCalls& owner_;
  std::uint64_t id_;
  Accept accept_;
  Run run_;
  bool is_running_ = false;
  bool has_page_ = false;
  access::Caller caller_;
  grpc::ServerContext context_;
  grpc::ByteBuffer request_;
  Writer writer_{&context_};
  std::optional<CallReader> reader_;  // while the answer waits
  Tag<Self> accepted_{this, &Self::accepted};
  Tag<Self> finished_{this, &Self::finished};
};

void set_addresses(v1::IdentityResponse& identity, const Addresses& addresses) {
  identity.set_client_address(addresses.client);
  identity.set_peer_address(addresses.peer);
}

constexpr auto catalog_into = [](auto& answer, auto& catalog, const Addresses&) {
  rpc::fill(*catalog, *answer.mutable_catalog());
};

void identity(AdminCalls& calls, const v1::IdentityRequest&,
              TypedCall<v1::IdentityRequest, v1::IdentityResponse>& call) {
  auto done = call.done<NodeIdentity>(
      [](v1::IdentityResponse& answer, Result<NodeIdentity>& result, const Addresses& addresses) {
        rpc::fill(*result, answer);
        set_addresses(answer, addresses);
      });
  calls.post([done = std::move(done)](Admin& admin) { admin.identity(done); });
}

void found(AdminCalls& calls, const v1::FoundRequest& request, TypedCall<v1::FoundRequest, v1::FoundResponse>& call) {
  v1::Catalog message;
  *message.mutable_cluster() = request.cluster();
  *message.mutable_members() = request.members();
  auto members = rpc::to_catalog(message);
  if (!members) return call.fail(members.error());
  if (members->cluster.is_zero()) return call.fail({Code::invalid, "the cluster id must not be zero"});
  std::vector<topology::Member> founding;
  for (auto& [node, member] : members->members) founding.push_back(std::move(member));
  auto first = topology::found(members->cluster, std::move(founding), request.allow_teaching());
  if (!first) return call.fail(first.error());
  auto done = call.done<void>([](v1::FoundResponse&, Result<void>&, const Addresses&) {});
  calls.post([first = std::move(*first), done = std::move(done)](Admin& admin) { admin.found(first, done); });
}

void catalog(AdminCalls& calls, const v1::CatalogRequest&, TypedCall<v1::CatalogRequest, v1::CatalogResponse>& call) {
  const auto age = std::make_shared<Duration>(map_age_unknown);
  const auto self = std::make_shared<NodeIdentity>();
  auto done = call.done<topology::Catalog>(
      [age, self](v1::CatalogResponse& answer, Result<topology::Catalog>& catalog, const Addresses& addresses) {
        catalog_into(answer, catalog, addresses);
        answer.set_map_age_ms(rpc::whole_milliseconds(*age));
        answer.set_node(self->node.value());
        answer.set_expelled(self->is_expelled);
      });
  calls.post([age, self, done = std::move(done)](Admin& admin) {
    // Answers before it returns.
    admin.identity([self](const Result<NodeIdentity>& known) { *self = known.value_or(NodeIdentity()); });
    admin.map_age([&admin, age, done](const Result<Duration>& known_age) {
      *age = known_age.value_or(map_age_unknown);
      admin.catalog(done);
    });
  });
}

void create_keyspace(AdminCalls& calls, const v1::CreateKeyspaceRequest& request,
                     TypedCall<v1::CreateKeyspaceRequest, v1::CreateKeyspaceResponse>& call) {
  auto spec = rpc::to_keyspace_spec(request);
  if (!spec) return call.fail(spec.error());
  calls.post([spec = std::move(*spec), done = call.done<topology::Catalog>(catalog_into)](Admin& admin) {
    admin.create_keyspace(spec, done);
  });
}

void drop_keyspace(AdminCalls& calls, const v1::DropKeyspaceRequest& request,
                   TypedCall<v1::DropKeyspaceRequest, v1::DropKeyspaceResponse>& call) {
  calls.post([name = request.name(), only_if_restoring = request.only_if_restoring(),
              done = call.done<topology::Catalog>(catalog_into)](Admin& admin) {
    if (!only_if_restoring) return admin.drop_keyspace(name, done);
    admin.catalog([&admin, name, done](const Result<topology::Catalog>& catalog) {
      const topology::Keyspace* keyspace = catalog ? catalog->find(name) : nullptr;
      if (keyspace != nullptr && keyspace->is_restoring) return admin.drop_keyspace(name, done);
      done(fail(Code::already_exists,
                "another command has restored or dropped the keyspace " + name + " in the meantime"));
    });
  });
}

void alter_keyspace(AdminCalls& calls, const v1::AlterKeyspaceRequest& request,
                    TypedCall<v1::AlterKeyspaceRequest, v1::AlterKeyspaceResponse>& call) {
  auto change = rpc::to_alteration(request);
  if (!change) return call.fail(change.error());
  change->may_change_members = calls.gate().allows(call.caller(), access::Role::admin, topology::every_keyspace);
  calls.post([change = std::move(*change), done = call.done<topology::Catalog>(catalog_into)](Admin& admin) {
    admin.alter_keyspace(change, done);
  });
}

void change_members(AdminCalls& calls, const v1::ChangeMembersRequest& request,
                    TypedCall<v1::ChangeMembersRequest, v1::ChangeMembersResponse>& call) {
  auto change = rpc::to_change(request.change());
  if (!change) return call.fail(change.error());
  calls.post([change = std::move(*change), done = call.done<topology::Catalog>(catalog_into)](Admin& admin) {
    admin.change_members(change, done);
  });
}

void change_users(AdminCalls& calls, const v1::ChangeUsersRequest& request,
                  TypedCall<v1::ChangeUsersRequest, v1::ChangeUsersResponse>& call) {
  auto change = rpc::to_user_change(request);
  if (!change) return call.fail(change.error());
  calls.post([change = std::move(*change), done = call.done<topology::Catalog>(catalog_into)](Admin& admin) {
    admin.change_users(change, done);
  });
}

void join(AdminCalls& calls, const v1::JoinRequest& request, TypedCall<v1::JoinRequest, v1::JoinResponse>& call) {
  auto catalog = rpc::to_catalog(request.catalog());
  if (!catalog) return call.fail(catalog.error());
  auto done = call.done<void>([](v1::JoinResponse&, Result<void>&, const Addresses&) {});
  calls.post([catalog = std::move(*catalog), done = std::move(done)](Admin& admin) { admin.join(catalog, done); });
}

void transfer(AdminCalls& calls, const v1::TransferRequest& request,
              TypedCall<v1::TransferRequest, v1::TransferResponse>& call) {
  auto done = call.done<void>([](v1::TransferResponse&, Result<void>&, const Addresses&) {});
  calls.post([partition = PartitionId(request.partition()), to = NodeId(request.to()),
              done = std::move(done)](Admin& admin) { admin.transfer(partition, to, done); });
}

void recover(AdminCalls& calls, const v1::RecoverRequest& request,
             TypedCall<v1::RecoverRequest, v1::RecoverResponse>& call) {
  topology::AcceptedLoss loss{.epoch = MapEpoch(request.epoch()), .lost = {}, .survivors = {}};
  for (const std::uint32_t node : request.lost()) loss.lost.emplace_back(node);
  for (const auto& [partition, survivor] : request.survivors())
    loss.survivors[PartitionId(partition)] = NodeId(survivor);
  calls.post([loss = std::move(loss), done = call.done<topology::Catalog>(catalog_into)](Admin& admin) {
    admin.recover(loss, done);
  });
}

void status(AdminCalls& calls, const v1::StatusRequest&, TypedCall<v1::StatusRequest, v1::StatusResponse>& call) {
  auto done =
      call.done<NodeStatus>([](v1::StatusResponse& answer, Result<NodeStatus>& result, const Addresses& addresses) {
        rpc::fill(*result, answer);
        set_addresses(*answer.mutable_identity(), addresses);
      });
  calls.post([done = std::move(done)](Admin& admin) { admin.status(done); });
}

// The size of a page for which a client asked; 0 leaves it to this node.
std::uint32_t page_size(std::uint32_t asked) {
  const std::size_t most = limits::scan_page_keys_max;
  return static_cast<std::uint32_t>(asked == 0 ? most : std::min<std::size_t>(asked, most));
}

void inspect(AdminCalls& calls, const v1::InspectRequest& request,
             TypedCall<v1::InspectRequest, v1::InspectResponse>& call) {
  if (!call.reserve_page()) return;
  auto done = call.done<InspectPage>(
      [](v1::InspectResponse& answer, Result<InspectPage>& page, const Addresses&) { rpc::fill(*page, answer); });
  calls.post([keyspace = request.keyspace(), cursor = request.cursor(), keys_max = page_size(request.keys_max()),
              done = std::move(done)](Admin& admin) { admin.inspect(keyspace, cursor, keys_max, done); });
}

void reclaim(AdminCalls& calls, const v1::ReclaimRequest& request,
             TypedCall<v1::ReclaimRequest, v1::ReclaimResponse>& call) {
  auto done =
      call.done<env::Reclaiming>([](v1::ReclaimResponse& answer, Result<env::Reclaiming>& state, const Addresses&) {
        answer.set_stored_bytes(state->stored_bytes);
        answer.set_running(state->is_running);
        answer.set_failure(state->failure);
        answer.set_finished(state->finished);
      });
  calls.post([starts = request.start(), done = std::move(done)](Admin& admin) { admin.reclaim(starts, done); });
}

void inspect_key(AdminCalls& calls, const v1::InspectKeyRequest& request,
                 TypedCall<v1::InspectKeyRequest, v1::InspectKeyResponse>& call) {
  auto done = call.done<KeyView>(
      [](v1::InspectKeyResponse& answer, Result<KeyView>& view, const Addresses&) { rpc::fill(*view, answer); });
  calls.post([keyspace = request.keyspace(), key = Bytes(request.key()), done = std::move(done)](Admin& admin) {
    admin.inspect_key(keyspace, key, done);
  });
}

void conflicts(AdminCalls& calls, const v1::ConflictsRequest& request,
               TypedCall<v1::ConflictsRequest, v1::ConflictsResponse>& call) {
  if (!call.reserve_page()) return;
  auto done = call.done<LossPage>(
      [](v1::ConflictsResponse& answer, Result<LossPage>& page, const Addresses&) { rpc::fill(*page, answer); });
  calls.post([keyspace = request.keyspace(), cursor = request.cursor(), losses_max = page_size(request.losses_max()),
              done = std::move(done)](Admin& admin) { admin.conflicts(keyspace, cursor, losses_max, done); });
}

void dump(AdminCalls& calls, const v1::DumpRequest& request, TypedCall<v1::DumpRequest, v1::DumpResponse>& call) {
  if (request.action() <= v1::DumpRequest::ACTION_READ_TRANSACTIONS && !call.reserve_page()) return;
  auto done = call.done<DumpPage>(
      [](v1::DumpResponse& answer, Result<DumpPage>& page, const Addresses&) { rpc::fill(*page, answer); });
  if (!v1::DumpRequest::Action_IsValid(request.action()))
    return done(fail(Code::unsupported, "this node does not know that action of a dump; upgrade it"));
  const DumpRequest asked{.keyspace = request.keyspace(),
                          .partition = PartitionId(request.partition()),
                          .dump = request.dump(),
                          .cursor = request.cursor(),
                          .knows_rows = request.knows_rows(),
                          .knows_transactions = request.knows_transactions(),
                          .knows_bounded_commits = request.knows_bounded_commits(),
                          .action = static_cast<DumpAction>(request.action()),
                          .holder = request.holder(),
                          .pause = std::chrono::milliseconds(request.pause_ms())};
  calls.post([asked, done = std::move(done)](Admin& admin) { admin.dump(asked, done); });
}

void AdminCalls::start() {
  accept<TypedCall<v1::IdentityRequest, v1::IdentityResponse>>(&Async::RequestIdentity, &identity);
  accept<TypedCall<v1::FoundRequest, v1::FoundResponse>>(&Async::RequestFound, &found);
  accept<TypedCall<v1::CatalogRequest, v1::CatalogResponse>>(&Async::RequestCatalog, &catalog);
  accept<TypedCall<v1::CreateKeyspaceRequest, v1::CreateKeyspaceResponse>>(&Async::RequestCreateKeyspace,
                                                                           &create_keyspace);
  accept<TypedCall<v1::DropKeyspaceRequest, v1::DropKeyspaceResponse>>(&Async::RequestDropKeyspace, &drop_keyspace);
  accept<TypedCall<v1::AlterKeyspaceRequest, v1::AlterKeyspaceResponse>>(&Async::RequestAlterKeyspace, &alter_keyspace);
  accept<TypedCall<v1::ChangeMembersRequest, v1::ChangeMembersResponse>>(&Async::RequestChangeMembers, &change_members);
  accept<TypedCall<v1::JoinRequest, v1::JoinResponse>>(&Async::RequestJoin, &join);
  accept<TypedCall<v1::RecoverRequest, v1::RecoverResponse>>(&Async::RequestRecover, &recover);
  accept<TypedCall<v1::TransferRequest, v1::TransferResponse>>(&Async::RequestTransfer, &transfer);
  accept<TypedCall<v1::StatusRequest, v1::StatusResponse>>(&Async::RequestStatus, &status);
  accept<TypedCall<v1::InspectRequest, v1::InspectResponse>>(&Async::RequestInspect, &inspect);
  accept<TypedCall<v1::InspectKeyRequest, v1::InspectKeyResponse>>(&Async::RequestInspectKey, &inspect_key);
  accept<TypedCall<v1::ReclaimRequest, v1::ReclaimResponse>>(&Async::RequestReclaim, &reclaim);
  accept<TypedCall<v1::ConflictsRequest, v1::ConflictsResponse>>(&Async::RequestConflicts, &conflicts);
  accept<TypedCall<v1::ChangeUsersRequest, v1::ChangeUsersResponse>>(&Async::RequestChangeUsers, &change_users);
  accept<TypedCall<v1::DumpRequest, v1::DumpResponse>>(&Async::RequestDump, &dump);
}

}  // namespace

std::unique_ptr<Services> make_admin_calls(const Context& context, const Addresses& addresses) {
  return std::make_unique<AdminCalls>(context, addresses);
}

}  // namespace rift::api
