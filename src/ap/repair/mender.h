// Repairs what Damage lists (storage/damage.h), by asking the other owners about each entry in
// turn. Part of ApReplica.
//
// An unreadable record is repaired when it decodes again, when another owner sends its copy, or
// when it may be a tombstone and all other owners are sound and lack the key. In the last two cases
// it may have held an acknowledged write, so this copy resyncs.
//
// A gap is closed after the resync, if an owner that has delivered everything has no gap there.
#pragma once

#include <map>

#include "ap/hints/hint_book.h"

namespace rift::ap {

class Mender {
 public:
  Mender(Core& core, HintBook& hints) : core_(core), hints_(hints) {}

  // Merges the records that were set aside and decode now.
  Result<void> open(Turn& turn);
  Result<void> tick(Turn& turn);
  Time next(Time now) const;
  bool waits(std::uint64_t call_id) const { return keys_.contains(call_id); }
  Result<void> on_fetched(NodeId from, const wire::FetchReply& reply, Turn& turn);
  void on_page(NodeId from, const wire::PullReply& reply, Turn& turn);

 private:
  struct Question {
    Bytes key;
    std::map<NodeId, bool> lacks{};  // the owners without a copy, and whether each is sure of that
  };
  Result<void> restore(ByteView key, const env::KeyValue& aside, Turn& turn);
  Result<void> choose_questions(Turn& turn);
  void ask_owners(const wire::ApMessage& message, Turn& turn);
  // Returns false while an owner has yet to answer.
  Result<bool> conclude(const Question& question, Turn& turn);
  Result<void> replace(ByteView key, const causal::Envelope* copy, Turn& turn);
  Result<void> pass_on(const Slot& slot, Turn& turn);

  Core& core_;
  HintBook& hints_;
  std::map<std::uint64_t, Question> keys_;  // by call id
  std::map<std::uint64_t, env::Range> gaps_;
  std::string last_key_;  // that was asked about
  std::size_t next_gap_ = 0;
  Time due_{};
  Duration patience_{};  // grows while an owner in reach does not answer in time
};

}  // namespace rift::ap
