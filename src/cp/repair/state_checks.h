// StateChecks: finds out whether this replica's state is that of the other voters. It keeps the
// state hashes of a few recent indexes. When one differs from the hash that the leader wrote into
// the log, it runs an inquiry among the voters and judges their answers. HashCheck owns it, sends
// the messages and acts on the verdict, on the shard's thread.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "base/time.h"
#include "raft/types.h"
#include "wire/cp_messages.h"
#include "wire/records.h"

namespace rift::cp {

// An inquiry that is open for longer is a dispute: the replica serves nothing until it is settled.
constexpr Duration dispute_patience = std::chrono::seconds(3);

struct StateHash {
  LogIndex index{};
  std::uint64_t hash = 0;
  friend bool operator==(const StateHash&, const StateHash&) = default;
};

// The command by which a leader writes a state hash into the log. Applying it changes nothing.
wire::Command verify_command(const StateHash& hash);
// The state hash in an entry. Nothing: the entry has no such command, or one without a hash (a
// barrier, see repair.h).
std::optional<StateHash> verified_hash(const raft::Entry& entry);

class StateChecks {
 public:
  enum class Verdict : std::uint8_t {
    open,   // not enough answers yet
    sound,  // a majority has this replica's hash
    odd,    // a majority has another hash
    // No hash can get a majority, whatever the missing answers are.
    no_majority,
  };

  // Records the state hash at each log index that is a multiple of `every`.
  explicit StateChecks(std::uint64_t every) : every_(every) {}

  // Call this after each applied entry. Returns true if the hash was recorded: a leader then
  // proposes it.
  bool applied(LogIndex index, std::uint64_t hash);
  StateHash newest() const { return known_.back(); }  // precondition: applied() has returned true
  std::optional<std::uint64_t> at(LogIndex index) const;
  void forget();  // the state was replaced: drops hashes and inquiry

  // Opens an inquiry with this replica's own hash as the first answer. In an open inquiry, a
  // later index replaces an earlier one.
  void begin(const StateHash& own, NodeId self, Time now);
  bool is_open() const { return inquiry_.has_value(); }
  // Call asked(), dispute(), diverged() and silent_voters() only while is_open().
  const StateHash& asked() const { return inquiry_->own; }
  void answer(NodeId from, const StateHash& hash);
  bool become_disputed(Time now);  // true only on the call that starts the dispute
  void dispute() { inquiry_->is_disputed = true; }
  bool is_disputed() const { return inquiry_ && inquiry_->is_disputed; }
  Verdict judge(const raft::Config& config) const;
  std::vector<NodeId> diverged() const;  // the voters whose hash is not this replica's
  std::vector<NodeId> silent_voters(const raft::Config& config) const;
  void end() { inquiry_.reset(); }

 private:
  struct Inquiry {
    StateHash own{};
    std::map<NodeId, std::uint64_t> answers{};
    Time since{};
    bool is_disputed = false;
  };

  std::uint64_t every_;
  std::deque<StateHash> known_;
  std::optional<Inquiry> inquiry_;
};

}  // namespace rift::cp
