// What is wrong with a cluster and what to do about it, for `rift doctor`. Pure.
#pragma once

#include <string>
#include <vector>

#include "admin/members.h"

namespace rift::admin {

struct Diagnosis {
  enum class Severity : std::uint8_t { ok, warning, problem };
  // ports, network, clocks, disks, limits, versions, certificates, data, regions or endpoints
  std::string topic;
  Severity severity = Severity::ok;
  std::string cause;
  std::string remedy{};
  NodeId node{};  // 0: it is not about a single node
};

// At least one for each topic, but none about regions in a cluster without them.
std::vector<Diagnosis> diagnose(const Survey& survey);
// For a large cluster. Keeps three findings about single nodes for each kind of fault, and
// replaces the others by one that names their nodes.
std::vector<Diagnosis> summarize(const std::vector<Diagnosis>& findings);

}  // namespace rift::admin
