// The pipe shape: uses the SDK, which sends operations in batches. Each client keeps its share of
// the operations in flight.
#include <future>

#include "bench/bench_load.h"
#include "client/client.h"

namespace rift::bench {
namespace {

// The closed loop of one client. Only that client's own thread uses pacer_ and open_ after start().
class PipeLoad {
 public:
  PipeLoad(const LoadPlan& plan, std::unique_ptr<Client> client, std::uint32_t number, std::uint32_t in_flight)
      : plan_(plan),
        client_(std::move(client)),
        pacer_(plan, number, plan.options->clients, steady_now()),
        value_(plan.value),
        open_(in_flight) {}

  // The first gets only bring the loop to the client's thread.
  void start() {
    const std::uint32_t count = open_;
    for (std::uint32_t i = 0; i < count; ++i) {
      client_->submit(operation("bench/start", Verb::get), [this](const Answer&) { launch(); });
    }
  }
  LoadResult wait() {
    over_.get_future().wait();
    client_.reset();
    return pacer_.take_result();
  }

 private:
  caller::Operation operation(std::string key, Verb verb) {
    caller::Operation operation;
    operation.keyspace = plan_.options->keyspace;
    operation.verb = verb;
    operation.level = plan_.options->level;
    operation.key = Bytes(std::move(key));
    if (verb == Verb::put) operation.value = value_;
    return operation;
  }

  void launch() {
    const Time started = steady_now();
    auto key = pacer_.next(started);
    if (!key) {
      if (--open_ == 0) over_.set_value();
      return;
    }
    client_->submit(operation(std::move(*key), plan_.fill ? Verb::put : plan_.options->verb),
                    [this, started](const Answer& answer) {
                      pacer_.ended(started, steady_now(), answer.outcome, answer.why);
                      launch();
                    });
  }

  const LoadPlan& plan_;
  std::unique_ptr<Client> client_;
  Pacer pacer_;
  Bytes value_;
  std::uint32_t open_;  // operations in flight
  std::promise<void> over_;
};

}  // namespace

Result<LoadResult> run_pipe_load(const LoadPlan& plan) {
  const BenchOptions& options = *plan.options;
  // Connect all clients first, because each load starts its clock in its constructor.
  std::vector<std::unique_ptr<Client>> clients;
  for (std::uint32_t c = 0; c < options.clients; ++c)
    clients.push_back(TRY(Client::connect({.endpoints = options.endpoints, .region = options.region})));
  std::vector<std::unique_ptr<PipeLoad>> loads;
  for (std::uint32_t c = 0; c < options.clients; ++c) {
    // At least 1, by check(): wait() would never return for a client without operations.
    const std::uint32_t share = options.in_flight / options.clients + (c < options.in_flight % options.clients ? 1 : 0);
    loads.push_back(std::make_unique<PipeLoad>(plan, std::move(clients[c]), c, share));
  }
  for (const auto& load : loads) load->start();
  LoadResult all;
  for (const auto& load : loads) all.merge(load->wait());
  return all;
}

}  // namespace rift::bench
