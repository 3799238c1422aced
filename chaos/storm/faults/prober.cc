#include "chaos/storm/faults/prober.h"

#include <fmt/format.h>

#include "history/record.h"

namespace rift::chaos::storm {
namespace {

constexpr std::uint64_t first_client = 800'000;  // far above those of the load
constexpr Duration probe_patience = std::chrono::milliseconds(1500);

}  // namespace

load::Clients Prober::clients(const std::string& keyspace, Level level) {
  load::Clients clients;
  clients.keyspace = keyspace;
  clients.level = level;
  clients.timeout = probe_patience;
  return clients;
}

caller::Operation Prober::next_put(const load::Clients& shape, NodeId home, const std::string& key) {
  caller::Operation request = load::request_of(shape, Verb::put, key);
  request.value = Bytes(fmt::format("c{},{}", first_client + home.value(), sequences_[home] + 1));
  return request;
}

void Prober::put(const std::string& keyspace, NodeId through, const std::string& key, Level level, Done done) {
  const load::Clients shape = clients(keyspace, level);
  submit(shape, through, through, next_put(shape, through, key), std::move(done));
}

void Prober::put_abroad(const std::string& keyspace, NodeId home, NodeId through, const std::string& key) {
  const load::Clients shape = clients(keyspace, Level::one);
  submit(shape, home, through, next_put(shape, home, key), [](bool) {});
}

void Prober::get(const std::string& keyspace, NodeId through, const std::string& key) {
  const load::Clients shape = clients(keyspace, Level::one);
  submit(shape, through, through, load::request_of(shape, Verb::get, key), [](bool) {});
}

void Prober::submit(const load::Clients& shape, NodeId home, NodeId through, caller::Operation request, Done done) {
  load::Client client{.id = first_client + home.value(), .node = through, .rng = Rng(1)};
  client.sequence = ++sequences_[home];
  const auto action = std::make_shared<load::Action>(load::single(shape, client, std::move(request)));
  const Time now(world_.now() - start_);
  const auto ticket = recorder_.begin(action->record, now, now);
  store_.submit({.client = client.id, .node = through, .request = action->request},
                [this, action, ticket, done = std::move(done)](const Response& response, Time at) {
                  history::note_answer(action->record, response);
                  recorder_.end(ticket, action->record, at);
                  done(response.outcome == Outcome::done);
                });
}

}  // namespace rift::chaos::storm
