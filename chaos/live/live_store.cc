#include "chaos/live/live_store.h"

namespace rift::chaos::live {
namespace {

constexpr auto connect_limit = std::chrono::seconds(10);

bool is_older(const Version& a, const Version& b) {
  const auto rank = [](const Version& v) { return std::tuple(v.hlc, v.dot_node, v.dot_incarnation, v.dot_sequence); };
  return rank(a) < rank(b);
}

}  // namespace

Result<std::unique_ptr<LiveStore>> LiveStore::connect(const std::map<NodeId, std::string>& endpoints, Options options,
                                                      Mailbox& mailbox, const RunClock& clock) {
  auto store = std::unique_ptr<LiveStore>(new LiveStore(options, mailbox, clock));
  for (const auto& [node, endpoint] : endpoints) {
    store->clients_[node] = TRY(Client::connect({.endpoints = {endpoint},
                                                 .pin = endpoint,
                                                 .connect_deadline = connect_limit,
                                                 .exactly_once = options.retries,
                                                 .retry = options.retries}));
  }
  if (options.unpinned) {
    // It stands for many clients, so it must not prefer one node.
    ClientOptions unpinned{.endpoints = {},
                           .connect_deadline = connect_limit,
                           .exactly_once = options.retries,
                           .retry = options.retries,
                           .prefers_one_node = false};
    for (const auto& [node, endpoint] : endpoints) unpinned.endpoints.push_back(endpoint);
    store->clients_[NodeId()] = TRY(Client::connect(std::move(unpinned)));
  }
  return store;
}

void LiveStore::submit(const load::Ask& ask, Done done) {
  const auto client = clients_.find(ask.node);
  if (client == clients_.end()) {
    done(refuse({}, Code::unreachable, "no client is pinned to " + to_string(ask.node)), clock_.now());
    return;
  }
  caller::Operation request = ask.request;
  const bool has_token = options_.tokens && (is_single(request.verb) || is_update(request.verb));
  const std::tuple session(ask.client, request.keyspace, request.key.to_string());
  if (has_token) request.seen = seen_[session], request.mints_token = true;
  client->second->submit(
      std::move(request), [this, has_token, session, done = std::move(done)](const rift::Answer& reply) {
        const Time now = clock_.now();
        mailbox_.post([this, has_token, session, reply, done, now] {
          const bool is_newer = has_token && reply.outcome == Outcome::done && is_older(seen_[session], reply.version);
          if (is_newer) seen_[session] = reply.version;
          done(reply, now);
        });
      });
}

}  // namespace rift::chaos::live
