// A sequence of rows of any length, as a B+ tree that counts the rows below each link. A cp key may
// hold one beside its value. Replicas apply splices to it; the Redis port applies the same splices
// to its own copy. Each operation loads a logarithmic number of pages, plus those that it returns.
//
// The shape of the tree enters the state hash, so the rules that split pages must never change.
// Pages are not merged: an empty one is dropped.
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "rows/page.h"

namespace rift::rows {

class Tree {
 public:
  // Returns the stored child of a link. The page must stay valid during the call into the tree.
  using Loader = std::function<Result<const Page*>(std::uint64_t tree, const Link& link)>;
  Tree() = default;
  Tree(Head head, Loader load) : head_(std::move(head)), load_(std::move(load)) {}
  Tree(Tree&&) = default;
  Tree& operator=(Tree&&) = default;

  std::uint64_t size() const;
  struct Place {
    std::uint64_t position = 0;  // of the first row whose name is not less
    std::optional<Row> row{};    // if it has that name
  };
  // Needs rows that are sorted by name.
  Result<Place> find(ByteView name) const;
  // Appends the rows in [begin, end). After a failed load it still asks for the other pages, so
  // that the loader can fetch them together.
  Result<void> read(std::uint64_t begin, std::uint64_t end, std::vector<Row>& out) const;
  // Code::invalid if it reaches beyond the end. After a failed load, it may be half applied.
  Result<void> apply(const Splice& splice);

  struct Saved {
    Bytes head{};                                          // empty: there are no rows
    std::vector<std::pair<std::uint64_t, Bytes>> pages{};  // the changed ones, by id
    Garbage garbage{};
  };
  // Returns what must be stored. Afterwards the loader must know these pages.
  Saved save();
  // Loads every page, and checks that the links describe their children and that no page is empty,
  // overfull or used twice. Pages come from disk, so a violation is Code::corruption.
  Result<void> check_invariants() const;

 private:
  Result<const Page*> child(const Page& parent, const Link& link) const;
  Result<Page*> change(const Page& parent, Link& link);
  Result<void> read(const Page& page, std::uint64_t begin, std::uint64_t end, std::vector<Row>& out) const;
  Result<void> insert(Page& page, std::uint64_t position, const Splice& splice);
  Result<void> erase(Page& page, std::uint64_t begin, std::uint64_t end);
  void split(Link link, std::vector<Link>& parts);
  void drop(const Link& link, std::uint64_t height);
  void fit_root();
  Result<void> check_page(const Page& page, std::set<std::uint64_t>& ids) const;

  Head head_;
  Loader load_;
  std::vector<Garbage::Subtree> dropped_;
};

}  // namespace rift::rows
