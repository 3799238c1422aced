// Up to three comic strips about a run: a lost write, a stale read and a refusal. Internal to
// chaos/report.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "chaos/report/costs.h"

namespace rift::chaos::report {

struct Panel {
  enum class Picture : std::uint8_t { write, fault, overwrite, read, end };
  Picture picture = Picture::write;
  Time at{};
  std::string text{};   // one sentence
  NodeId node{};        // write, overwrite, read: whose client it was
  std::string label{};  // what it wrote or read
  std::string gone{};   // what is missing
  // fault: who could reach whom; or the nodes that it hit
  std::vector<std::vector<NodeId>> groups{};
};

struct Comic {
  enum class Topic : std::uint8_t { loss, stale_read, refusal };
  Topic topic = Topic::loss;
  std::size_t row = 0;  // of the results
  Headline title;
  std::vector<Panel> panels{};  // two to four
};

// `costs` has one entry for each row.
std::vector<Comic> draw_comics(std::span<const check::Row> rows, std::span<const Costs> costs,
                               std::span<const experiment::InjectedFault> injected, const check::History& history,
                               const fault::Geography& geography = {});

}  // namespace rift::chaos::report
