#include "redis/draft.h"

namespace rift::redis {
namespace {

constexpr std::size_t short_read_rows_max = 16;

auto wrong_type() { return fail(Code::invalid, "WRONGTYPE Operation against a key holding the wrong kind of value"); }

rows::Tree tree_of(std::vector<Row> all) {
  rows::Tree tree;
  const auto filled = tree.apply({.rows = std::move(all)});
  ASSERT(filled.has_value());
  return tree;
}

}  // namespace

bool Draft::await_misses() {
  if (fiber_ == nullptr || is_abandoned_ || snapshot_.misses() == 0) return false;
  const Duration before = thread_cpu_time();
  fiber_->suspend();
  suspended_ += thread_cpu_time() - before;
  return !is_abandoned_;
}

void Draft::await_keys(std::span<const Bytes> keys) {
  if (fiber_ == nullptr || is_abandoned_ || keys.size() < 2) return;
  for (const Bytes& key : keys) {
    if (!entries_.contains(key)) snapshot_.find(key);
  }
  await_misses();
}

const Item* Draft::find(const Bytes& key) {
  if (is_abandoned_) return nullptr;
  const Item* item = snapshot_.find(key);
  return item == nullptr && await_misses() ? snapshot_.find(key) : item;
}

Result<const rows::Page*> Draft::page(PartitionId partition, std::uint64_t tree, const rows::Link& link) {
  if (is_abandoned_) return fail(Code::not_ready, "the run is abandoned");
  auto found = snapshot_.page(partition, tree, link);
  if (!found && !gathers_pages_ && await_misses()) return snapshot_.page(partition, tree, link);
  return found;
}

Draft::Entry& Draft::at(const Bytes& key) {
  const auto [found, is_new] = entries_.try_emplace(key);
  if (const Item* item = is_new ? find(key) : nullptr) load(*item, found->second);
  return found->second;
}

void Draft::load(const Item& item, Entry& entry) {
  entry.read = &item;
  if (!item.found) return;
  Value value = decode_value(item.value);
  auto head = rows::decode_head(item.rows);
  const bool has_rows = !value.is_packed && !item.rows.empty() && head;
  // Another client may have copied the value of a large collection.
  if (!value.is_packed && !has_rows && value.type != Type::stream) value = {.type = Type::string, .text = item.value};
  entry.type = value.type;
  entry.text = value.text;
  entry.ttl = item.ttl;
  visit(value.rows.size());
  if (!value.rows.empty()) entry.tree = tree_of(std::move(value.rows));
  if (!has_rows) return;
  entry.rows_of = item.key;
  entry.tree = {std::move(*head),
                [this, partition = snapshot_.partition_of(item.key)](std::uint64_t tree, const rows::Link& link) {
                  return page(partition, tree, link);
                }};
}

Result<const Bytes*> Draft::string(const Bytes& key) {
  const Entry& entry = at(key);
  if (entry.exists() && entry.type != Type::string) return wrong_type();
  return entry.exists() ? &entry.text : nullptr;
}

Result<Elements> Draft::open(const Bytes& key, Type type) {
  if (const Entry& entry = at(key); entry.exists() && entry.type != type) return wrong_type();
  return Elements(*this, key, type);
}

Result<void> Draft::put(const Bytes& key, const Bytes& text, std::optional<Duration> ttl) {
  TRY(check_value_size(text.size()));
  const bool keeps_ttl = !ttl && at(key).keeps_ttl;
  put(key, Content{.type = Type::string, .text = text}, ttl ? *ttl : at(key).ttl);
  if (keeps_ttl) at(key).keeps_ttl = true;
  return {};
}

void Draft::put(const Bytes& key, Content content, Duration ttl) {
  Entry& entry = entries_[key];
  if (content.type > Type::string) fed_.push_back(key);
  visit(content.text.size() / bytes_per_visit);
  static_cast<Content&>(entry) = std::move(content);
  entry.ttl = ttl;
  entry.keeps_ttl = false;
  entry.is_changed = true;
}

void Draft::put(const Bytes& key, Type type, std::vector<Row> all) {
  if (all.empty()) return static_cast<void>(erase(key));
  put(key, Content{.type = type, .tree = tree_of(std::move(all))}, Duration());
}

bool Draft::erase(const Bytes& key) {
  if (!at(key).exists()) return false;
  put(key, Content(), Duration());
  return true;
}

bool Draft::set_ttl(const Bytes& key, Duration ttl) {
  Entry& entry = at(key);
  if (!entry.exists()) return false;
  entry.ttl = ttl;
  entry.keeps_ttl = false;
  entry.is_changed = true;
  return true;
}

// The snapshot notes each failure of the tree as a miss.
bool Elements::try_read(Span span, std::vector<Row>& found) const {
  const bool was_complete = draft_.snapshot_.misses() == 0;
  draft_.gathers_pages_ = true;
  const bool has_all = entry_.tree.read(span.begin, span.end, found).has_value();
  if (!has_all && was_complete && span.size() <= short_read_rows_max) {
    const std::size_t ahead = draft_.snapshot_.rows_to_read_ahead();
    static_cast<void>(entry_.tree.read(span.begin - std::min(span.begin, ahead), span.end + ahead, found));
  }
  draft_.gathers_pages_ = false;
  return has_all;
}

std::vector<Row> Elements::read(Span span) const {
  std::vector<Row> found;
  if (is_lost_ || !draft_.visit(span.size())) return {};
  for (; !try_read(span, found); found.clear()) {
    if (!draft_.await_misses()) return {};
  }
  std::size_t large = 0;
  for (const Row& row : found) large += (row.name.size() + row.value.size()) / bytes_per_visit;
  return draft_.visit(large) ? std::move(found) : std::vector<Row>();
}

Row Elements::at(std::size_t position) const {
  std::vector<Row> found = read({position, position + 1});
  return found.empty() ? Row() : std::move(found.front());
}

void Elements::replace(Span span, std::vector<Row> by) {
  if (span.size() == 0 && by.empty()) return;
  for (const Row& row : by) draft_.visit(1 + (row.name.size() + row.value.size()) / bytes_per_visit);
  if (!by.empty() && (draft_.fed_.empty() || draft_.fed_.back() != key_)) draft_.fed_.push_back(key_);
  const rows::Splice splice{.position = span.begin, .erased = span.size(), .rows = std::move(by)};
  if (!draft_.visit(1) || !entry_.tree.apply(splice)) return;
  if (!is_packed()) rows::append(splice, entry_.splices);
  entry_.type = type_;
  entry_.is_changed = true;
  if (size() == 0 && type_ != Type::stream) draft_.erase(key_);
}

std::size_t Elements::lower_bound(ByteView name) const {
  const Span span = locate(name).first;
  is_lost_ = is_lost_ || span.begin > size();
  return is_lost_ ? 0 : span.begin;
}

// The span is that of the row, or the empty one where it belongs.
std::pair<Span, std::optional<Row>> Elements::locate(ByteView name) const {
  if (!draft_.visit(1 + name.size() / bytes_per_visit)) return {};
  auto place = entry_.tree.find(name);
  if (!place) return {{size() + 1, size() + 1}, std::nullopt};  // nothing can be put there
  const Span span{place->position, place->position + (place->row ? 1 : 0)};
  return {span, std::move(place->row)};
}

bool Elements::put(Row row) {
  const Span span = locate(row.name).first;
  replace(span, {std::move(row)});
  return span.size() == 0;
}

bool Elements::erase(ByteView name) {
  const Span span = locate(name).first;
  replace(span);
  return span.size() > 0;
}

}  // namespace rift::redis
