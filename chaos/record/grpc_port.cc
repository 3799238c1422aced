#include <atomic>
#include <map>
#include <thread>

#include <grpcpp/channel.h>
#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "base/limits.h"
#include "chaos/record/port.h"
#include "client/channel.h"
#include "client/diary.h"
#include "client/errors.h"
#include "riftkv/v1/admin.grpc.pb.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "rpc/kv_messages.h"
#include "rpc/pipe.h"

namespace rift::chaos::record {
namespace {

namespace v1 = riftkv::v1;

constexpr int calls_max = 1024;  // each has a thread
constexpr std::size_t open_operations_max = 64 * limits::kibi;

// Records the operations of one call. The two directions of a Pipe have a thread each.
class CallRecord {
 public:
  CallRecord(client::Diary& diary, client::Diary::Writer writer) : diary_(diary), writer_(writer) {}

  // Returns false if the operation must not be sent, because its reply could not be matched.
  bool begin(std::uint64_t id, v1::Operation message) {
    const bool may_repeat = message.has_op() || !message.request_id().empty();
    const auto request = rpc::to_request({}, message);
    const Lock lock(mutex_);
    if (open_.contains(id) || open_.size() == open_operations_max) return false;
    Client::Callback& done = open_[id];
    if (!request || request->verb == Verb::watch || request->verb == Verb::resolve) return true;
    caller::Operation operation{.keyspace = request->keyspace,
                                .verb = request->verb,
                                .level = request->level,
                                .key = request->key,
                                .value = request->value,
                                .condition = request->condition,
                                .operands = request->operands,
                                .max_staleness = request->max_staleness};
    if (may_repeat) operation.request_id = "any";  // makes the diary look out for duplicates
    done = diary_.follow(writer_, operation, [](const Answer&) {});
    return true;
  }

  void complete(std::uint64_t id, v1::Reply reply) {
    if (reply.more()) return;
    const Lock lock(mutex_);
    if (const auto open = open_.extract(id)) answer(open.mapped(), rpc::to_response({}, reply));
  }

  void end(const Error& error) {
    const Code code = error.code == Code::unreachable || error.code == Code::timeout ? error.code : Code::disconnected;
    const Lock lock(mutex_);
    for (const auto& [id, done] : open_) answer(done, refuse({}, code, error.detail));
  }

 private:
  static void answer(const Client::Callback& done, Response response) {
    Answer whole;
    static_cast<Response&>(whole) = std::move(response);
    if (done) done(std::move(whole));
  }

  client::Diary& diary_;
  const client::Diary::Writer writer_;
  Mutex mutex_;
  std::map<std::uint64_t, Client::Callback> open_ GUARDED_BY(mutex_);  // empty: not recorded
};

// Each call to the node inherits the deadline and the cancellation of the program's call.
class KvProxy final : public v1::KvService::Service {
 public:
  KvProxy(const std::shared_ptr<grpc::Channel>& channel, std::shared_ptr<client::Diary> diary, NodeId node)
      : channel_(channel),
        node_(v1::KvService::NewStub(channel)),
        diary_(std::move(diary)),
        writer_{.client = diary_->new_writer(false).client, .node = node} {}

  grpc::Status Execute(grpc::ServerContext* call, const v1::ExecuteRequest* request,
                       v1::ExecuteResponse* response) override {
    CallRecord record(*diary_, writer_);
    record.begin(0, request->operation());
    if (channel_->GetState(/*try_to_connect=*/false) != GRPC_CHANNEL_READY) {
      if (grpc::Status probed = client::probe(channel_, *grpc::ClientContext::FromServerContext(*call)); !probed.ok()) {
        record.end({Code::unreachable, client::to_read_error(probed).detail});
        return probed;
      }
    }
    grpc::Status status = node_->Execute(grpc::ClientContext::FromServerContext(*call).get(), *request, response);
    status.ok() ? record.complete(0, response->reply()) : record.end(client::to_error(status));
    return status;
  }

  grpc::Status Watch(grpc::ServerContext* call, const v1::ExecuteRequest* request,
                     grpc::ServerWriter<v1::ExecuteResponse>* program) override {
    const auto context = grpc::ClientContext::FromServerContext(*call);
    const auto node = node_->Watch(context.get(), *request);
    for (v1::ExecuteResponse response; node->Read(&response);) program->Write(response);
    return node->Finish();
  }

  grpc::Status Pipe(grpc::ServerContext* call,
                    grpc::ServerReaderWriter<v1::PipeResponse, v1::PipeRequest>* program) override {
    const auto context = grpc::ClientContext::FromServerContext(*call);
    const auto node = node_->Pipe(context.get());
    node->WaitForInitialMetadata();
    const auto accepted = context->GetServerInitialMetadata().find(rpc::pipe_accepted_key);
    if (accepted == context->GetServerInitialMetadata().end()) return node->Finish();
    call->AddInitialMetadata(rpc::pipe_accepted_key, {accepted->second.begin(), accepted->second.end()});
    program->SendInitialMetadata();

    CallRecord record(*diary_, writer_);
    std::atomic<bool> is_reading = true;
    std::jthread requests([&] {
      for (v1::PipeRequest batch; program->Read(&batch);) {
        if (!begin_batch(batch, record)) return call->TryCancel();
        node->Write(batch);
      }
      is_reading = false;
      node->WritesDone();
    });
    for (v1::PipeResponse batch; node->Read(&batch); program->Write(batch)) {
      for (int i = 0; i < std::min(batch.ids_size(), batch.replies_size()); ++i)
        record.complete(batch.ids(i), batch.replies(i));
    }
    if (is_reading) call->TryCancel();  // nothing else interrupts a read
    requests.join();
    grpc::Status status = node->Finish();
    record.end(client::to_error(status));
    return status;
  }

 private:
  static bool begin_batch(const v1::PipeRequest& batch, CallRecord& record) {
    bool is_valid = batch.ids_size() == batch.operations_size();
    for (int i = 0; is_valid && i < batch.ids_size(); ++i) is_valid = record.begin(batch.ids(i), batch.operations(i));
    return is_valid;
  }

  const std::shared_ptr<grpc::Channel> channel_;
  const std::unique_ptr<v1::KvService::Stub> node_;
  const std::shared_ptr<client::Diary> diary_;
  const client::Diary::Writer writer_;
};

// An SDK fetches the cluster map before its first operation.
class SdkRefusal final : public v1::AdminService::Service {
 public:
  grpc::Status Catalog(grpc::ServerContext*, const v1::CatalogRequest*, v1::CatalogResponse*) override {
    return {grpc::StatusCode::PERMISSION_DENIED,
            "denied: {grpc} is for plain gRPC clients; pass {endpoint} to an SDK or to rift"};
  }
};

class GrpcPort final : public Port {
 public:
  GrpcPort(const std::shared_ptr<grpc::Channel>& channel, std::shared_ptr<client::Diary> diary, NodeId node)
      : proxy_(channel, std::move(diary), node) {
    grpc::reflection::InitProtoReflectionServerBuilderPlugin();
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &number_);
    builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);  // nodes accept frequent pings
    builder.SetMaxReceiveMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
    builder.SetResourceQuota(grpc::ResourceQuota().SetMaxThreads(calls_max));
    server_ = builder.RegisterService(&proxy_).RegisterService(&refusal_).BuildAndStart();
  }
  ~GrpcPort() override { (void)close(); }

  std::uint16_t number() const override { return server_ ? static_cast<std::uint16_t>(number_) : 0; }

  Result<void> close() override {
    if (server_) server_->Shutdown(std::chrono::system_clock::now());
    server_.reset();
    return {};
  }

 private:
  KvProxy proxy_;
  SdkRefusal refusal_;
  int number_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace

Result<std::unique_ptr<Port>> open_grpc_port(const Port::Options& options) {
  const auto dialer = TRY(client::Dialer::create({.uses_environment = false}));
  auto diary = TRY(client::Diary::open(options.history_path));
  std::unique_ptr<Port> port =
      std::make_unique<GrpcPort>(dialer.channel(options.target, client::Traffic::any), std::move(diary), options.node);
  if (port->number() == 0) return fail(Code::io, "cannot open a gRPC port for the program");
  return port;
}

}  // namespace rift::chaos::record
