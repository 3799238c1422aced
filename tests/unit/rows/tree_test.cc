#include "rows/tree.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "rows/stored_pages.h"

namespace rift::rows {
namespace {

struct RowTree : testing::Test {
  Tree open() {
    loads = 0;
    reader.emplace(
        [this](const std::string& name) -> Result<std::optional<Bytes>> {
          ++loads;
          return std::optional(pages.at(name));
        },
        SIZE_MAX);
    return reader->open(MUST(decode_head(head)));
  }
  void sweep(const Garbage& garbage) {
    for (const auto& [id, height] : garbage.subtrees) {
      if (height > 0) sweep(children_of(0, MUST(decode_page(pages.at(page_name(0, id))))));
      pages.erase(page_name(0, id));
    }
  }
  void apply(const std::vector<Splice>& splices) {
    Tree tree = open();
    for (const Splice& splice : splices) MUST(tree.apply(splice));
    const Tree::Saved saved = tree.save();
    head = saved.head;
    for (const auto& [id, page] : saved.pages) pages[page_name(0, id)] = page;
    sweep(saved.garbage);
  }
  Bytes head;
  std::map<std::string, Bytes> pages;
  std::optional<StoredPages> reader;
  std::size_t loads = 0;
};

TEST_F(RowTree, RandomSplicesMatchAVectorAndLeaveNoUnusedPage) {
  Rng random(1);
  std::vector<Row> model;
  for (int round = 0; round < 300; ++round) {
    std::vector<Splice> splices(random.between(1, 5));
    for (Splice& splice : splices) {
      splice.position = random.below(model.size() + 1);
      splice.erased = std::min(random.below(random.chance(0.05) ? 3000 : 3), model.size() - splice.position);
      splice.rows.resize(random.below(random.chance(0.1) ? 300 : 3));
      for (Row& row : splice.rows)
        row = {std::string(random.below(900), 'n'), std::string(random.chance(0.02) ? 9000 : random.below(9), 'v')};
      const auto at = model.begin() + static_cast<std::ptrdiff_t>(splice.position);
      model.insert(model.erase(at, at + static_cast<std::ptrdiff_t>(splice.erased)), splice.rows.begin(),
                   splice.rows.end());
    }
    apply(splices);
    std::vector<Row> all;
    MUST(open().read(0, UINT64_MAX, all));
    ASSERT_TRUE(all == model) << round;
    ASSERT_EQ(loads, pages.size()) << round;
    ASSERT_LT(head.size(), 8192U);
    const auto checked = open().check_invariants();
    ASSERT_TRUE(checked) << round << ": " << checked.error().detail;
  }
}

TEST_F(RowTree, RandomSortedWritesMatchASetAndKeepTheReleasedShape) {
  Rng random(2);
  std::set<std::string> model;
  for (int round = 0; round < 2000; ++round) {
    const std::uint64_t number = random.below(700);
    const std::string name = std::to_string(number) + std::string(number < 300 ? 0 : number, 'n');
    const Tree::Place place = MUST(open().find(name));
    ASSERT_EQ(place.row.has_value(), model.contains(name)) << round;
    ASSERT_EQ(place.position, static_cast<std::uint64_t>(std::distance(model.begin(), model.lower_bound(name))));
    Splice splice{.position = place.position, .erased = model.erase(name)};
    if (random.chance(0.7)) splice.rows.push_back({*model.insert(name).first, "v"});
    apply({splice});
  }
  EXPECT_TRUE(open().check_invariants());
  EXPECT_EQ(xxh3_64(head), 10952763635363318051U) << "replicas of two releases must build the same pages";
}

TEST_F(RowTree, RandomWrongCountsAreReportedAndTripNoAssertion) {
  apply({{.rows = std::vector<Row>(300, {std::string(500, 'n'), "v"})}});
  const Head sound = MUST(decode_head(head));
  Rng random(3);
  for (int round = 0; round < 300; ++round) {
    Head wrong = sound;
    Link& link = wrong.root.links[random.below(wrong.root.links.size())];
    link.count = random.chance(0.2) ? 0 : link.count ^ (std::uint64_t{1} << random.below(64));
    head = encode(wrong);
    Tree tree = open();
    EXPECT_FALSE(tree.check_invariants());
    for (int i = 0; i < 5; ++i) {
      Splice splice{.position = random.below(200)};
      splice.erased = random.below(150);
      splice.rows.resize(random.below(100));
      static_cast<void>(tree.apply(splice));
    }
    EXPECT_TRUE(decode_head(tree.save().head));
  }
}

TEST_F(RowTree, LookupsAndRangeErasesLoadOnlyTheirPaths) {
  Splice fill;
  for (int i = 100'000; i < 200'000; ++i) fill.rows.push_back({std::to_string(i), "v"});
  apply({fill});
  EXPECT_EQ(MUST(open().find("154321")).position, 54'321U);
  EXPECT_EQ(loads, 2U);
  apply({{.position = 5, .erased = 99'990}});
  EXPECT_EQ(loads, 4U);
  EXPECT_EQ(pages.size(), 4U);
  EXPECT_EQ(open().apply({.position = 10, .erased = 1}).error().code, Code::invalid);
}

TEST_F(RowTree, ADamagedPageIsNoticed) {
  apply({{.rows = std::vector<Row>(100, {"n", "v"})}});
  pages.begin()->second = encode(Page{.rows = std::vector<Row>(50, {"n", "w"})});
  std::vector<Row> all;
  EXPECT_EQ(open().read(0, 1, all).error().code, Code::corruption);
}

TEST(RowSplices, HaveAFixedFormAndNoPrefixOfItDecodes) {
  std::string bytes;
  append({.position = 300, .erased = 1, .rows = {{"n", "vv"}}}, bytes);
  EXPECT_EQ(bytes, "\xac\x02\x01\x01\x01n\x02vv");
  for (std::size_t size = 1; size < bytes.size(); ++size) EXPECT_FALSE(decode_splices(bytes.substr(0, size)));
}

}  // namespace
}  // namespace rift::rows
