// One read of one key that waits for other replicas: the messages that it sends, and when. Its
// ReadQuorum judges the answers. Part of Reads, which responds to the client.
//
// The read has three phases. It collects versions until its level is met. It fetches the value if
// another owner has a newer one. Then it repairs: it sends the winner to the replicas that lack it.
//
// A read first asks only as many owners as it needs (quick_owners.h). It asks the others too if
// those are slow, or if their answers do not settle it.
//
// A message that carries a value is not repeated because of silence alone: on a slow line, the
// repeats would keep it busy for ever. A retry asks silent nodes for their versions again. A lane
// is a queue, so the reply shows whether the earlier message was lost. Only then it is sent again.
//
// Invariants: no retry is due after the deadline, and the read never fetches from this node. Only
// a read that writes back waits for repairs, and a read at ONE never writes back.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "ap/core.h"
#include "ap/hints/hint_book.h"
#include "ap/read/quick_owners.h"
#include "ap/read/read_quorum.h"
#include "ap/read/read_terms.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class PendingRead {
 public:
  // Question i of a read has the read's call id + i, so that a reply tells when it was asked. A
  // read reserves this many ids, which is more than it can have retries.
  static constexpr std::uint64_t questions_max = 1024;
  static_assert(limits::request_budget_max / Timers().read_retry < questions_max / 2);

  // What all reads of one replica use.
  struct Services {
    Core& core;
    HintBook& hints;
    QuickOwners& quick_owners;
    DiskWaits& own_disk;  // the read enters itself; Reads removes it when it ends
  };
  enum class Phase : std::uint8_t { collect, fetch, repair };
  // What an event has led to. All but `waiting` end the read.
  enum class Progress : std::uint8_t {
    waiting,
    done,
    degraded,  // the value is known, but too few replicas hold it
    timed_out,
    hopeless,  // see ReadQuorum::is_hopeless()
    token_not_met,
    out_of_memory,
    outdated,  // an answer is no longer true, so the read must begin again
  };

  // Reserves its call ids.
  PendingRead(const Services& services, ReadTerms terms, ReadQuorum quorum);

  Progress start(Turn& turn);
  Progress on_versions(NodeId from, const wire::VersionsReply& reply, Turn& turn);
  Result<Progress> on_fetched(NodeId from, const wire::FetchReply& reply, Turn& turn);
  Progress on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn);
  Progress on_durable(Turn& turn) { return advance(turn); }
  Result<Progress> on_deadline(Turn& turn);

  std::uint64_t call_id() const { return call_id_; }
  const ReadTerms& terms() const { return terms_; }
  const ReadQuorum& quorum() const { return quorum_; }
  Phase phase() const { return phase_; }
  bool has_repaired() const { return has_repaired_; }
  void check_invariants() const;

 private:
  using Answer = ReadQuorum::Answer;
  // The last request for the value to one node, or the last repair of it.
  struct Transfer {
    std::uint64_t questions_before = 0;
    bool is_repair_sent = false;
  };

  // Goes on as far as the answers allow.
  Progress advance(Turn& turn);
  Progress collect(Turn& turn);
  Progress write_back(Turn& turn);
  Progress end_late(Time now) const;
  Result<Progress> retry(Turn& turn);
  Result<void> look_again(Turn& turn);
  // Call after this node's copy of the key was read: on_durable() continues the read once that
  // copy is durable.
  void follow_disk();

  std::vector<NodeId> whom_to_ask_first();
  void ask_versions(Turn& turn);
  void ask_the_rest(Turn& turn);
  void ask_again_later(Turn& turn);
  void note_race();
  // Whether a message with the value is under way to or from this node, or was lost.
  bool awaits_value(const Answer& answer) const;

  // Asks the next source for the value, if there is one. Each call asks another one, as a source
  // may have failed since it reported its version.
  void fetch(Turn& turn);
  void hedge(Turn& turn);
  Result<void> take_fetched(NodeId from, const causal::Envelope& fetched, Turn& turn);
  // Sends the winner to the nodes that have answered with an older version, unless it may be on its
  // way to them.
  void repair(Turn& turn);
  bool repair_waits_for_disk() const;

  Core& core_;
  HintBook& hints_;
  QuickOwners& quick_owners_;
  DiskWaits& own_disk_;
  std::uint64_t call_id_;
  ReadTerms terms_;
  ReadQuorum quorum_;
  Phase phase_ = Phase::collect;
  std::uint64_t questions_ = 0;      // how often the versions were asked
  std::vector<NodeId> asked_first_;  // only these were asked so far; empty: all
  Time retry_at_{};                  // when silent owners are asked again
  std::map<NodeId, Transfer> transfers_;
  NodeId fetched_from_{};  // the last owner asked for the value
  Time fetched_at_{};      // when the first owner was asked for it
  Time hedge_at_{};
  bool is_hedged_ = false;  // a second owner was asked
  bool has_repaired_ = false;
};

}  // namespace rift::ap
