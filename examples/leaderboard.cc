// A leaderboard (cp). Only a cp keyspace scans in order, so a key that begins with the inverted
// score puts the best first. A transaction moves a player, so nobody is listed twice. During a
// network partition, the minority side can still show its last board, at consistency level ONE.
#include "lab.h"

std::string rank_key(std::int64_t score, const std::string& player) {
  return "rank:" + std::to_string(1'999'999 - score) + ":" + player;  // always seven digits
}

void score(const riftkv::Keyspace& board, const std::string& player, std::int64_t points) {
  while (true) {
    const riftkv::Item before = *board.get("score:" + player);
    const std::int64_t total = before.number() + points;
    const auto moved = board.txn()
                           .if_unchanged(before)
                           .put(before.key(), std::to_string(total))
                           .del(rank_key(before.number(), player))
                           .put(rank_key(total, player), player + "=" + std::to_string(total))
                           .commit({.sure = true});
    if (moved.code() != riftkv::Code::condition_failed) return void(moved.or_throw());
  }
}

std::string top(const riftkv::Keyspace& board, riftkv::Level level = riftkv::Level::majority) {
  std::string text;
  int left = 3;
  for (const riftkv::Item& item : board.scan("rank:", {.level = level, .page_keys = 3})) {
    text += " " + item.value();
    if (--left == 0) break;
  }
  return text;
}

int main() {
  const lab::Keyspace board("board", "cp");
  const auto small = board.small_side();
  const auto large = board.large_side();
  score(large, "ann", 90);
  score(large, "bob", 120);
  score(large, "cem", 70);
  score(large, "dee", 8);
  board.converge();

  lab::split();
  score(large, "dee", 200);
  std::cout << "majority side:" << top(large) << '\n';
  std::cout << "minority side, stale:" << top(small, riftkv::Level::one) << '\n';

  lab::heal();
  board.converge();
  std::cout << "minority side:" << top(small, riftkv::Level::one) << '\n';
}
