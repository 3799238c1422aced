// Named cuts, delays, losses and limits for the links of one local cluster. This class
// decides which links a cut affects and how overlapping cuts combine; a LinkLayer moves the bytes.
// The thread that drives the experiment and the thread of the control socket both call it,
// and a cut changes many links at once, hence the mutex.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "chaos/check/history.h"
#include "chaos/fault/geography.h"
#include "chaos/live/link_net.h"

namespace rift::chaos::live {

using Groups = std::vector<std::vector<NodeId>>;  // NodeId 0 stands for the clients

// One way: what the first group sends does not reach the others.
enum class CutKind : std::uint8_t { both_ways, one_way };

struct Cut {
  std::string name;  // "cut-1"
  Groups groups;
  CutKind kind = CutKind::both_ways;
  std::vector<LinkId> links;
};

struct HealedCut {
  Cut cut;
  std::vector<check::LinkProof> links;  // what each link has held since the cut
};

struct LinkState {
  LinkId id;
  bool cut = false;
  Duration delay{};  // without that of the geography
  Duration jitter{};
  double loss = 0;         // see LinkQuality
  std::uint64_t rate = 0;  // in bytes per second; 0: no limit
  LinkCounters counters;
};

class Network {
 public:
  explicit Network(std::unique_ptr<LinkLayer> links) : links_(std::move(links)) {}

  Result<std::string> add_link(LinkId link, const std::string& target) { return links_->add(link, target); }
  Result<std::string> add_beside(LinkId link, const std::string& target) { return links_->add_beside(link, target); }
  Result<std::string> add_front(const Front& front) { return links_->add_front(front); }
  bool drops_packets() const { return links_->drops_packets(); }
  std::uint64_t data_sent_by(NodeId end) const { return links_->data_sent_by(end); }

  // From now on, the existing links between regions have their delay. delay() adds to it.
  Result<void> set_geography(fault::Geography geography);
  fault::Geography geography() const;
  // Puts an instance of a service into the region of a node. Call it when its links exist.
  Result<void> place(NodeId instance, NodeId home);
  std::vector<NodeId> nodes() const;  // those with links, in order

  // Takes at least two disjoint groups of known nodes. Nodes in no group keep all their links.
  Result<Cut> cut(const Groups& groups, CutKind kind);
  // Heals the named cut, or every cut if the name is empty.
  Result<std::vector<HealedCut>> heal(const std::string& name);
  // Delays every byte from link.from to link.to, whichever side has dialled the connection. Jitter
  // is the most by which a delay is longer or shorter, at random. 0 removes the delay.
  Result<void> delay(LinkId link, Duration delay, Duration jitter = {});
  // Loses this share of the packets from link.from to link.to. TCP sends them again, so they and
  // the bytes behind them are late. 0 removes the loss.
  Result<void> lose(LinkId link, double share);
  // Limits the bytes per second from link.from to link.to. 0 removes the limit.
  Result<void> limit(LinkId link, std::uint64_t bytes_per_second);
  // Resets every connection that link.from has dialled to link.to, also those that a cut holds, and
  // returns how many there were. On the way to the clients, resets the connections of the clients.
  Result<std::size_t> reset(LinkId link);

  std::vector<Cut> cuts() const;
  // Returns all links with a proxy. Adds the way from a node to its clients while that is cut,
  // delayed, lossy or limited. Its bytes are counted by the link from the clients.
  std::vector<LinkState> show() const;
  // Returns what the links of an active cut have held so far.
  std::vector<check::LinkProof> proof(const std::string& name) const;

 private:
  struct ActiveCut {
    Cut cut;
    std::map<LinkId, LinkCounters> before;  // when the cut began
  };
  Result<void> check(NodeId node) const;
  Result<void> check(LinkId link) const;
  Result<void> reshape() REQUIRES_LOCK(mutex_);
  bool is_cut(LinkId link) const REQUIRES_LOCK(mutex_);
  LinkState state_of(LinkId link) const REQUIRES_LOCK(mutex_);
  std::vector<check::LinkProof> proof_of(const ActiveCut& active) const REQUIRES_LOCK(mutex_);

  std::unique_ptr<LinkLayer> links_;
  mutable Mutex mutex_;
  std::map<std::string, ActiveCut> cuts_ GUARDED_BY(mutex_);
  std::map<LinkId, LinkQuality> qualities_ GUARDED_BY(mutex_);
  std::map<LinkId, std::uint64_t> rates_ GUARDED_BY(mutex_);
  fault::Geography geography_ GUARDED_BY(mutex_);
  std::map<NodeId, NodeId> homes_ GUARDED_BY(mutex_);  // of instances
  unsigned next_cut_ GUARDED_BY(mutex_) = 1;
};

// Parses "n1,n2 / n3,n4,n5"; spaces may replace the commas. A group may also name regions, "c" for
// the clients, and "rest" for all of `nodes` that the text does not name.
Result<Groups> parse_groups(const std::string& text, const fault::Geography& geography = {},
                            std::vector<NodeId> nodes = {});
// A node, the nodes of a region, or "c".
Result<std::vector<NodeId>> parse_place(const std::string& text, const fault::Geography& geography);
std::string to_string(const Groups& groups);  // "{n1 n2} {n3 n4 n5}"

}  // namespace rift::chaos::live
