#include "backup/node_dump.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::backup {

Result<std::shared_ptr<NodeDump>> NodeDump::begin(const topology::Catalog& catalog, NodeId node, DumpRequest request,
                                                  Nodes& nodes) {
  const topology::Member* member = catalog.member(node);
  if (member == nullptr) return fail(Code::wrong_node, to_string(node) + " is no longer a member");
  auto dump = std::make_shared<NodeDump>(nodes, *member, std::move(request));
  TRY(dump->fetch());
  return dump;
}

Result<std::optional<Record>> NodeDump::next(const std::function<void()>& on_step) {
  while (true) {
    if (on_step) on_step();
    if (taken_ < page_.records.size()) return std::move(page_.records[taken_++]);
    if (page_.next.empty()) return std::nullopt;
    TRY(fetch());
  }
}

// Reads the first page again, which nodes of every release understand.
void NodeDump::keep_alive(Time now) {
  if (page_.next.empty() || now - fetched_at_ < keep_alive_interval) return;
  fetched_at_ = now;
  DumpRequest again = request_;
  again.cursor.clear();
  static_cast<void>(nodes_.dump(member_, again));
}

Result<void> NodeDump::fetch() {
  auto page = nodes_.dump(member_, request_);
  page_.next.clear();
  if (!page) return fail(page.error().code, fmt::format("{}: {}", to_string(node()), page.error().detail));
  page_ = std::move(*page);
  taken_ = 0;
  fetched_at_ = nodes_.now();
  request_.dump = page_.dump;
  request_.cursor = page_.next;
  return {};
}

caller::Operation read_by_majority(const topology::Keyspace& keyspace, Verb verb) {
  return {.keyspace = keyspace.name, .verb = verb, .level = Level::majority, .restores = keyspace.is_restoring};
}

caller::Operation barrier_read(const topology::Keyspace& keyspace, const topology::Partition& partition) {
  caller::Operation scan = read_by_majority(keyspace, Verb::scan);
  scan.partition = partition.id;
  // No key is in this range, so the read waits for no intent.
  scan.operands = Operands{.range_end = Bytes(std::string(1, '\0')), .keys_max = 1, .keys_only = true};
  return scan;
}

std::vector<NodeId> sources_after(const Response& barrier, const topology::Partition& partition) {
  std::vector<NodeId> sources = partition.owners;
  std::erase(sources, barrier.receipt.served_by);
  sources.insert(sources.begin(), barrier.receipt.served_by);
  return sources;
}

// The revision is not enough, because a prepare takes none.
bool has_reached(const DumpPage& page, const Response& barrier) {
  if (page.position && page.position->index < barrier.receipt.index) return false;
  return barrier.results && page.revision >= barrier.results->revision;
}

Result<std::shared_ptr<NodeDump>> begin_current_dump(Nodes& nodes, const topology::Keyspace& keyspace,
                                                     const topology::Partition& partition, DumpAction action) {
  const Response barrier = TRY(nodes.execute({barrier_read(keyspace, partition)})).front();
  const DumpRequest request{.keyspace = keyspace.name, .partition = partition.id, .action = action};
  std::optional<Error> first_error;
  for (const NodeId node : sources_after(barrier, partition)) {
    auto dump = NodeDump::begin(*nodes.catalog(), node, request, nodes);
    if (dump && has_reached((*dump)->page(), barrier)) return dump;
    if (!first_error) first_error = dump ? Error{Code::not_ready, to_string(node) + " lags behind"} : dump.error();
  }
  return Failed(*first_error);
}

Failed failure_in(const topology::Keyspace& keyspace, const topology::Partition& partition, const Error& error) {
  return fail(error.code, fmt::format("{}: {}", topology::partition_name(keyspace, partition), error.detail));
}

Error open_intent_error(const topology::Keyspace& keyspace, const DumpPosition& position) {
  const auto home = std::ranges::find(keyspace.partitions, position.intent_home, &topology::Partition::id);
  return {Code::not_ready, fmt::format("a transaction is still open, and waits for {}; run `rift doctor`",
                                       home != keyspace.partitions.end() ? topology::partition_name(keyspace, *home)
                                                                         : "its home partition")};
}

}  // namespace rift::backup
