#include "rows/page.h"

#include "base/coding.h"

namespace rift::rows {
namespace {

constexpr std::uint64_t height_max = 64;

void put_number(std::uint64_t number, std::string& out) {
  for (; number >= 0x80; number >>= 7U) out += static_cast<char>(number | 0x80U);
  out += static_cast<char>(number);
}

void put_text(ByteView text, std::string& out) {
  put_number(text.size(), out);
  out += text;
}

void put_rows(std::span<const Row> rows, std::string& out) {
  put_number(rows.size(), out);
  for (const Row& row : rows) {
    put_text(row.name, out);
    put_text(row.value, out);
  }
}

void put_page(const Page& page, std::string& out) {
  put_number(page.height, out);
  if (page.height == 0) return put_rows(page.rows, out);
  put_number(page.links.size(), out);
  for (const Link& link : page.links) {
    put_text(link.first, out);
    for (const std::uint64_t number : {link.count, link.id, link.hash}) put_number(number, out);
  }
}

// After malformed input, it returns zeros and empty strings, and finish() fails.
class Reader {
 public:
  explicit Reader(const Bytes& input) : input_(input) {}

  bool has_more() const { return at_ < input_.size(); }
  template <class T>
  Result<T> finish(T decoded) const {
    if (is_malformed_ || has_more()) return fail(Code::corruption, "the rows of a collection are malformed");
    return decoded;
  }

  std::uint64_t number(std::uint64_t most = UINT64_MAX) {
    std::uint64_t sum = 0;
    for (unsigned shift = 0; shift < 64 && has_more(); shift += 7) {
      const auto byte = static_cast<unsigned char>(input_.view()[at_++]);
      sum |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return sum <= most ? sum : give_up();
    }
    return give_up();
  }
  std::vector<Row> rows() {
    std::vector<Row> all(count(2));
    for (Row& row : all) row = {.name = name(), .value = text()};
    return all;
  }
  Page page() {
    Page found{.height = number(height_max)};
    if (found.height == 0) return {.rows = rows()};
    found.links.resize(count(4));
    if (found.links.empty()) give_up();
    for (Link& link : found.links) link = {.first = name(), .count = number(), .id = number(), .hash = number()};
    return found;
  }

 private:
  std::size_t count(std::size_t bytes_each_min) {
    const std::uint64_t wanted = number();
    return wanted <= (input_.size() - at_) / bytes_each_min ? static_cast<std::size_t>(wanted) : give_up();
  }
  Bytes text() {
    const std::size_t size = count(1);
    at_ += size;
    return size == 0 ? Bytes() : input_.slice(at_ - size, size);
  }
  Bytes name() {
    Bytes found = text();
    if (found.size() > name_bytes_max) give_up();
    return found;
  }
  std::size_t give_up() {
    is_malformed_ = true;
    at_ = input_.size();
    return 0;
  }

  const Bytes& input_;
  std::size_t at_ = 0;
  bool is_malformed_ = false;
};

}  // namespace

Bytes encode(const Page& page) {
  std::string out;
  put_page(page, out);
  return out;
}

Result<Page> decode_page(const Bytes& stored) {
  Reader reader(stored);
  return reader.finish(reader.page());
}

Bytes encode(const Head& head) {
  std::string out;
  put_number(head.tree, out);
  put_number(head.last_page, out);
  put_page(head.root, out);
  return out;
}

Result<Head> decode_head(const Bytes& stored) {
  if (stored.empty()) return Head();
  Reader reader(stored);
  return reader.finish(Head{.tree = reader.number(), .last_page = reader.number(), .root = reader.page()});
}

std::string page_name(std::uint64_t tree, std::uint64_t page) {
  std::string name;
  put_u64(name, tree);
  put_u64(name, page);
  return name;
}

void append(const Splice& splice, std::string& out) {
  put_number(splice.position, out);
  put_number(splice.erased, out);
  put_rows(splice.rows, out);
}

Result<std::vector<Splice>> decode_splices(const Bytes& encoded) {
  Reader reader(encoded);
  std::vector<Splice> all;
  while (reader.has_more())
    all.push_back({.position = reader.number(), .erased = reader.number(), .rows = reader.rows()});
  return reader.finish(std::move(all));
}

std::uint64_t first_position(const Bytes& splices) { return Reader(splices).number(); }

Garbage children_of(std::uint64_t tree, const Page& page) {
  Garbage garbage{.tree = tree};
  for (const Link& link : page.links) garbage.subtrees.push_back({.id = link.id, .height = page.height - 1});
  return garbage;
}

Bytes encode(const Garbage& garbage) {
  std::string out;
  put_number(garbage.tree, out);
  for (const Garbage::Subtree& subtree : garbage.subtrees) {
    put_number(subtree.id, out);
    put_number(subtree.height, out);
  }
  return out;
}

Result<Garbage> decode_garbage(const Bytes& stored) {
  Reader reader(stored);
  Garbage garbage{.tree = reader.number()};
  while (reader.has_more()) garbage.subtrees.push_back({.id = reader.number(), .height = reader.number()});
  return reader.finish(std::move(garbage));
}

}  // namespace rift::rows
