// The unary shape: a fixed number of calls in flight over `clients` connections, with one polling
// thread. The same code measures RiftKV and etcd.
#include <cstdlib>
#include <memory>

#include <absl/synchronization/mutex.h>
#include <grpcpp/grpcpp.h>

#include "base/limits.h"
#include "bench/bench_load.h"
#include "client/channel.h"
#include "etcd/rpc.grpc.pb.h"
#include "riftkv/v1/kv.grpc.pb.h"

namespace rift::bench {
namespace {

namespace v1 = riftkv::v1;

struct CallResult {
  Outcome outcome = Outcome::unknown;
  std::string why;
};

// The server under load.
struct LoadedServer {
  std::string address;
  std::optional<client::Dialer> dialer;  // only for a closed cluster
};

// One of the calls in flight. When it has ended, the slot starts the next one.
class Slot {
 public:
  virtual ~Slot() = default;
  virtual void start(const std::string& key, grpc::CompletionQueue& queue) = 0;
  virtual CallResult judge() = 0;
  Time started;
};

template <class Stub, class RpcRequest, class Answer>
class TypedSlot final : public Slot {
 public:
  using Reader = std::unique_ptr<grpc::ClientAsyncResponseReader<Answer>>;
  using Ask = Reader (Stub::*)(grpc::ClientContext*, const RpcRequest&, grpc::CompletionQueue*);
  using Fill = void (*)(RpcRequest&, const LoadPlan&, const std::string& key);
  using Judge = CallResult (*)(const Answer&);

  TypedSlot(Stub& stub, Ask ask, Fill fill, Judge judge_answer, const LoadPlan& plan, const LoadedServer& server)
      : stub_(stub), ask_(ask), fill_(fill), judge_(judge_answer), plan_(plan), server_(server) {}

  void start(const std::string& key, grpc::CompletionQueue& queue) override {
    request_.Clear();
    fill_(request_, plan_, key);
    context_.emplace();
    if (server_.dialer) server_.dialer->authorize(*context_, server_.address);
    context_->set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(5));
    reader_ = (stub_.*ask_)(&*context_, request_, &queue);
    reader_->Finish(&answer_, &status_, static_cast<Slot*>(this));
  }
  CallResult judge() override {
    if (!status_.ok()) return {Outcome::unknown, status_.error_message()};
    return judge_(answer_);
  }

 private:
  Stub& stub_;
  Ask ask_;
  Fill fill_;
  Judge judge_;
  const LoadPlan& plan_;
  const LoadedServer& server_;
  RpcRequest request_;
  Answer answer_;
  grpc::Status status_;
  std::optional<grpc::ClientContext> context_;
  Reader reader_;
};

void fill_rift(v1::ExecuteRequest& request, const LoadPlan& plan, const std::string& key) {
  v1::Operation& operation = *request.mutable_operation();
  operation.set_keyspace(plan.options->keyspace);
  operation.set_key(key);
  // Both enumerations have the same numbers.
  operation.set_level(static_cast<v1::Level>(plan.options->level));
  if (plan.options->verb == Verb::get && !plan.fill) {
    operation.mutable_get();
  } else {
    operation.mutable_put()->set_value(plan.value);
  }
}

CallResult judge_rift(const v1::ExecuteResponse& response) {
  const v1::Reply& reply = response.reply();
  if (reply.outcome() == v1::OUTCOME_DONE) return {Outcome::done, {}};
  return {reply.outcome() == v1::OUTCOME_NOT_DONE ? Outcome::not_done : Outcome::unknown,
          reply.code() + ": " + reply.why()};
}

void fill_etcd_put(etcdserverpb::PutRequest& request, const LoadPlan& plan, const std::string& key) {
  request.set_key(key);
  request.set_value(plan.value);
}

void fill_etcd_range(etcdserverpb::RangeRequest& request, const LoadPlan& plan, const std::string& key) {
  request.set_key(key);
  request.set_serializable(plan.options->level == Level::one);
}

template <class Answer>
CallResult judge_etcd(const Answer&) {
  return {Outcome::done, {}};
}

class UnaryLoad {
 public:
  UnaryLoad(const LoadPlan& plan, const LoadedServer& server)
      : plan_(plan), server_(server), pacer_(plan, 0, 1, steady_now()) {
    for (std::uint32_t c = 0; c < plan.options->clients; ++c) connect();
    for (std::uint32_t i = 0; i < plan.options->in_flight; ++i) slots_.push_back(make_slot(i % plan.options->clients));
  }

  Result<LoadResult> run() {
    std::size_t open = 0;
    for (const auto& slot : slots_) open += launch(*slot) ? 1 : 0;
    void* tag = nullptr;
    bool ok = false;
    while (open > 0 && queue_.Next(&tag, &ok)) {
      Slot& slot = *static_cast<Slot*>(tag);
      const CallResult result = slot.judge();
      pacer_.ended(slot.started, steady_now(), result.outcome, result.why);
      if (!launch(slot)) --open;
    }
    queue_.Shutdown();
    while (queue_.Next(&tag, &ok)) {
    }
    return pacer_.take_result();
  }

 private:
  void connect() {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // one connection per client
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    // The servers may share their cores with this client, so it turns off what it does not need.
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
    arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    arguments.SetMaxReceiveMessageSize(static_cast<int>(limits::grpc_message_bytes_max));
    const auto channel =
        server_.dialer ? server_.dialer->channel(server_.address)
                       : grpc::CreateCustomChannel(server_.address, grpc::InsecureChannelCredentials(), arguments);
    rift_.push_back(v1::KvService::NewStub(channel));
    etcd_.push_back(etcdserverpb::KV::NewStub(channel));
  }

  std::unique_ptr<Slot> make_slot(std::uint32_t client) {
    if (plan_.options->target != BenchTarget::etcd) {
      using T = TypedSlot<v1::KvService::Stub, v1::ExecuteRequest, v1::ExecuteResponse>;
      return std::make_unique<T>(*rift_[client], &v1::KvService::Stub::AsyncExecute, fill_rift, judge_rift, plan_,
                                 server_);
    }
    using etcdserverpb::KV;
    if (plan_.options->verb == Verb::get && !plan_.fill) {
      using T = TypedSlot<KV::Stub, etcdserverpb::RangeRequest, etcdserverpb::RangeResponse>;
      return std::make_unique<T>(*etcd_[client], &KV::Stub::AsyncRange, fill_etcd_range,
                                 judge_etcd<etcdserverpb::RangeResponse>, plan_, server_);
    }
    using T = TypedSlot<KV::Stub, etcdserverpb::PutRequest, etcdserverpb::PutResponse>;
    return std::make_unique<T>(*etcd_[client], &KV::Stub::AsyncPut, fill_etcd_put,
                               judge_etcd<etcdserverpb::PutResponse>, plan_, server_);
  }

  // Returns false if the load is over.
  bool launch(Slot& slot) {
    slot.started = steady_now();
    const auto key = pacer_.next(slot.started);
    if (key) slot.start(*key, queue_);
    return key.has_value();
  }

  const LoadPlan& plan_;
  const LoadedServer& server_;
  Pacer pacer_;  // one for all connections: number 0 of 1
  std::vector<std::unique_ptr<v1::KvService::Stub>> rift_;
  std::vector<std::unique_ptr<etcdserverpb::KV::Stub>> etcd_;
  grpc::CompletionQueue queue_;
  std::vector<std::unique_ptr<Slot>> slots_;
};

}  // namespace

Result<LoadResult> run_unary_load(const LoadPlan& plan, const std::string& address) {
  LoadedServer server{.address = address, .dialer = {}};
  const char* tls = std::getenv("RIFT_TLS");
  if (plan.options->target == BenchTarget::rift && tls != nullptr && *tls != '\0')
    server.dialer = TRY(client::Dialer::create({}));
  return UnaryLoad(plan, server).run();
}

}  // namespace rift::bench
