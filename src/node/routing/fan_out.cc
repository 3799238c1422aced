#include "node/routing/fan_out.h"

#include <limits>

#include "kv/weight.h"

namespace rift::node {
namespace {

constexpr SinkId own_sink{std::numeric_limits<std::uint64_t>::max()};
constexpr std::uint64_t parts_max = limits::partitions_per_keyspace_max;

RequestId part_id(std::uint64_t number, std::uint64_t index) { return RequestId(number * parts_max + index); }

Result<std::unique_ptr<JointRequest>> split(Request request, const topology::Keyspace& keyspace) {
  const Bytes cursor = request.operands ? std::exchange(request.operands->cursor, {}) : Bytes();
  TRY(validate(request));
  if (request.verb == Verb::multi_get) return join_multi_get(request, keyspace);
  return request.verb == Verb::scan ? join_scan(request, cursor, keyspace) : join_watch(request, cursor, keyspace);
}

}  // namespace

class FanOut::Sink final : public ReplySink {
 public:
  explicit Sink(FanOut& owner) : owner_(owner) {}
  void deliver(std::vector<Response> parts) override {
    for (Response& part : parts) owner_.take(std::move(part));
  }

 private:
  FanOut& owner_;
};

FanOut::FanOut(Router& router, const MapFollower& map) : router_(router), map_(map) {
  router_.attach(own_sink, std::make_unique<Sink>(*this));
}

void FanOut::detach(SinkId sink) {
  for (auto it = of_sinks_.lower_bound({sink, {}, 0}); it != of_sinks_.end() && std::get<0>(*it) == sink;)
    end(std::get<2>(*it++));
  router_.detach(sink);
}

void FanOut::cancel(SinkId sink, const std::vector<RequestId>& requests) {
  for (const RequestId id : requests) {
    auto it = of_sinks_.lower_bound({sink, id, 0});
    while (it != of_sinks_.end() && std::get<0>(*it) == sink && std::get<1>(*it) == id) end(std::get<2>(*it++));
  }
  router_.cancel(sink, requests);
}

void FanOut::submit(SinkId sink, std::vector<Request> requests) {
  const auto spans = [this](const Request& request) { return spanned_keyspace(request) != nullptr; };
  if (std::none_of(requests.begin(), requests.end(), spans)) return router_.submit(sink, std::move(requests));
  for (Request& request : requests) {
    if (const topology::Keyspace* keyspace = spanned_keyspace(request)) {
      begin(sink, std::move(request), *keyspace);
    } else {
      router_.submit(sink, {std::move(request)});
    }
  }
}

const topology::Keyspace* FanOut::spanned_keyspace(const Request& request) const {
  const Verb verb = request.verb;
  const bool may_span = verb == Verb::scan || verb == Verb::multi_get || verb == Verb::watch;
  if (!may_span || request.partition != PartitionId() || !map_.catalog()) return nullptr;
  const topology::Keyspace* keyspace = map_.catalog()->find(request.keyspace);
  if (keyspace == nullptr || keyspace->partitions.empty()) return nullptr;
  // With one partition there is nothing to join. But a watch has its position there too, and a cp
  // scan its cursor.
  const bool has_cursor = request.operands && !request.operands->cursor.empty();
  const bool needs_cursor = verb == Verb::watch || (keyspace->mode == Mode::cp && has_cursor);
  return keyspace->partitions.size() > 1 || needs_cursor ? keyspace : nullptr;
}

void FanOut::begin(SinkId sink, Request request, const topology::Keyspace& keyspace) {
  const RequestId id = request.id;
  auto joint = split(std::move(request), keyspace);
  if (!joint) return router_.answer(sink, refuse(id, joint.error().code, joint.error().detail));
  const std::uint64_t number = ++last_number_;
  std::vector<Request> parts = (*joint)->parts();
  ASSERT(parts.size() <= parts_max);
  for (Request& part : parts) part.id = part_id(number, part.id.value());
  open_.emplace(number, Open{.sink = sink, .id = id, .request = std::move(*joint), .parts = parts.size()});
  of_sinks_.emplace(sink, id, number);
  router_.submit(own_sink, std::move(parts));
}

void FanOut::take(Response part) {
  const RequestId id = part.id;
  const auto it = open_.find(id.value() / parts_max);
  if (it == open_.end()) return;
  Open& open = it->second;
  const std::size_t bytes = part.results && !part.results->items.empty() ? weight(part) : 0;
  if (held_bytes_ + bytes > fan_out_bytes_max)
    part = refuse(id, Code::overloaded, "too many large multi-partition reads are pending on this node");
  open.held_bytes += bytes;
  held_bytes_ += bytes;
  part.id = RequestId(id.value() % parts_max);
  auto [answer, again] = open.request->take(std::move(part));
  if (again) {
    again->id = id;
    router_.submit(own_sink, {std::move(*again)});
  }
  if (!answer) return;
  const bool is_last = !answer->more;
  answer->id = open.id;
  router_.answer(open.sink, std::move(*answer));
  if (is_last) end(it->first);
}

void FanOut::end(std::uint64_t number) {
  const auto ended = open_.extract(number);
  const Open& open = ended.mapped();
  of_sinks_.erase({open.sink, open.id, number});
  held_bytes_ -= open.held_bytes;
  std::vector<RequestId> parts;
  for (std::size_t index = 0; index < open.parts; ++index) parts.push_back(part_id(number, index));
  router_.cancel(own_sink, parts);
}

void FanOut::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [number, open] : open_) {
    bytes += open.held_bytes;
    ASSERT(of_sinks_.contains({open.sink, open.id, number}));
  }
  ASSERT(bytes == held_bytes_);
  ASSERT(of_sinks_.size() == open_.size());
}

}  // namespace rift::node
