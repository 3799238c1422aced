// A Gateway in front of a map that answers like a store, in virtual time. Tests may answer a
// request themselves. Database 0 is cp, 1 is ap, 2 has counters, and 3 is cp with eight partitions.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "redis/gateway.h"

namespace rift::redis {

class Port {
 public:
  explicit Port(bool has_bulk = true, std::size_t reply_bytes = answer_bytes_max);

  SessionId open() { return gateway.open(); }
  void send(SessionId id, ByteView bytes) { gateway.session(id).receive(bytes); }
  // Runs the gateway and the store until both wait for more than `span`.
  void run(Duration span = {});
  std::string read(SessionId id);
  // Sends lines of words, and returns all replies, with a space for each line end.
  std::string ask(SessionId id, const std::string& lines, Duration span = {});

  Response execute(const Request& request);
  static std::shared_ptr<const topology::Catalog> map();
  static PartitionId partition_of(ByteView key);  // in database 3

  struct Stored {
    std::optional<Bytes> value;
    Revision revision;
    Duration ttl{};
    Bytes rows{};
  };
  const std::shared_ptr<ReplyBudget> budget;
  Gateway gateway{NodeId(1), 7, {}, {.budget = budget}};
  std::map<Bytes, Stored> keys;
  std::vector<Request> requests;         // all so far
  std::map<RequestId, Request> watches;  // the open ones
  std::vector<Publication> published;
  // Returns nothing for the usual answer.
  std::function<std::optional<Response>(const Request&)> intercept;
  Now now{.steady = Time(std::chrono::hours(1)), .wall = WallTime(std::chrono::hours(480'000))};

 private:
  Item run_step(const Step& step);
  Results run_bulk(const Operands& operands);
  Results run_steps(const Operands& operands);

  Revision revision_;
  std::map<Bytes, Bytes> pages_;
  std::uint64_t trees_ = 0;
  std::map<std::pair<ClientId, std::uint64_t>, Results> executed_;
};

}  // namespace rift::redis
