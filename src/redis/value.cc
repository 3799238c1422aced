#include "redis/value.h"

#include <array>
#include <bit>
#include <cmath>

#include "base/coding.h"
#include "base/overloaded.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

// No UTF-8 text begins so. One letter for the type follows, then the elements, each after its
// length of four bytes. A score is the eight bytes of its double, after its member.
constexpr ByteView mark = "\xffRIFT";
constexpr ByteView type_letters = "bhslz";  // in the order of Value; `b`: a string with the mark

void put_element(std::string& out, ByteView element) {
  put_u32(out, static_cast<std::uint32_t>(element.size()));
  out.append(element);
}

class Elements {
 public:
  explicit Elements(Bytes stored) : rest_(std::move(stored)) {}
  bool is_at_end() const { return rest_.empty(); }
  Result<Bytes> string() {
    const std::uint32_t size = TRY(KeyReader(rest_).u32());
    if (size > rest_.size() - sizeof(size)) return fail(Code::corruption, "a stored element is truncated");
    Bytes element = rest_.slice(sizeof(size), size);
    rest_ = rest_.slice(sizeof(size) + size);
    return element;
  }
  Result<double> score() {
    const auto number = std::bit_cast<double>(TRY(KeyReader(rest_).u64()));
    if (std::isnan(number)) return fail(Code::corruption, "a stored score is not a number");
    rest_ = rest_.slice(sizeof(number));
    return number;
  }

 private:
  Bytes rest_;
};

Result<void> add(Bytes field, Elements& rest, Hash& hash) {
  hash.emplace_hint(hash.end(), std::move(field), TRY(rest.string()));
  return {};
}
Result<void> add(Bytes member, Elements&, Set& set) {
  set.emplace_hint(set.end(), std::move(member));
  return {};
}
Result<void> add(Bytes element, Elements&, List& list) {
  list.push_back(std::move(element));
  return {};
}
Result<void> add(Bytes member, Elements& rest, SortedSet& set) {
  set.emplace_hint(set.end(), std::move(member), TRY(rest.score()));
  return {};
}

template <class Collection>
Result<Value> decode(const Bytes& stored) {
  Collection collection;
  Elements elements(stored);
  do {
    Bytes first = TRY(elements.string());
    TRY(add(std::move(first), elements, collection));
  } while (!elements.is_at_end());
  return Value(std::move(collection));
}

Result<Value> decode_marked(char type, const Bytes& rest) {
  if (type == 'h') return decode<Hash>(rest);
  if (type == 's') return decode<Set>(rest);
  if (type == 'l') return decode<List>(rest);
  if (type == 'z') return decode<SortedSet>(rest);
  if (type == 'b' && rest.view().starts_with(mark)) return Value(rest);
  return fail(Code::corruption, "a stored value has an unknown type");
}

// Calls `string` and `score` for the parts of a value, in their stored order.
template <class OnString, class OnScore>
void for_each_part(const Value& value, OnString string, OnScore score) {
  std::visit(overloaded{[&](const Bytes& text) { string(text); },
                        [&](const Hash& hash) {
                          for (const auto& [field, text] : hash) {
                            string(field);
                            string(text);
                          }
                        },
                        [&](const SortedSet& set) {
                          for (const auto& [member, number] : set) {
                            string(member);
                            score(number);
                          }
                        },
                        [&](const auto& elements) {
                          for (const Bytes& element : elements) string(element);
                        }},
             value);
}

}  // namespace

Bytes encode_value(const Value& value) {
  const Bytes* text = std::get_if<Bytes>(&value);
  if (text != nullptr && !text->view().starts_with(mark)) return *text;
  std::string out(mark);
  out += type_letters[value.index()];
  if (text != nullptr) return out.append(*text);
  for_each_part(
      value, [&](ByteView element) { put_element(out, element); },
      [&](double score) { put_u64(out, std::bit_cast<std::uint64_t>(score)); });
  return out;
}

Value decode_value(const Bytes& stored) {
  if (stored.size() <= mark.size() || !stored.view().starts_with(mark)) return stored;
  auto value = decode_marked(stored.view()[mark.size()], stored.slice(mark.size() + 1));
  return value ? std::move(*value) : Value(stored);
}

const char* type_name(const Value& value) { return std::array{"string", "hash", "set", "list", "zset"}[value.index()]; }

std::size_t weight_of(const Value& value) {
  std::size_t bytes = 0;
  for_each_part(
      value, [&](ByteView element) { bytes += element.size() + element_overhead_bytes; }, [](double) {});
  return bytes;
}

bool is_empty_collection(const Value& value) {
  return value.index() != 0 && std::visit([](const auto& elements) { return elements.empty(); }, value);
}

}  // namespace rift::redis
