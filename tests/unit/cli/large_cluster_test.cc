// What `rift status` and `rift doctor` print about 64 nodes. These are simulated.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "admin/diagnosis.h"
#include "cli/diagnose/status_text.h"
#include "tests/sim/sized_cluster.h"

namespace rift::cli {
namespace {

using testing::HasSubstr;

std::string status_of(const admin::Survey& survey, Detail detail) {
  std::vector<NodeRow> rows;
  for (const auto& [node, reply] : survey.nodes)
    rows.push_back({.node = node, .endpoint = survey.catalog.member(node)->client_address, .reply = reply});
  return nodes_text(rows, detail) + keyspaces_text(survey, detail);
}

std::string doctor_of(const std::vector<admin::Diagnosis>& findings) {
  std::string text;
  for (const admin::Diagnosis& found : findings) text += found.topic + ": " + found.cause + "\n";
  return text;
}

TEST(LargeCluster, StatusAndDoctorFitAScreenAndStillNameEveryFault) {
  chaos::sim::SizedCluster large(64, chaos::sim::SizedCluster::no_repair);
  std::vector<std::vector<NodeId>> sides(2);
  for (const NodeId id : large.cluster.ids()) sides[id.value() > 40 ? 1 : 0].push_back(id);
  large.cluster.split(sides);
  for (std::uint32_t n = 53; n <= 64; ++n) large.cluster.node(NodeId(n)).crash(chaos::sim::SimDisk::Crash::kill);
  large.cluster.node(NodeId(7)).disk().stall(std::chrono::hours(1));
  large.survey();  // starts the tests of the disks
  large.world.run_for(std::chrono::seconds(5));
  const admin::Survey survey = large.survey();

  const std::string status = status_of(survey, Detail::summary);
  EXPECT_LE(std::ranges::count(status, '\n'), 24) << status;
  EXPECT_THAT(status, HasSubstr("39 nodes: n1 to n6, n8 to n40\n"));
  EXPECT_THAT(status, HasSubstr("12 nodes: n53 to n64\n     for example, n53: UNREACHABLE"));
  EXPECT_THAT(status, HasSubstr("reaches n41 to n52\n"));
  EXPECT_THAT(status, testing::ContainsRegex("\nn7 [^\n]*\n     disk  hangs"));
  EXPECT_THAT(status, HasSubstr("64 partitions on 64 nodes, 3 each"));
  EXPECT_GT(std::ranges::count(status_of(survey, Detail::each_node), '\n'), 128);

  const std::string doctor = doctor_of(admin::summarize(admin::diagnose(survey)));
  EXPECT_LE(std::ranges::count(doctor, '\n'), 24) << doctor;
  EXPECT_THAT(doctor, HasSubstr("the network is partitioned: n41 to n52 / n1 to n40\n"));
  EXPECT_THAT(doctor, HasSubstr("ports: 9 more, on n56, n57"));
  EXPECT_THAT(doctor, HasSubstr("the disk of n7 hangs"));
}

}  // namespace
}  // namespace rift::cli
