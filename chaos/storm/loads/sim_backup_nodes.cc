#include "chaos/storm/loads/sim_backup_nodes.h"

#include "base/node_list.h"

namespace rift::chaos::storm {
namespace {

constexpr SinkId backup_sink{700'000};  // no other client uses it
constexpr Duration backup_call_limit = std::chrono::milliseconds(20);

}  // namespace

SimBackupNodes::SimBackupNodes(sim::Cluster& cluster, Duration operation_limit)
    : cluster_(cluster),
      operation_limit_(operation_limit),
      client_(cluster.world(), cluster.nodes(), {.sink = backup_sink, .pinned = {}, .caller = {}}) {}

template <class T>
Result<T> SimBackupNodes::call(NodeId id, std::function<void(Admin&, Admin::Done<T>)> verb) {
  sim::SimNode& node = cluster_.node(id);
  if (!node.is_up() || !holds(reached_, id)) return fail(Code::unreachable, "no connection");
  const auto answer = std::make_shared<std::optional<Result<T>>>();
  node.executor().post([&node, verb = std::move(verb), answer] {
    verb(node.admin(), [answer](Result<T> result) { answer->emplace(std::move(result)); });
  });
  if (!cluster_.wait([&] { return answer->has_value(); }, backup_call_limit)) return fail(Code::timeout, "no answer");
  return std::move(**answer);
}

Result<void> SimBackupNodes::connect(NodeId first, bool is_behind_cut) {
  reached_ = is_behind_cut ? cluster_.status(first).reachable : cluster_.ids();
  catalog_ = std::make_shared<const topology::Catalog>(TRY(call<topology::Catalog>(first, &Admin::catalog)));
  client_.observe(catalog_);
  return {};
}

Result<topology::Catalog> SimBackupNodes::catalog_of(const topology::Member& member) {
  return call<topology::Catalog>(member.node, &Admin::catalog);
}

Result<DumpPage> SimBackupNodes::dump(const topology::Member& member, const DumpRequest& request) {
  return call<DumpPage>(member.node,
                        [request](Admin& admin, Admin::Done<DumpPage> done) { admin.dump(request, std::move(done)); });
}

Result<std::vector<Response>> SimBackupNodes::execute(std::vector<caller::Operation> operations) {
  std::vector<Response> responses(operations.size());
  for (std::size_t i = 0; i < operations.size(); ++i) {
    operations[i].deadline = operation_limit_;
    client_.submit(std::move(operations[i]),
                   [&responses, i](caller::Completion done) { responses[i] = std::move(done.response); });
  }
  const bool have_ended = cluster_.wait([this] { return client_.open_count() == 0; }, std::chrono::minutes(1));
  ASSERT(have_ended);
  for (const Response& response : responses) {
    if (response.outcome != Outcome::done) return fail(response.code, response.why);
  }
  return responses;
}

}  // namespace rift::chaos::storm
