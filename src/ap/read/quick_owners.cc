// The part of Reads that asks as few owners as the level needs.
#include "ap/read/reads.h"
#include "base/node_list.h"

namespace rift::ap {

// Empty, for all owners, unless this node's own copy counts and any other answers would do.
std::vector<NodeId> Reads::whom_to_ask_first(const Pending& read) {
  const Placement& placement = core_.placement;
  if (read.level != Level::majority || counted(read) == 0 || read.seen != causal::Stamp() || placement.is_moving())
    return {};
  std::vector<NodeId> chosen = quick_.choose(read.needed - 1);
  if (!std::ranges::all_of(chosen, [&](NodeId node) { return placement.owns(node) && placement.reaches(node); }))
    chosen.clear();
  return chosen;
}

// They get the first question, as if it had been delayed.
void Reads::ask_the_rest(std::uint64_t call_id, Pending& read, Turn& turn) {
  if (read.asked_first.empty()) return;
  MARK(turn.recorder(), "ap.read_asked_the_rest");
  const Bytes message = wire::encode_message(wire::Versions{.token = call_id, .key = read.key});
  for (const Answer& answer : read.answers) {
    if (!answer.answered && !holds(read.asked_first, answer.node) && core_.placement.reaches(answer.node))
      turn.send(answer.node, env::Lane::data, message);
  }
  read.asked_first.clear();
}

// Call it when the read has enough answers.
void Reads::note_race(const Pending& read) {
  if (read.level != Level::majority || !read.asked_first.empty()) return;
  std::vector<NodeId> winners;
  for (const Answer& answer : read.answers) {
    if (answer.node != core_.self() && counts(read, answer)) winners.push_back(answer.node);
  }
  quick_.set(std::move(winners));
}

}  // namespace rift::ap
