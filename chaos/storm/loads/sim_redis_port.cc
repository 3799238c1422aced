#include "chaos/storm/loads/sim_redis_port.h"

#include <sstream>

namespace rift::chaos::storm {
namespace {

constexpr SinkId redis_sink{700'001};  // no other client uses it

}  // namespace

class SimRedisPort::Sink final : public ReplySink {
 public:
  explicit Sink(SimRedisPort& port) : port_(port) {}
  void deliver(std::vector<Response> responses) override {
    if (!port_.node_.fuse().step()) return;
    port_.world_.after(std::chrono::microseconds(50), [&port = port_, responses = std::move(responses)] {
      for (const Response& response : responses) {
        const auto own = port.submitted_.extract(response.id);
        own ? own.mapped()(response) : port.gateway_.on_responses({response}, port.now());
      }
      port.advance();
    });
  }

 private:
  SimRedisPort& port_;
};

SimRedisPort::SimRedisPort(sim::Cluster& cluster, NodeId id, std::shared_ptr<const topology::Catalog> map,
                           bool has_bulk)
    : world_(cluster.world()), node_(cluster.node(id)), life_(node_.life()), gateway_(id, world_.random().next()) {
  gateway_.on_map(std::move(map), {}, has_bulk);
  node_.executor().post([this] { node_.requests().attach(redis_sink, std::make_unique<Sink>(*this)); });
}

void SimRedisPort::send(redis::SessionId session, const std::string& commands, Done done) {
  waiting_[session].done = std::move(done);
  gateway_.session(session).receive(commands + "\nPING\n");  // its reply marks the end
  advance();
}

void SimRedisPort::submit(Request request, std::function<void(const Response&)> done) {
  request.id = RequestId(++last_id_);
  submitted_[request.id] = std::move(done);
  node_.executor().post([this, request = std::move(request)] { node_.requests().submit(redis_sink, {request}); });
}

void SimRedisPort::advance() {
  if (!is_up()) return;
  redis::Gateway::Output output = gateway_.advance(now());
  gateway_.check_invariants();
  if (!output.requests.empty())
    node_.executor().post(
        [this, requests = std::move(output.requests)] { node_.requests().submit(redis_sink, requests); });
  if (!output.cancelled.empty())
    node_.executor().post([this, ids = std::move(output.cancelled)] { node_.requests().cancel(redis_sink, ids); });
  if (output.wake_at != Time::max() && std::exchange(timer_, output.wake_at) != output.wake_at)
    world_.at(std::max(timer_, world_.now()), [this] { advance(); });
  for (const redis::SessionId id : output.changed) collect(id);
}

void SimRedisPort::collect(redis::SessionId id) {
  if (!waiting_.contains(id)) return;
  std::string& replies = waiting_.at(id).replies;
  replies += gateway_.session(id).take_output();
  if (!replies.ends_with("+PONG\r\n")) return;
  std::vector<std::string> lines;
  std::istringstream text(replies);
  for (std::string line; std::getline(text, line);) {
    line.pop_back();
    if (line == "$-1" || !line.starts_with('$')) lines.push_back(line);
  }
  lines.pop_back();
  waiting_.extract(id).mapped().done(lines);
}

}  // namespace rift::chaos::storm
