// The part of State that stores the pages of row trees, and erases those that no key uses. Unused
// subtrees wait on a stack of records, so deleting a key costs the same however many rows it has.
#include "base/hash.h"
#include "cp/apply/state.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

// Replicas of another release must stop at the same page, so these must not change.
constexpr std::size_t garbage_record_subtrees_max = 64;
constexpr std::size_t swept_pages_soft = 512;  // per entry

}  // namespace

std::string State::page_key(ByteView name) const {
  return wire::cp_page_key(space_.partition, space_.generation, name);
}

// The head holds the hashes of the pages, so they reach the state hash with the key's record.
Bytes State::store_rows(rows::Tree& tree, Turn& turn) {
  rows::Tree::Saved saved = tree.save();
  applied_.trees = std::max(applied_.trees, saved.garbage.tree);
  for (auto& [id, page] : saved.pages)
    turn.put(env::Table::state_cp, page_key(rows::page_name(saved.garbage.tree, id)), std::move(page));
  discard(saved.garbage, turn);
  return saved.head;
}

// A damaged head changes the state hash, so a snapshot will replace this state.
void State::discard_rows(const Bytes& head, Turn& turn) {
  mix(xxh3_64(head), 0, 4);
  if (const auto decoded = rows::decode_head(head)) discard(rows::children_of(decoded->tree, decoded->root), turn);
}

void State::discard(const rows::Garbage& garbage, Turn& turn) {
  for (std::span left(garbage.subtrees); !left.empty();) {
    const auto part = left.first(std::min(left.size(), garbage_record_subtrees_max));
    turn.put(env::Table::state_cp, wire::cp_garbage_key(space_.partition, space_.generation, ++applied_.garbage),
             rows::encode(rows::Garbage{.tree = garbage.tree, .subtrees = {part.begin(), part.end()}}));
    left = left.subspan(part.size());
  }
}

Result<void> State::sweep_garbage(Turn& turn) {
  const auto get = [&](const std::string& key) { return turn.get(env::Table::state_cp, key); };
  for (std::size_t pages = 0; applied_.garbage > 0 && pages < swept_pages_soft;) {
    const std::string top = wire::cp_garbage_key(space_.partition, space_.generation, applied_.garbage--);
    Bytes record = TRY(get(top)).value_or(Bytes());
    const rows::Garbage garbage = TRY(decode_record(turn, env::Table::state_cp, top, record, rows::decode_garbage));
    turn.erase(env::Table::state_cp, top);
    mix(xxh3_64(record), applied_.garbage, 5);
    pages += garbage.subtrees.size();
    for (const auto& [id, height] : garbage.subtrees) {
      const std::string key = page_key(rows::page_name(garbage.tree, id));
      if (height > 0) {
        Bytes page = TRY(get(key)).value_or(Bytes());
        discard(rows::children_of(garbage.tree,
                                  TRY(decode_record(turn, env::Table::state_cp, key, page, rows::decode_page))),
                turn);
      }
      turn.erase(env::Table::state_cp, key);
    }
  }
  return {};
}

}  // namespace rift::cp
