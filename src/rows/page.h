// The parts of a row tree (tree.h) and their stored form. Numbers are varints, and each byte
// string follows its length. Decoders accept any input, and return slices of it.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace rift::rows {

constexpr std::size_t name_bytes_max = 2048;

struct Row {
  Bytes name{};
  Bytes value{};
  friend bool operator==(const Row&, const Row&) = default;
};

struct Page;

// Points from a page to one of its children.
struct Link {
  Bytes first{};                    // the name of the child's first row
  std::uint64_t count = 0;          // of all rows below it
  std::uint64_t id = 0;             // never reused within the tree
  std::uint64_t hash = 0;           // of the stored child
  std::shared_ptr<Page> changed{};  // the child, if it differs from the stored one
};

// A leaf has height 0 and holds rows. Every other page holds links.
struct Page {
  std::uint64_t height = 0;
  std::vector<Row> rows{};
  std::vector<Link> links{};
};
Bytes encode(const Page& page);
Result<Page> decode_page(const Bytes& stored);

// What a key's record holds of its tree.
struct Head {
  std::uint64_t tree = 0;  // unique within the partition; 0: not stored yet
  std::uint64_t last_page = 0;
  Page root{};
};
Bytes encode(const Head& head);
Result<Head> decode_head(const Bytes& stored);
// Identifies a page within its partition.
std::string page_name(std::uint64_t tree, std::uint64_t page);

// Replaces `erased` rows, from `position` on, by `rows`.
struct Splice {
  std::uint64_t position = 0;
  std::uint64_t erased = 0;
  std::vector<Row> rows{};
};
void append(const Splice& splice, std::string& out);
Result<std::vector<Splice>> decode_splices(const Bytes& encoded);
// The position of the first splice; 0 if there is none.
std::uint64_t first_position(const Bytes& splices);

// In a dump, all parts of a key but the last have this value. So a key that is half restored is
// never taken for the whole.
constexpr ByteView incomplete_value = "(incomplete collection: further parts follow)";

// Stored pages that no tree uses any more.
struct Garbage {
  struct Subtree {
    std::uint64_t id = 0;
    std::uint64_t height = 0;  // 0: the page alone
  };
  std::uint64_t tree = 0;
  std::vector<Subtree> subtrees{};
};
Garbage children_of(std::uint64_t tree, const Page& page);
Bytes encode(const Garbage& garbage);
Result<Garbage> decode_garbage(const Bytes& stored);

}  // namespace rift::rows
