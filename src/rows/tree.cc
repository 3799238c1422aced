#include "rows/tree.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/hash.h"

namespace rift::rows {
namespace {

constexpr std::size_t page_entries_max = 64;
constexpr std::size_t page_bytes_soft = 4096;

std::uint64_t count_of(const Page& page) {
  std::uint64_t count = page.rows.size();
  for (const Link& link : page.links) count += link.count;
  return count;
}

bool is_large(const Page& page) {
  if (page.rows.size() + page.links.size() > page_entries_max) return true;
  std::size_t bytes = 0;
  for (const Row& row : page.rows) bytes += row.name.size() + row.value.size();
  for (const Link& link : page.links) bytes += link.first.size();
  return bytes > page_bytes_soft;
}

// Each half keeps a row or two links.
bool can_split(const Page& page) { return page.rows.size() >= 2 || page.links.size() >= 4; }

// The decoder and every change keep this true, whatever the stored counts and names are.
bool is_well_formed(const Page& page) {
  return page.height == 0 ? page.links.empty() : page.rows.empty() && !page.links.empty();
}

const Bytes& first_name(const Page& page) {
  return page.height == 0 ? page.rows.front().name : page.links.front().first;
}

void describe_child(Link& link) {
  ASSERT(link.changed != nullptr);
  const Page& page = *link.changed;
  link.count = count_of(page);
  if (link.count > 0) link.first = first_name(page);
}

template <class Entries>
auto entry_at(Entries& entries, std::uint64_t position) {
  return entries.begin() + static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(position, entries.size()));
}

template <class T>
std::vector<T> take_second_half(std::vector<T>& entries) {
  const auto middle = entry_at(entries, entries.size() / 2);
  std::vector<T> half(std::make_move_iterator(middle), std::make_move_iterator(entries.end()));
  entries.erase(middle, entries.end());
  entries.shrink_to_fit();
  return half;
}

void save_children(Page& page, Tree::Saved& saved) {
  ASSERT(is_well_formed(page));
  for (Link& link : page.links) {
    const std::shared_ptr<Page> changed = std::exchange(link.changed, nullptr);
    if (!changed) continue;
    ASSERT(changed->height + 1 == page.height);
    save_children(*changed, saved);
    link.hash = xxh3_64(saved.pages.emplace_back(link.id, encode(*changed)).second);
  }
}

}  // namespace

std::uint64_t Tree::size() const { return count_of(head_.root); }

Result<const Page*> Tree::child(const Page& parent, const Link& link) const {
  if (link.changed) return link.changed.get();
  const Page* page = TRY(load_(head_.tree, link));
  if (page->height + 1 != parent.height) return fail(Code::corruption, "a page of a collection has the wrong height");
  return page;
}

Result<Page*> Tree::change(const Page& parent, Link& link) {
  if (!link.changed) link.changed = std::make_shared<Page>(*TRY(child(parent, link)));
  return link.changed.get();
}

Result<Tree::Place> Tree::find(ByteView name) const {
  std::uint64_t position = 0;
  const Page* page = &head_.root;
  while (page->height > 0) {
    auto link = page->links.begin();
    for (; link + 1 != page->links.end() && link[1].first.view() <= name; ++link) position += link->count;
    page = TRY(child(*page, *link));
  }
  const auto found = std::ranges::find_if(page->rows, [&](const Row& row) { return row.name.view() >= name; });
  Place place{.position = position + static_cast<std::uint64_t>(found - page->rows.begin())};
  if (found != page->rows.end() && found->name.view() == name) place.row = *found;
  return place;
}

Result<void> Tree::read(std::uint64_t begin, std::uint64_t end, std::vector<Row>& out) const {
  return begin < end ? read(head_.root, begin, end, out) : Result<void>();
}

Result<void> Tree::read(const Page& page, std::uint64_t begin, std::uint64_t end, std::vector<Row>& out) const {
  out.insert(out.end(), entry_at(page.rows, begin), entry_at(page.rows, end));
  Result<void> result;
  for (auto link = page.links.begin(); link != page.links.end() && end > 0; ++link) {
    if (begin < link->count) {
      const auto below = child(page, *link);
      if (auto done = below ? read(**below, begin, end, out) : Failed(below.error()); !done) result = done;
    }
    begin -= std::min(begin, link->count);
    end -= std::min(end, link->count);
  }
  return result;
}

Result<void> Tree::apply(const Splice& splice) {
  if (splice.position > size() || splice.erased > size() - splice.position)
    return fail(Code::invalid, "the position is beyond the end of the collection");
  if (!splice.rows.empty()) TRY(insert(head_.root, splice.position, splice));
  const std::uint64_t begin = splice.position + splice.rows.size();
  auto erased = splice.erased > 0 ? erase(head_.root, begin, begin + splice.erased) : Result<void>();
  fit_root();
  ASSERT(is_well_formed(head_.root));
  return erased;
}

Result<void> Tree::insert(Page& page, std::uint64_t position, const Splice& splice) {
  ASSERT(is_well_formed(page));
  if (page.height == 0) {
    page.rows.insert(entry_at(page.rows, position), splice.rows.begin(), splice.rows.end());
    return {};
  }
  auto link = page.links.begin();
  // Between two pages, a new row joins the one that find() has loaded, and a replacement the other.
  for (; link + 1 != page.links.end() && position + (splice.erased > 0 ? 1 : 0) > link->count; ++link)
    position -= link->count;
  Page* below = TRY(change(page, *link));
  TRY(insert(*below, position, splice));
  std::vector<Link> parts;
  split(std::move(*link), parts);
  *link = std::move(parts.front());
  page.links.insert(link + 1, parts.begin() + 1, parts.end());
  return {};
}

// Loads only the children that keep some of their rows.
Result<void> Tree::erase(Page& page, std::uint64_t begin, std::uint64_t end) {
  page.rows.erase(entry_at(page.rows, begin), entry_at(page.rows, end));
  Result<void> result;
  for (auto link = page.links.begin(); link != page.links.end() && end > 0; ++link) {
    const std::uint64_t count = link->count;
    if (begin == 0 && end >= count) {
      drop(*link, page.height - 1);
      link->count = 0;
    } else if (begin < count) {
      const auto below = change(page, *link);
      if (auto done = below ? erase(**below, begin, end) : Failed(below.error()); !done) result = done;
      if (below) describe_child(*link);
    }
    begin -= std::min(begin, count);
    end -= std::min(end, count);
  }
  std::erase_if(page.links, [](const Link& link) { return link.count == 0; });
  return result;
}

void Tree::split(Link link, std::vector<Link>& parts) {
  Page& page = *link.changed;
  if (!can_split(page) || !is_large(page)) return describe_child(parts.emplace_back(std::move(link)));
  Page right{.height = page.height, .rows = take_second_half(page.rows), .links = take_second_half(page.links)};
  ASSERT(is_well_formed(page));
  ASSERT(is_well_formed(right));
  split(std::move(link), parts);
  split({.id = ++head_.last_page, .changed = std::make_shared<Page>(std::move(right))}, parts);
}

// The stored copy of a changed page may list children that now belong to another page.
void Tree::drop(const Link& link, std::uint64_t height) {
  dropped_.push_back({.id = link.id, .height = link.changed ? 0 : height});
  if (!link.changed) return;
  ASSERT(link.changed->height == height);
  for (const Link& below : link.changed->links) drop(below, height - 1);
}

// The root is a part of the key's record, so it stays small even if a row is large.
void Tree::fit_root() {
  Page& root = head_.root;
  if (root.links.empty()) root.height = 0;
  while (root.links.size() == 1 && root.links.front().changed && !is_large(*root.links.front().changed)) {
    const Link only = root.links.front();
    dropped_.push_back({.id = only.id});
    root = std::move(*only.changed);
  }
  while (is_large(root) && (root.height == 0 || can_split(root))) {
    Page above{.height = root.height + 1};
    split({.id = ++head_.last_page, .changed = std::make_shared<Page>(std::exchange(root, {}))}, above.links);
    root = std::move(above);
  }
}

Tree::Saved Tree::save() {
  Saved saved{.garbage = {.tree = head_.tree, .subtrees = std::exchange(dropped_, {})}};
  save_children(head_.root, saved);
  if (size() > 0) saved.head = encode(head_);
  return saved;
}

Result<void> Tree::check_invariants() const {
  std::set<std::uint64_t> ids;
  return check_page(head_.root, ids);
}

Result<void> Tree::check_page(const Page& page, std::set<std::uint64_t>& ids) const {
  // An erase may lengthen the names in links, so only leaves are bounded in bytes.
  if (page.links.size() > page_entries_max || (page.rows.size() > 1 && is_large(page)))
    return fail(Code::corruption, "a page of a collection is overfull");
  for (const Link& link : page.links) {
    if (link.id > head_.last_page || !ids.insert(link.id).second)
      return fail(Code::corruption, "a page of a collection has an id that is not its own");
    const Page& below = *TRY(child(page, link));
    if (link.count == 0 || link.count != count_of(below) || link.first != first_name(below))
      return fail(Code::corruption, "a page of a collection does not match its link");
    TRY(check_page(below, ids));
  }
  return {};
}

}  // namespace rift::rows
