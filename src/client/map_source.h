// Chooses the address that a client asks for the cluster map, and how long it waits there, and
// tells whether to believe the answer. Runner carries out the fetches. No I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "caller/home_cluster.h"
#include "topology/catalog.h"

namespace rift::client {

class MapSource {
 public:
  // With a pin, only that address is asked.
  MapSource(std::vector<std::string> endpoints, const std::string& pin);

  struct Question {
    std::string address;
    Duration deadline;
  };
  // `own` is here and below the map that the client has, or null.
  Question next(const topology::Catalog* own);
  // Takes the answer to the last question. Returns the map only if the client may use it.
  Result<topology::Catalog> check(Result<topology::Catalog> map, const topology::Catalog* own, Time now);
  // Call it first if the node was expelled. Its map is outdated, so only a pinned client uses it.
  // Others take from it the addresses at which to ask for their first map.
  Result<topology::Catalog> check_expelled(topology::Catalog map);
  // A node of the client's own cluster has answered some request.
  void hear() { home_.hear(); }

 private:
  Result<topology::Catalog> reject_other_cluster(Result<topology::Catalog> map, const topology::Catalog* own, Time now);
  std::vector<std::string> addresses(const topology::Catalog* own) const;

  const std::vector<std::string> endpoints_;
  const bool is_pinned_;
  std::optional<topology::Catalog> outdated_;
  std::size_t next_ = 0;
  std::string asked_;  // the last address
  caller::HomeCluster home_;
  Duration deadline_;         // for one fetch; doubled when every address has failed once
  std::size_t failures_ = 0;  // since the last map
};

}  // namespace rift::client
