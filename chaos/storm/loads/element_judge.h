// Judges keyspaces in which every write adds or removes an element with a name of its own: a member
// of a set, a sibling, an increment, or a value that is put once and then deleted. It knows only
// what clients asked and were answered. An acknowledged element must be there until somebody tries
// to remove it. One that was removed by somebody who had seen it must never come back.
#pragma once

#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kv/request.h"

namespace rift::chaos::storm {

// The increments of a counter are the powers of four, and are named "4^0", "4^1" and so on. So each
// digit of its value tells how often one increment has counted.
constexpr std::uint64_t increments_per_key = 30;
std::set<std::string> increments_in(const std::string& value);

// The nodes that have lost records, each with the time up to which it may have lost writes.
using Harmed = std::map<NodeId, Time>;

class ElementJudge {
 public:
  struct Write {
    Time invoke{};
    Time complete = Time::max();
    Outcome outcome = Outcome::unknown;
    Receipt receipt{};
    bool has_seen = true;  // removals: the element was sure to be among what it removes
  };
  struct Read {
    Time invoke{};
    Time complete{};
    std::set<std::string> elements;
    bool is_strong = false;  // at MAJORITY or ALL, and not degraded
    bool is_final = false;   // after the owners have agreed
    const char* name = "a read";
  };

  // `key` includes the keyspace. Each attempt to add the same element counts by itself. The
  // references stay valid, so the caller can fill in the outcome later.
  Write& add(const std::string& key, const std::string& element, Time now);
  Write& remove(const std::string& key, const std::string& element, Time now);
  void read(const std::string& key, Read read) { keys_[key].reads.push_back(std::move(read)); }
  // Whether a read at MAJORITY that begins now must meet the element's add.
  bool is_on_a_majority(const std::string& key, const std::string& element) const;

  // A write at ONE or ANY may have gone with a harmed node.
  void judge(const Harmed& harmed, std::vector<std::string>& failures) const;

 private:
  struct Element {
    std::list<Write> adds;
    std::list<Write> removals;
  };
  struct Key {
    std::map<std::string, Element> elements;
    std::vector<Read> reads;
  };
  static std::string find_wrong(const Key& key, const Read& read, const Harmed& harmed);

  std::map<std::string, Key> keys_;
};

}  // namespace rift::chaos::storm
