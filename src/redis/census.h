// Counts the subscribers of the whole cluster for PUBSUB. It asks every member at the time of the
// command, one page at a time, so no node keeps a copy of another's subscriptions.
//
// A member that does not answer in time is silent. Later commands leave it out without waiting,
// until it answers a probe.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <set>

#include "base/time.h"
#include "redis/census_message.h"
#include "redis/limits.h"

namespace rift::redis {

struct Shared;

class Census {
 public:
  static constexpr Duration answer_time_max = std::chrono::seconds(1);
  static constexpr Duration probe_interval = std::chrono::milliseconds(250);
  static constexpr std::size_t name_overhead_bytes = 64;
  static constexpr std::size_t page_bytes_soft = 256 * limits::kibi;  // of the examined names
  static constexpr std::size_t found_bytes_max = 16 * limits::mebi;   // of one query
  static constexpr std::size_t asked_bytes_max = 16 * limits::mebi;   // of all queries
  // The pages of the running queries may take this much per member. Further queries wait.
  static constexpr std::size_t window_bytes = 2 * page_bytes_soft;

  struct Query {
    CensusMessage::Kind kind = CensusMessage::Kind::numsub;
    std::string pattern = "*";
    SubscriberCounts names{};  // for numsub, with zeros
    std::size_t bytes = 0;     // of the command, with name_overhead_bytes for each word
    std::function<void(const Result<SubscriberCounts>&)> done{};
  };

  explicit Census(Shared& shared) : shared_(shared) {}

  // Calls `done` once, within command_budget.
  void add(Query query);
  void receive(const CensusMessage& message);
  void advance();
  Time next_wake() const;

 private:
  struct Question {
    std::uint64_t id = 0;
    Time deadline{};
  };
  struct Count {
    Query query;
    Time deadline{};
    std::map<NodeId, Question> awaited{};
    std::optional<std::string> own_cursor = "";  // nothing: this node is counted
    std::size_t found_bytes = 0;
  };

  bool is_peer(NodeId node) const;
  void send(NodeId to, const CensusMessage& message);
  CensusMessage question_of(const Query& query, const std::string& cursor);
  CensusMessage answer_to(const CensusMessage& question) const;
  void ask(Count& count, NodeId node, const std::string& cursor);
  static void merge(Count& count, const SubscriberCounts& found);
  bool may_start() const;
  void start();
  bool step(Count& count);  // true: it has ended
  void probe();

  Shared& shared_;
  std::list<Count> waiting_;
  std::list<Count> running_;
  std::size_t asked_bytes_ = 0;
  std::size_t window_taken_ = 0;
  std::set<NodeId> silent_;
  Time next_probe_{};
};

}  // namespace rift::redis
