#include "tests/unit/redis/port.h"

#include <algorithm>

#include "redis/words.h"
#include "rows/stored_pages.h"

namespace rift::redis {
namespace {

std::shared_ptr<const topology::Catalog> make_port_map() {
  const topology::Member self{
      .node = NodeId(1), .client_address = {}, .peer_address = {}, .disk = {.high = 1, .low = 1}};
  auto map = MUST(topology::found({.high = 1, .low = 2}, {self}));
  const std::vector<topology::KeyspaceSpec> specs = {
      {.name = "bank", .redis_db = 0},
      {.name = "carts", .mode = Mode::ap, .redis_db = 1},
      {.name = "hits", .mode = Mode::ap, .merge = topology::Merge::counter, .redis_db = 2},
      {.name = "wide", .partitions = 8, .redis_db = 3}};
  for (const auto& spec : specs) map = MUST(topology::create_keyspace(map, spec));
  return std::make_shared<const topology::Catalog>(map);
}

}  // namespace

Port::Port(bool has_bulk, std::size_t reply_bytes) : budget(std::make_shared<ReplyBudget>(reply_bytes)) {
  gateway.on_map(map(), {}, has_bulk);
}

// The map is made once: the fuzzer makes a port for each input.
std::shared_ptr<const topology::Catalog> Port::map() {
  static const auto made = make_port_map();
  return made;
}

PartitionId Port::partition_of(ByteView key) { return topology::place(map()->keyspaces.at("wide"), key).id; }

void Port::run(Duration span) {
  for (const Time end = now.steady + span;;) {
    const Gateway::Output output = gateway.advance(now);
    gateway.check_invariants();
    published.insert(published.end(), output.publications.begin(), output.publications.end());
    std::vector<Response> responses;
    for (const Request& request : output.requests) {
      requests.push_back(request);
      const auto instead = intercept ? intercept(request) : std::nullopt;
      if (!instead && request.verb == Verb::watch) {
        watches[request.id] = request;
      } else {
        responses.push_back(instead ? *instead : execute(request));
      }
    }
    for (const RequestId id : output.cancelled) watches.erase(id);
    for (auto& [id, watch] : watches) {
      const Revision changed = keys[watch.key].revision;
      if (changed < watch.operands->revision) continue;
      watch.operands->revision = next(changed);
      Response& response = responses.emplace_back();
      response.id = id;
      response.more = true;
      response.results = Results{.revision = changed, .events = {{.revision = changed}}};
    }
    if (responses.empty() && output.wake_at > end) return;
    if (responses.empty()) now.steady = std::max(now.steady, output.wake_at);
    gateway.on_responses(std::move(responses), now);
  }
}

std::string Port::read(SessionId id) { return gateway.session(id).take_output(); }

std::string Port::ask(SessionId id, const std::string& lines, Duration span) {
  if (!lines.empty()) send(id, lines + "\n");
  run(span);
  std::string text = read(id);
  std::erase(text, '\r');
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text.substr(0, text.empty() ? 0 : text.size() - 1);
}

Item Port::run_step(const Step& step) {
  Stored& stored = keys[step.key];
  if (step.verb == Verb::increment) {
    const std::int64_t before = to_integer(stored.value.value_or("0")).value_or(0);
    stored.value = std::to_string(add_integers(before, step.delta).value_or(before));
  }
  if (step.verb == Verb::put) stored.value = step.value;
  if (step.verb != Verb::get && stored.value) stored.revision = revision_ = next(revision_);
  if (step.verb == Verb::del) stored.value.reset();
  if (step.verb != Verb::get && !step.keeps_ttl) stored.ttl = step.ttl;
  return {.key = step.key,
          .found = stored.value.has_value(),
          .value = stored.value.value_or(""),
          .version = {.modify_revision = stored.revision},
          .ttl = step.tells_ttl ? stored.ttl : Duration()};
}

Results Port::run_bulk(const Operands& operands) {
  std::map<Bytes, Bytes> heads;
  for (const Step& step : operands.then_steps) {
    const auto read = std::ranges::find(operands.read_at, partition_of(step.key), &TxnPart::partition);
    const Revision since = read != operands.read_at.end() ? read->revision : operands.revision;
    if (step.is_checked && keys[step.key].revision > since) return {};
    heads[step.key] = keys[step.key].rows;
  }
  rows::StoredPages pages([&](const std::string& name) { return std::optional(pages_.at(name)); }, SIZE_MAX);
  Results results{.succeeded = true};
  for (Step step : operands.then_steps) {
    step.tells_ttl = true;
    Item& item = results.items.emplace_back(run_step(step));
    item.rows = heads[step.key];
    if (step.verb == Verb::get && !step.rows.empty()) item = {.value = pages_.at(step.rows)};
    if (step.verb == Verb::get) continue;
    rows::Tree tree =
        pages.open(step.rows_of.empty() ? rows::Head{++trees_} : MUST(rows::decode_head(heads.at(step.rows_of))));
    for (const rows::Splice& splice : MUST(rows::decode_splices(step.rows))) MUST(tree.apply(splice));
    const rows::Tree::Saved saved = tree.save();
    for (const auto& [id, page] : saved.pages) pages_[rows::page_name(saved.garbage.tree, id)] = page;
    keys[step.key].rows = saved.head;
    keys[step.key].revision = revision_ = next(revision_);
  }
  results.revision = revision_;
  return results;
}

Results Port::run_steps(const Operands& operands) {
  if (operands.is_bulk) return run_bulk(operands);
  Results results;
  results.succeeded = std::all_of(operands.compares.begin(), operands.compares.end(), [&](const Compare& compare) {
    const Stored& stored = keys[compare.key];
    if (compare.condition.kind == Condition::Kind::absent) return !stored.value;
    return stored.value && stored.revision.value() == compare.condition.version;
  });
  if (!results.succeeded) return results;
  for (const Step& step : operands.then_steps) results.items.push_back(run_step(step));
  return results;
}

Response Port::execute(const Request& request) {
  if (const auto valid = validate(request); !valid) return refuse(request.id, valid.error().code, valid.error().detail);
  Response response;
  response.id = request.id;
  response.receipt.index = LogIndex(1);
  const Operands operands = request.operands ? *request.operands : Operands();
  for (const Step& step : operands.then_steps) {
    if (request.keyspace == "wide" && !step.rows_of.empty() && partition_of(step.rows_of) != partition_of(step.key))
      return refuse(request.id, Code::invalid, "the rows are in another partition");
  }
  if (is_single(request.verb) || request.verb == Verb::increment) {
    const Item item = run_step({.verb = request.verb,
                                .key = request.key,
                                .value = request.value,
                                .delta = operands.delta,
                                .ttl = operands.ttl});
    response.found = item.found;
    response.value = item.value;
  } else if (request.op) {
    const auto [recorded, is_new] = executed_.try_emplace({request.op->client, request.op->sequence});
    if (is_new) recorded->second = run_steps(operands);
    response.results = recorded->second;
  } else {
    response.results = run_steps(operands);  // scans and range deletes find nothing
  }
  return response;
}

}  // namespace rift::redis
