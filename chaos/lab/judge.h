// Judges the answers while the load runs: which reads were stale, which items are lost, and whether
// an answer of a cp keyspace was wrong. The last question goes to the checkers of chaos/check, key
// by key. Traffic keeps moving to new keys, so old ones are forgotten and the memory stays bounded.
// Has no clock. Single-threaded.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "history/history.h"
#include "kv/request.h"
#include "topology/catalog.h"

namespace rift::chaos::lab {

using Place = std::pair<std::string, std::string>;  // keyspace and key

// Orders two versions of one key, in either mode. That of an absent key is the oldest.
bool is_older(const Version& a, const Version& b);

// An item that was acknowledged and is no longer in its cart, or an addition that a counter lacks.
struct LostItem {
  history::Operation added;
  std::optional<history::Operation> winner;  // an addition that had not seen it, and stayed
  bool merges = false;                       // its keyspace does, so no write has replaced it
};

class Judge {
 public:
  // Returns the operation's own record, which stays in place until it has ended. The caller fills
  // in the outcome and the time, and then calls end().
  history::Operation& begin(const history::Operation& asked, Mode mode, topology::Merge merge = topology::Merge::lww);
  // `version` is that of the answer. If the operation is a stale read, returns the first write that
  // it has missed. The pointer is valid until forget().
  const history::Operation* end(const history::Operation& op, const Version& version);

  // Checks the keys that have new answers. Afterwards wrong() names the first violation ever.
  void check();
  const std::string& wrong() const { return wrong_; }
  std::uint64_t checked() const { return checked_; }  // answers of cp keyspaces

  struct Audit {
    Place place;
    Mode mode = Mode::cp;
    std::size_t operations = 0;  // of the key so far
  };
  // Carts and counters with additions that no audit has covered, and that nobody has used since
  // `quiet_since`.
  std::vector<Audit> due_audits(Time quiet_since, std::size_t audits_max);
  // `cart` is the newest version on any owner, read while all copies agreed; nothing: the read
  // failed. The audit is void if the cart was used meanwhile.
  std::vector<LostItem> end_audit(const Audit& audit, const std::optional<std::string>& cart);

  bool is_audited_until(Time time) const;

  // Returns how many carts had to go without their audit.
  std::size_t forget();
  std::size_t keys() const { return keys_.size(); }

 private:
  struct Key {
    Mode mode = Mode::cp;
    topology::Merge merge = topology::Merge::lww;
    std::deque<history::Operation> operations;
    std::vector<std::pair<const history::Operation*, Version>> writes;  // acknowledged
    std::vector<const history::Operation*> items;                       // not known to be lost
    std::size_t open = 0;                                               // operations and audits
    std::uint64_t last_count = 0;  // of its keyspace's operations, at its own last one
    bool is_checked = true;
    Time unaudited = Time::max();  // the end of the first addition that no audit has covered
    bool is_audited() const { return unaudited == Time::max(); }
  };
  void check(const Place& place, const Key& key);

  std::map<Place, Key> keys_;
  std::map<std::string, std::uint64_t> counts_;  // operations by keyspace
  std::uint64_t next_index_ = 0;
  std::uint64_t checked_ = 0;
  std::string wrong_;
};

}  // namespace rift::chaos::lab
