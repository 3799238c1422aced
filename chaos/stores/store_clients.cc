#include "chaos/stores/store_clients.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>

#include <fmt/core.h>

#include "base/limits.h"
#include "base/printable.h"

namespace rift::chaos::stores {
namespace {

constexpr std::size_t reply_bytes_max = std::size_t{64} * limits::mebi;  // a dump is one line
constexpr std::size_t unsent_bytes_max = std::size_t{4} * limits::mebi;
constexpr std::size_t receive_bytes = std::size_t{64} * 1024;
// Lets the client report the timeout, since it may know that nothing was sent.
constexpr Duration reply_grace = std::chrono::milliseconds(250);

}  // namespace

void StoreClients::call(NodeId node, const Call& call, Then then) {
  Pipe& pipe = pipes_.at(node);
  if (pipe.output.size() > unsent_bytes_max)
    return then({.response = refuse({}, Code::overloaded, "the client does not read its requests")});
  pipe.output += request_line(next_id_, call);
  pipe.open[next_id_++] = {
      .f = call.f, .deadline = std::chrono::steady_clock::now() + call.timeout + reply_grace, .then = std::move(then)};
  flush(pipe);
}

void StoreClients::submit(const load::Ask& ask, Done done) {
  auto wanted = call_for(ask.request, ask.txn_form);
  if (!wanted)
    return done(refuse({}, Code::unsupported, "no level of the recipe has transactions ('isolation')"), clock_.now());
  wanted->level = levels_.at(ask.request.keyspace);
  call(ask.node, *wanted, [this, ask, done](const Reply& reply) {
    const bool has_lost_race = ask.request.verb == Verb::cas && reply.response.code == Code::condition_failed;
    if (has_lost_race && !reply.has_value) return read_obstacle(ask, done);
    done(reply.response, clock_.now());
  });
}

// The workloads need the value that made a compare-and-set fail. If a read finds an unexpected
// value, the operation is equivalent to one that failed at the moment of that read. Otherwise it
// counts as refused, which claims nothing about the key.
void StoreClients::read_obstacle(const load::Ask& cas, const Done& done) {
  load::Ask read = cas;
  read.request.verb = Verb::get;
  read.request.value = Bytes();
  submit(read, [condition = cas.request.condition, done](Response found, Time now) {
    const bool is_expected =
        condition.kind == Condition::Kind::value ? found.found && found.value == condition.value : !found.found;
    if (found.outcome != Outcome::done || is_expected)
      return done(refuse({}, Code::refused, "the condition failed on an unknown value"), now);
    found.outcome = Outcome::not_done;
    found.code = Code::condition_failed;
    done(found, now);
  });
}

void StoreClients::flush(Pipe& pipe) {
  const ssize_t sent = ::send(pipe.socket.get(), pipe.output.data(), pipe.output.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent > 0) pipe.output.erase(0, static_cast<std::size_t>(sent));
}

Result<void> StoreClients::receive(Pipe& pipe) {
  std::array<char, receive_bytes> bytes;
  const ssize_t size = ::recv(pipe.socket.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (size <= 0) {  // the cluster reports the client's exit
    pipe.socket = Descriptor();
    return {};
  }
  const auto function_of = [&](std::uint64_t id) { return pipe.open.contains(id) ? pipe.open.at(id).f : ""; };
  for (std::string_view rest(bytes.data(), static_cast<std::size_t>(size)); !rest.empty();) {
    const std::size_t end = rest.find('\n');
    pipe.input += rest.substr(0, end);
    if (pipe.input.size() > reply_bytes_max) return rift::fail(Code::too_large, "a line above 64 MiB");
    if (end == std::string_view::npos) break;
    rest.remove_prefix(end + 1);
    const std::string line = std::exchange(pipe.input, {});
    auto reply = parse_reply(line, function_of);
    if (!reply)
      return rift::fail(Code::invalid, fmt::format("an invalid reply ({}): {}", reply.error().detail, printable(line)));
    if (auto open = pipe.open.extract(reply->id)) open.mapped().then(std::move(*reply));
  }
  return {};
}

void StoreClients::expire(Pipe& pipe) {
  const auto now = std::chrono::steady_clock::now();
  for (auto next = pipe.open.begin(); next != pipe.open.end();) {
    const auto one = next++;
    if (one->second.deadline < now)
      pipe.open.extract(one).mapped().then({.response = refuse({}, Code::timeout, "the client did not reply in time")});
  }
}

Result<void> StoreClients::serve(Duration limit) {
  std::vector<pollfd> sockets;
  sockets.reserve(pipes_.size());
  for (const auto& [node, pipe] : pipes_)
    sockets.push_back({.fd = pipe.socket.get(),
                       .events = static_cast<short>(pipe.output.empty() ? POLLIN : POLLIN | POLLOUT),
                       .revents = 0});
  ::poll(sockets.data(), sockets.size(),
         std::max(static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(limit).count()), 0));
  auto socket = sockets.begin();
  for (auto& [node, pipe] : pipes_) {
    const short events = (socket++)->revents;
    if ((events & POLLOUT) != 0) flush(pipe);
    if (const auto received = (events & ~POLLOUT) != 0 ? receive(pipe) : Result<void>(); !received) {
      pipe.socket = Descriptor();
      return rift::fail(Code::invalid,
                        fmt::format("the client of {} sent {}", to_string(node), received.error().detail));
    }
    expire(pipe);
  }
  return {};
}

}  // namespace rift::chaos::stores
