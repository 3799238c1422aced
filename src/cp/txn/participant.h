// Participant: applies one message of two-phase commit to the state of a partition. Like execute(),
// it depends on the log alone. The Applier makes one for each such command.
//
// Every message may arrive late, twice or never. Three rules make that safe:
// - The home partition commits only while its own intent exists, and any decision ends that intent.
// - Once it has told a participant "aborted", it accepts no vote of that participant up to the log
//   index in question. So an abort needs no record of its own, and no clock to delete one.
// - A participant applies only the intent whose log index the decision names.
#pragma once

#include <functional>

#include "cp/apply/execute.h"

namespace rift::cp {

class Participant {
 public:
  // The dedup window, for the client's operation. Both do nothing if the command names none.
  struct Dedup {
    std::function<Result<std::optional<Applied>>()> earlier_answer;  // nothing: it may run now
    std::function<void(wire::DedupOutcome)> record;
  };

  Participant(State& state, Turn& turn, Dedup dedup) : state_(state), turn_(turn), dedup_(std::move(dedup)) {}
  Result<Applied> apply(const wire::Command& command);

 private:
  Result<Applied> prepare(const wire::TxnMessage& message, const Boxed<Operands>& part);
  Result<Applied> decide(wire::TxnMessage message);
  Result<Applied> finish(const wire::TxnMessage& message);
  Result<Applied> inquire(const wire::TxnMessage& message);

  bool is_named_in(const wire::TxnMessage& decision, const wire::TxnRecord& intent) const;
  Result<Revision> commit(const wire::TxnRecord& intent, const wire::TxnMessage& decision);
  std::string floor_key(PartitionId participant) const;
  Result<LogIndex> abort_floor(PartitionId participant);
  void add(const wire::TxnRecord& record);
  wire::TxnRecord take(const wire::TxnId& id);

  State& state_;
  Turn& turn_;
  Dedup dedup_;
};

}  // namespace rift::cp
