#include "chaos/lab/traffic.h"

#include <fmt/core.h>

#include "history/record.h"

namespace rift::chaos::lab {
namespace {

constexpr std::uint32_t shared_keys = 8;
constexpr std::uint64_t operations_per_cart = 16;
// If this process has stood still, the operations of that time are left out.
constexpr Duration lag_max = std::chrono::milliseconds(100);

}  // namespace

struct Traffic::Open {
  load::Action action;
  history::Operation& judged;
};

Traffic::Traffic(Options options, load::Store& store, Judge& judge)
    : options_(std::move(options)), store_(store), judge_(judge) {
  for (std::size_t keyspace = 0; keyspace < options_.keyspaces.size(); ++keyspace) {
    auto& clients = clients_.emplace_back();
    for (const NodeId node : options_.nodes)
      clients.push_back({.id = node.value(), .node = node, .rng = Rng(node.value())});
  }
}

// Operations are evenly spaced, and so are those on one key. So clients seldom race while the
// network is quick, and what is lost is lost to a fault.
Time Traffic::run_due(const Settings& settings, Time now) {
  if (settings.rate <= 0) return Time::max();
  const auto period = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(1 / settings.rate));
  last_due_ = std::max(last_due_, now - period - lag_max);
  for (; last_due_ + period <= now; last_due_ += period, ++count_) {
    for (std::size_t i = 0; i < options_.keyspaces.size(); ++i)
      start(i, settings.levels.at(options_.keyspaces[i].name), now);
  }
  return last_due_ + period;
}

void Traffic::start(std::size_t keyspace, const Levels& levels, Time now) {
  const topology::KeyspaceSpec& spec = options_.keyspaces[keyspace];
  load::Clients shape{
      .keyspace = spec.name, .mode = spec.mode, .merge = spec.merge, .level = levels.write, .read_level = levels.read};
  const std::uint64_t nodes = options_.nodes.size();
  const std::vector<load::Workload> workloads = workloads_of(spec);
  const load::Workload workload = workloads[count_ / nodes % workloads.size()];
  const std::uint64_t of_kind = count_ / nodes / workloads.size() * nodes + count_ % nodes;
  // Each remainder occurs once among the operations of a cart.
  shape.next_item = [of_kind](std::uint64_t) { return of_kind % operations_per_cart; };
  load::Action action = load::next_action(workload, shape, clients_[keyspace][count_ % nodes], Time(), false);
  // Replaces the random key of the workload: here the keys take turns, and their window moves on.
  const bool is_register = workload == load::Workload::reg;
  const std::uint64_t first = is_register ? count_ / key_life_operations * shared_keys : of_kind / operations_per_cart;
  action.record.key = fmt::format("{}{}:{}", options_.key_prefix, is_register ? "value" : to_string(workload),
                                  first + of_kind % shared_keys);
  action.record.scheduled = action.record.invoke = now;
  history::Operation& judged = judge_.begin(action.record, spec.mode, spec.merge);
  send(std::make_shared<Open>(Open{std::move(action), judged}));
}

void Traffic::send(const std::shared_ptr<Open>& open) {
  load::Action& action = open->action;
  action.request.key = Bytes(action.record.key.view());
  const load::Ask ask{.client = action.record.client, .node = action.record.node, .request = action.request};
  store_.submit(ask, [this, open](const Response& response, Time now) {
    history::Operation& record = open->action.record;
    if (!open->action.next) {
      history::note_answer(record, response);
    } else if (auto next = open->action.next(response, record)) {
      open->action.request = std::move(*next);
      return send(open);
    }
    record.index = record.process = open->judged.index;
    record.complete = now;
    open->judged = record;
    options_.on_end({.op = open->judged,
                     .request = open->action.request,
                     .response = response,
                     .missed = judge_.end(open->judged, response.version)});
  });
}

}  // namespace rift::chaos::lab
