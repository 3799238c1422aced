#include "chaos/live/link_net.h"

#include <sys/resource.h>

#include <future>
#include <map>
#include <thread>
#include <utility>

#include <fmt/core.h>
#include <asio.hpp>

#include "base/mutex.h"
#include "base/rng.h"
#include "chaos/live/connection.h"
#include "chaos/live/line.h"
#include "chaos/live/link.h"

namespace rift::chaos::live {
namespace {

using asio::ip::tcp;

Result<tcp::endpoint> parse(const std::string& address) {
  const auto colon = address.rfind(':');
  asio::error_code error;
  std::string name = address.substr(0, colon);
  if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
  const auto host = asio::ip::make_address(name, error);
  unsigned long port = 0;
  if (colon != std::string::npos && !error) port = std::strtoul(address.c_str() + colon + 1, nullptr, 10);
  if (port == 0 || port > 65535)
    return rift::fail(Code::invalid,
                      fmt::format("'{}' is not a valid address; expected a form such as 127.0.0.1:7101", address));
  return tcp::endpoint(host, static_cast<unsigned short>(port));
}

// During a cut, the proxies may need more than the usual soft limit of 1,024 descriptors: two per
// connection, with three lanes per directed link.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace

class LinkNet::Impl {
 public:
  explicit Impl(std::uint64_t seed) : random_(seed), work_(asio::make_work_guard(io_)), thread_([this] { run(); }) {}
  ~Impl() {
    asio::post(io_, [this] {
      for (auto& [id, link] : links_) link->close();
      for (auto& [id, link] : beside_) link->close();
      work_.reset();
    });
    thread_.join();
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  // Runs `function` on the proxies' thread and returns its result.
  template <class F>
  auto ask(F function) {
    std::promise<decltype(function())> answer;
    auto future = answer.get_future();
    {
      const Lock lock(mutex_);
      asked_.emplace_back([&] { answer.set_value(function()); });
    }
    asio::post(io_, [] {});  // wakes the thread
    return future.get();
  }

  Result<std::string> add(LinkId id, const tcp::endpoint& target) {
    if (links_.contains(id)) return rift::fail(Code::already_exists, "link " + to_string(id) + " already exists");
    auto [link, address] = TRY(listen(id, target));
    link->accept(nullptr);
    links_.emplace(id, std::move(link));
    return address;
  }

  Result<std::string> add_beside(LinkId id, const tcp::endpoint& target) {
    if (!links_.contains(id)) return rift::fail(Code::invalid, "there is no link " + to_string(id));
    auto [link, address] = TRY(listen(id, target));
    link->accept(nullptr);
    beside_.emplace(id, std::move(link));
    shape_beside(id);
    return address;
  }

  // The listener is the link of the node to itself, which no fault affects.
  Result<std::string> add_front(const Front& front, const tcp::endpoint& target) {
    std::map<NodeId, Link*> routes;
    for (const NodeId caller : front.callers) {
      const LinkId id{.from = caller, .to = front.node};
      if (!links_.contains(id)) links_.emplace(id, make_link(id, tcp::acceptor(io_), target));
      routes[caller] = beside_.emplace(id, make_link(id, tcp::acceptor(io_), target))->second.get();
      shape_beside(id);
    }
    const LinkId own{.from = front.node, .to = front.node};
    auto [link, address] = TRY(listen(own, target));
    routes[front.node] = link.get();
    link->accept([routes, identify = front.identify](tcp::socket& socket) {
      asio::error_code gone;
      const std::uint16_t port = socket.local_endpoint(gone).port();
      const tcp::endpoint from = socket.remote_endpoint(gone);
      if (gone) return;
      const auto caller =
          identify({.from_address = from.address().to_v4().to_uint(), .from_port = from.port(), .to_port = port});
      caller ? routes.at(*caller)->admit(std::move(socket)) : close_with_reset(socket);
    });
    beside_.emplace(own, std::move(link));
    return address;
  }

  void shape_beside(LinkId id) {
    const Link* opposite = find({.from = id.to, .to = id.from});
    for (Link* link : beside(id)) {
      LinkShape shape = find(id)->shape();
      shape.cut_back |= opposite != nullptr && opposite->shape().cut_forward;
      link->set_shape(shape);
    }
  }

  std::vector<Link*> beside(LinkId id) const {
    std::vector<Link*> found;
    for (auto at = beside_.lower_bound(id); at != beside_.upper_bound(id); ++at) found.push_back(at->second.get());
    return found;
  }

  Link* find(LinkId id) {
    const auto found = links_.find(id);
    return found == links_.end() ? nullptr : found->second.get();
  }
  const std::map<LinkId, std::unique_ptr<Link>>& links() const { return links_; }

 private:
  // Calls overtake the traffic. A cut among nine nodes makes 200 of them, and would take seconds on
  // a busy machine if each waited for every socket.
  void run() {
    while (io_.run_one() > 0) {
      for (const auto& call : take_asked()) call();
    }
  }

  std::vector<std::function<void()>> take_asked() {
    const Lock lock(mutex_);
    return std::exchange(asked_, {});
  }

  // Returns the proxy and its address.
  Result<std::pair<std::unique_ptr<Link>, std::string>> listen(LinkId id, const tcp::endpoint& target) {
    asio::error_code error;
    const tcp::endpoint any(asio::ip::address_v4::loopback(), 0);
    tcp::acceptor acceptor(io_);
    acceptor.open(tcp::v4(), error);
    if (!error) acceptor.bind(any, error);
    if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
    if (error)
      return rift::fail(Code::io, fmt::format("cannot listen for link {}: {}", to_string(id), error.message()));
    const auto port = acceptor.local_endpoint(error).port();
    return std::pair(make_link(id, std::move(acceptor), target), fmt::format("127.0.0.1:{}", port));
  }

  std::unique_ptr<Link> make_link(LinkId id, tcp::acceptor acceptor, const tcp::endpoint& target) {
    const Link::Lines lines{.forward = lines_[id], .back = lines_[{.from = id.to, .to = id.from}]};
    return Link::make(io_, std::move(acceptor), target, lines, random_);
  }

  Rng random_;  // used by the proxies' thread only, like lines_ and links_
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  std::map<LinkId, Line> lines_;
  std::map<LinkId, std::unique_ptr<Link>> links_;
  std::multimap<LinkId, std::unique_ptr<Link>> beside_;
  Mutex mutex_;
  std::vector<std::function<void()>> asked_ GUARDED_BY(mutex_);
  std::thread thread_;
};

LinkNet::LinkNet(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
LinkNet::~LinkNet() = default;

Result<std::unique_ptr<LinkNet>> LinkNet::create(std::uint64_t seed) {
  raise_descriptor_limit();
  try {
    return std::unique_ptr<LinkNet>(new LinkNet(std::make_unique<Impl>(seed)));
  } catch (const std::exception& error) {  // asio has no descriptor or no thread left
    return rift::fail(Code::io, fmt::format("cannot start the link proxies: {}", error.what()));
  }
}

Result<std::string> LinkNet::add(LinkId link, const std::string& target) {
  const tcp::endpoint endpoint = TRY(parse(target));
  return impl_->ask([&] { return impl_->add(link, endpoint); });
}

Result<std::string> LinkNet::add_beside(LinkId link, const std::string& target) {
  const tcp::endpoint endpoint = TRY(parse(target));
  return impl_->ask([&] { return impl_->add_beside(link, endpoint); });
}

Result<std::string> LinkNet::add_front(const Front& front) {
  const tcp::endpoint endpoint = TRY(parse(front.target));
  return impl_->ask([&] { return impl_->add_front(front, endpoint); });
}

Result<void> LinkNet::shape(LinkId id, const LinkShape& shape) {
  return impl_->ask([&]() -> Result<void> {
    Link* link = impl_->find(id);
    if (link == nullptr) return rift::fail(Code::invalid, "there is no link " + to_string(id));
    link->set_shape(shape);
    impl_->shape_beside(id);
    impl_->shape_beside({.from = id.to, .to = id.from});
    return {};
  });
}

Result<std::size_t> LinkNet::reset(LinkId id) {
  return impl_->ask([&]() -> Result<std::size_t> {
    Link* link = impl_->find(id);
    if (link == nullptr) return rift::fail(Code::invalid, "there is no link " + to_string(id));
    std::size_t count = link->reset();
    for (Link* other : impl_->beside(id)) count += other->reset();
    return count;
  });
}

Result<LinkCounters> LinkNet::counters(LinkId id) const {
  return impl_->ask([&]() -> Result<LinkCounters> {
    const Link* link = impl_->find(id);
    if (link == nullptr) return rift::fail(Code::invalid, "there is no link " + to_string(id));
    LinkCounters sum = link->snapshot();
    for (const Link* other : impl_->beside(id)) add_to(sum, other->snapshot());
    return sum;
  });
}

std::uint64_t LinkNet::data_sent_by(NodeId end) const {
  return impl_->ask([&] {
    std::uint64_t bytes = 0;
    for (const auto& [id, first] : impl_->links()) {
      if (id.from != end && id.to != end) continue;
      LinkCounters sum = first->snapshot();
      for (const Link* other : impl_->beside(id)) add_to(sum, other->snapshot());
      bytes += id.from == end ? sum.bytes_forward : sum.bytes_back;
    }
    return bytes;
  });
}

std::vector<LinkId> LinkNet::links() const {
  return impl_->ask([&] {
    std::vector<LinkId> result;
    for (const auto& [id, link] : impl_->links()) result.push_back(id);
    return result;
  });
}

}  // namespace rift::chaos::live
