// One client asks for many large answers at once, through each call. The memory of a node must stay
// bounded, and every answer must be true.
#include <atomic>
#include <iostream>
#include <thread>

#include "tests/integration/program.h"
#include "tests/integration/raw.h"

namespace rift::burst_test {
namespace {

using test::eventually;
using test::Nodes;
using test::Raw;

namespace v1 = riftkv::v1;

constexpr std::size_t keys = 32;
constexpr int gets = 1000;
constexpr int sdk_gets = 300;  // each must get its value
// How much the memory of a node may grow: by the answers that it holds, and by what gRPC and the
// allocator keep of them.
constexpr std::size_t growth_bytes_max = 500 * limits::mebi;

std::size_t memory_of(int pid, const std::string& what) {
  std::ifstream file("/proc/" + std::to_string(pid) + "/status");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(what + ":")) return std::stoul(line.substr(what.size() + 1)) * limits::kibi;
  }
  return 0;
}

class Burst : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    nodes_ = std::make_unique<Nodes>(3);
    nodes_->create({.name = "bank", .mode = Mode::cp});
    nodes_->lead_from_first_owner("bank");
    nodes_->create({.name = "carts", .mode = Mode::ap, .partitions = 1});
    const auto client = nodes_->client();
    for (const std::string keyspace : {"bank", "carts"}) {
      for (std::size_t i = 0; i < keys; ++i)
        MUST_BE_DONE(client->put(keyspace, key(i), std::string(limits::value_bytes_max, 'v'), {.level = Level::all}));
    }
  }
  static void MUST_BE_DONE(const Answer& answer) { ASSERT_TRUE(answer.is_done()) << test::describe(answer); }
  static void TearDownTestSuite() { nodes_.reset(); }
  static std::string key(std::size_t i) { return "key" + std::to_string(i % keys); }

  // begin() notes the peak memory of each node. growth() returns the largest increase since then.
  void begin() {
    for (const int pid : nodes_->pids()) {
      std::ofstream("/proc/" + std::to_string(pid) + "/clear_refs") << 5;  // resets VmHWM
      before_.push_back(memory_of(pid, "VmHWM"));
    }
  }
  std::size_t growth() const {
    std::size_t most = 0;
    const auto pids = nodes_->pids();
    for (std::size_t i = 0; i < pids.size(); ++i) {
      const std::size_t now = memory_of(pids[i], "VmHWM");
      most = std::max(most, now > before_[i] ? now - before_[i] : 0);
    }
    return most;
  }
  void TearDown() override {
    EXPECT_LT(growth() / limits::mebi, growth_bytes_max / limits::mebi) << "MiB";
    std::cout << "the largest node grew by " << growth() / limits::mebi << " MiB\n";
  }

  void expect_all_by(Client& client, const std::string& keyspace, Level level) {
    std::atomic<int> done{0};
    std::atomic<int> ended{0};
    for (int i = 0; i < sdk_gets; ++i) {
      client.submit(
          {.keyspace = keyspace, .verb = Verb::get, .level = level, .key = Bytes(key(static_cast<std::size_t>(i)))},
          [&](const Answer& answer) {
            if (answer.is_done() && answer.value.size() == limits::value_bytes_max) ++done;
            ++ended;
          });
    }
    EXPECT_TRUE(eventually([&] { return ended == sdk_gets; }));
    EXPECT_EQ(done, sdk_gets);
  }

  static std::unique_ptr<Nodes> nodes_;
  std::vector<std::size_t> before_;
};

std::unique_ptr<Nodes> Burst::nodes_;

TEST_F(Burst, TheSdkIsServedWhole) {
  begin();
  expect_all_by(*nodes_->client(), "bank", Level::majority);
  expect_all_by(*nodes_->client(), "carts", Level::majority);
  expect_all_by(*nodes_->client(), "carts", Level::one);
}

TEST_F(Burst, TheSdkIsServedWholeThroughANodeThatForwards) {
  begin();
  const auto client = nodes_->client_of(nodes_->follower("bank"));
  expect_all_by(*client, "bank", Level::all);  // only the leader serves this level
}

// Returns whether the reply has the value. If not, it must be a refusal after which the client may
// ask again.
bool is_served(const v1::Reply& reply) {
  const std::string& value = reply.results().items_size() == 1 ? reply.results().items(0).value() : reply.value();
  const bool is_done = reply.outcome() == v1::OUTCOME_DONE && value.size() == limits::value_bytes_max;
  const bool is_refused = reply.outcome() == v1::OUTCOME_NOT_DONE &&
                          (reply.code() == "overloaded" || reply.code() == "too_large" || reply.code() == "no_leader");
  EXPECT_TRUE(is_done || is_refused) << reply.code() << " " << reply.why();
  return is_done;
}

// Makes the i-th operation of a burst.
using Make = std::function<v1::Operation(const std::string& keyspace, int i)>;

// Sends all calls at once, which the SDK never does.
void expect_calls_served_or_refused(const std::string& address, const std::string& keyspace, const Make& make) {
  Raw raw(address);
  struct Call {
    grpc::ClientContext context;
    v1::ExecuteResponse response;
    grpc::Status status;
    std::unique_ptr<grpc::ClientAsyncResponseReader<v1::ExecuteResponse>> reader;
  };
  grpc::CompletionQueue queue;
  std::atomic<int> ended{0};
  std::atomic<int> done{0};
  const auto read = [&] {
    void* tag = nullptr;
    for (bool ok = false; queue.Next(&tag, &ok);) {
      const std::unique_ptr<Call> call(static_cast<Call*>(tag));
      EXPECT_TRUE(call->status.ok()) << call->status.error_message();
      if (call->status.ok() && is_served(call->response.reply())) ++done;
      if (++ended == gets) queue.Shutdown();
    }
  };
  // Several threads, so that the node's pings are answered in time on a busy machine.
  std::vector<std::thread> readers;
  for (int i = 0; i < 4; ++i) readers.emplace_back(read);
  for (int i = 0; i < gets; ++i) {
    auto* call = new Call();
    Raw::set_deadline(call->context);
    v1::ExecuteRequest request;
    *request.mutable_operation() = make(keyspace, i);
    call->reader = raw.kv().AsyncExecute(&call->context, request, &queue);
    call->reader->Finish(&call->response, &call->status, call);
  }
  for (std::thread& reader : readers) reader.join();
  EXPECT_GT(done, 0);
}

void expect_pipe_served_or_refused(const std::string& address, const std::string& keyspace, const Make& make) {
  Raw raw(address);
  grpc::ClientContext context;
  Raw::set_deadline(context);
  const auto stream = raw.kv().Pipe(&context);
  v1::PipeRequest request;
  for (int i = 0; i < gets; ++i) {
    request.add_ids(static_cast<std::uint64_t>(i + 1));
    *request.add_operations() = make(keyspace, i);
  }
  ASSERT_TRUE(stream->Write(request));
  int ended = 0;
  int done = 0;
  v1::PipeResponse response;
  while (ended < gets && stream->Read(&response)) {
    for (const v1::Reply& reply : response.replies()) {
      ++ended;
      done += is_served(reply) ? 1 : 0;
    }
  }
  EXPECT_EQ(ended, gets);
  EXPECT_GT(done, 0);
  stream->WritesDone();
  while (stream->Read(&response)) continue;
  stream->Finish();
}

v1::Operation get(const std::string& keyspace, int i) {
  return test::get(keyspace, "key" + std::to_string(static_cast<std::size_t>(i) % keys));
}

TEST_F(Burst, UnaryCallsAreServedOrRefused) {
  begin();
  expect_calls_served_or_refused(nodes_->node(nodes_->next_leader("bank")).listen, "bank", get);
}

TEST_F(Burst, APipeIsServedOrRefused) {
  begin();
  for (const std::string keyspace : {"bank", "carts"})
    expect_pipe_served_or_refused(nodes_->node(nodes_->next_leader("bank")).listen, keyspace, get);
}

// Makes a scan, a multi-get of one value, or a multi-get of so many values that it is refused.
v1::Operation of_many_keys(const std::string& keyspace, int i) {
  v1::Operation operation = get(keyspace, i);
  if (i % 3 == 0) {
    operation.clear_key();  // scan from the first key
    operation.mutable_scan();
  } else if (i % 3 == 1) {
    operation.mutable_multi_get()->add_keys(operation.key());
  } else {
    for (std::size_t k = 0; k < keys; ++k) operation.mutable_multi_get()->add_keys("key" + std::to_string(k));
  }
  return operation;
}

TEST_F(Burst, ScansAndMultiGetsAreServedOrRefused) {
  begin();
  const std::string leader = nodes_->node(nodes_->next_leader("bank")).listen;
  for (const std::string keyspace : {"bank", "carts"}) {
    expect_calls_served_or_refused(leader, keyspace, of_many_keys);
    expect_pipe_served_or_refused(leader, keyspace, of_many_keys);
  }
  const auto forwarded = [](const std::string& keyspace, int i) {
    v1::Operation operation = of_many_keys(keyspace, i);
    operation.set_level(v1::LEVEL_ALL);  // only the leader serves this level
    return operation;
  };
  expect_calls_served_or_refused(nodes_->node(nodes_->follower("bank")).listen, "bank", forwarded);
}

}  // namespace
}  // namespace rift::burst_test
