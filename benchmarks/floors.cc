// What gRPC and RocksDB cost by themselves, without RiftKV. scripts/bench_compare runs both.
//   floors grpc ADDRESS                 answers each KvService.Execute at once, on one thread
//   floors rocksdb FOLDER BATCH SECONDS writes batches of 100-byte values, and syncs after each
#include <algorithm>
#include <chrono>
#include <ctime>
#include <deque>
#include <optional>

#include <absl/synchronization/mutex.h>
#include <fmt/core.h>
#include <grpcpp/grpcpp.h>
#include <rocksdb/db.h>

#include "api/settings.h"
#include "base/rng.h"
#include "engine/open.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "server/allocator.h"

namespace {

namespace v1 = riftkv::v1;
using Clock = std::chrono::steady_clock;

// Serves one call after another.
class Slot {
 public:
  Slot(v1::KvService::AsyncService& service, grpc::ServerCompletionQueue& queue) : service_(service), queue_(queue) {
    response_.mutable_reply()->set_outcome(v1::OUTCOME_DONE);
    response_.mutable_reply()->set_value(std::string(100, 'v'));
  }
  void go_on() {
    is_accepting_ = !is_accepting_;
    if (!is_accepting_) return writer_->Finish(response_, grpc::Status::OK, this);
    writer_.reset();
    writer_.emplace(&context_.emplace());
    service_.RequestExecute(&*context_, &request_, &*writer_, &queue_, &queue_, this);
  }

 private:
  v1::KvService::AsyncService& service_;
  grpc::ServerCompletionQueue& queue_;
  v1::ExecuteRequest request_;
  v1::ExecuteResponse response_;
  std::optional<grpc::ServerContext> context_;
  std::optional<grpc::ServerAsyncResponseWriter<v1::ExecuteResponse>> writer_;
  bool is_accepting_ = false;
};

// With the settings of a node.
int serve_empty(const std::string& address) {
  ::setenv("GRPC_POLL_STRATEGY", "poll", /*overwrite=*/0);
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  v1::KvService::AsyncService service;
  grpc::ServerBuilder builder;
  rift::api::configure(builder);
  builder.AddListeningPort(address, grpc::InsecureServerCredentials()).RegisterService(&service);
  const auto queue = builder.AddCompletionQueue();
  const auto server = builder.BuildAndStart();
  if (server == nullptr) return 1;
  std::deque<Slot> slots;
  for (int i = 0; i < 2048; ++i) slots.emplace_back(service, *queue).go_on();
  void* tag = nullptr;
  for (bool ok = false; queue->Next(&tag, &ok);) static_cast<Slot*>(tag)->go_on();
  return 0;
}

int write_batches(const std::string& folder, std::size_t batch_size, std::chrono::duration<double> duration) {
  rocksdb::Options options;
  options.create_if_missing = true;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  std::unique_ptr<rocksdb::DB> db;
  rocksdb::Status status =
      rift::engine::open_rocksdb({options, folder, {{rocksdb::kDefaultColumnFamilyName, options}}}, handles, db);
  for (auto* handle : handles) db->DestroyColumnFamilyHandle(handle);
  rocksdb::WriteOptions synced;
  synced.sync = true;
  rift::Rng rng(1);
  const std::string value(100, 'v');
  std::vector<double> latencies_us;
  const std::clock_t cpu_before = std::clock();
  const auto begin = Clock::now();
  auto now = begin;
  do {
    rocksdb::WriteBatch batch;
    for (std::size_t i = 0; i < batch_size; ++i) batch.Put(fmt::format("bench/{:010}", rng.below(10'000)), value);
    if (status.ok()) status = db->Write(synced, &batch);
    const auto before = std::exchange(now, Clock::now());
    latencies_us.push_back(std::chrono::duration<double, std::micro>(now - before).count());
  } while (status.ok() && now - begin < duration);
  if (!status.ok()) {
    fmt::print(stderr, "{}\n", status.ToString());
    return 1;
  }
  std::sort(latencies_us.begin(), latencies_us.end());
  const auto operations = static_cast<double>(latencies_us.size() * batch_size);
  fmt::print(R"({{"ops_per_s": {}, "p50_us": {}, "p99_us": {}, "cpu_us": {}}})",
             operations / std::chrono::duration<double>(now - begin).count(), latencies_us[latencies_us.size() / 2],
             latencies_us[latencies_us.size() * 99 / 100],
             1e6 * static_cast<double>(std::clock() - cpu_before) / CLOCKS_PER_SEC / operations);
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() == 2 && words[0] == "grpc") return serve_empty(words[1]);
  if (words.size() == 4 && words[0] == "rocksdb" && std::atoi(words[2].c_str()) > 0)
    return write_batches(words[1], std::stoul(words[2]), std::chrono::duration<double>(std::atof(words[3].c_str())));
  fmt::print(stderr, "usage: floors grpc ADDRESS | floors rocksdb FOLDER BATCH SECONDS\n");
  return 1;
}
