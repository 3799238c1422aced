// Decides who a caller is, what it may do, and how often. It goes by the users in the node's own
// cluster map, so it asks no other node, and works during a split. Each thread that serves
// clients has its own Gate. Copies of a Gate count the callers' rates together. No clock, no I/O.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "access/refusals.h"
#include "base/mutex.h"
#include "base/time.h"
#include "topology/users.h"

namespace rift::access {

using topology::Role;

// What a caller has shown.
struct Proof {
  std::vector<std::string> certified_names{};  // verified by TLS
  std::string_view token{};
  std::string host{};  // its IP address; needed only if Gate::limits_rate()
};

// The Gate looks up the user's roles for each request. So a change of the map takes effect on open
// connections too.
struct Caller {
  // anonymous: it has shown nothing to an open node. stranger: it has shown nothing valid.
  enum class Kind : std::uint8_t { stranger, anonymous, root, node, user };
  Kind kind = Kind::stranger;
  std::string name{};                          // anonymous: its IP address
  std::string token_hash{};                    // empty: it has shown a certificate
  std::vector<std::string> certified_names{};  // of a node
};

class Gate {
 public:
  struct Options {
    bool is_closed = false;
    std::uint32_t requests_per_second_max = 0;  // of each caller; 0: no limit
    std::shared_ptr<Refusals> refusals = std::make_shared<Refusals>();
  };
  Gate() = default;
  explicit Gate(Options options) : options_(std::move(options)) {}

  void on_map(std::shared_ptr<const topology::Catalog> catalog);

  // A token counts before a certificate, and on an open node too.
  Caller identify(const Proof& proof) const;
  // False for a stranger, for a user that was removed or has got another token, and for a node
  // that is no member.
  bool knows(const Caller& caller) const;
  bool allows(const Caller& caller, Role role, std::string_view keyspace) const;

  // These count their refusals. Errors: denied; that of a stranger names nothing of the cluster.
  Result<void> admit(const Caller& caller) const;
  Result<void> admit(const Caller& caller, Role role, std::string_view keyspace) const;
  // Counts one request. A caller may use up a second's share at once. Errors: overloaded.
  Result<void> charge(const Caller& caller, Time now);

  bool is_closed() const { return options_.is_closed; }
  bool limits_rate() const { return options_.requests_per_second_max != 0; }
  Refusals& refusals() const { return *options_.refusals; }

 private:
  struct Rates {
    // The copies of a Gate are on different threads.
    Mutex mutex;
    std::map<std::string, Time> paid_until GUARDED_BY(mutex);  // by caller
    Time next_cleaning GUARDED_BY(mutex){};
  };

  bool is_member(const Caller& caller) const;
  const topology::User* user_of(const Caller& caller) const;

  Options options_;
  std::shared_ptr<const topology::Catalog> catalog_;
  std::map<std::string, std::string> names_by_hash_;
  std::shared_ptr<Rates> rates_ = std::make_shared<Rates>();
};

}  // namespace rift::access
