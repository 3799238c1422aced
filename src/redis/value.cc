#include "redis/value.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <set>

#include "base/coding.h"

namespace rift::redis {
namespace {

// No UTF-8 text begins so. One letter for the type follows.
constexpr ByteView mark = "\xffRIFT";
constexpr ByteView packed_letters = " bhslz";  // in the order of Type; `b`: a string with the mark
constexpr ByteView unpacked_letters = "  HSLZX";
constexpr std::size_t stream_id_bytes = 16;
constexpr std::size_t plain_member_bytes_max = 1024;
constexpr ByteView by_score = "a";
constexpr ByteView by_member = "m";
constexpr std::uint64_t sign_bit = std::uint64_t{1} << 63;

void put_sized(std::string& out, ByteView text) {
  put_u32(out, static_cast<std::uint32_t>(text.size()));
  out.append(text);
}

Result<Bytes> take_sized(Bytes& rest) {
  const std::uint32_t size = TRY(KeyReader(rest).u32());
  if (size > rest.size() - sizeof(size)) return fail(Code::corruption, "a stored element is truncated");
  return std::exchange(rest, rest.slice(sizeof(size) + size)).slice(sizeof(size), size);
}

Result<std::vector<Row>> unpack_sorted_set(Bytes rest) {
  std::vector<Scored> members;
  std::set<ByteView> seen;
  for (; !rest.empty(); rest = rest.slice(sizeof(double))) {
    const Bytes member = TRY(take_sized(rest));
    const auto score = std::bit_cast<double>(TRY(KeyReader(rest).u64()));
    if (std::isnan(score)) return fail(Code::corruption, "a stored score is not a number");
    if (seen.insert(member).second) members.push_back({score, member});
  }
  return rows_of(members);
}

Result<std::vector<Row>> unpack(Type type, Bytes rest) {
  if (type == Type::zset) return unpack_sorted_set(rest);
  std::vector<Row> all;
  while (!rest.empty()) {
    Element element{.member = TRY(take_sized(rest))};
    if (type == Type::hash) element.payload = TRY(take_sized(rest));
    all.push_back(type == Type::list ? Row{.value = element.member} : row_of(element));
  }
  if (type != Type::list) sort_rows(all);
  return all;
}

void pack(Type type, const Row& row, std::string& out) {
  if (type == Type::list) return put_sized(out, row.value);
  if (type == Type::zset && !row.name.view().starts_with(by_member)) return;
  const Element element = element_of(row, type == Type::zset ? by_member.size() : 0);
  put_sized(out, element.member);
  if (type == Type::hash) put_sized(out, element.payload);
  if (type == Type::zset) put_u64(out, std::bit_cast<std::uint64_t>(scored_of(row).score));
}

// For people who see the value in `rift get`.
std::string label_of(Type type) { return std::string(" (Redis ") + type_name(type) + ")"; }

// These bytes sort like the numbers.
std::string encode_score(double score) {
  const auto bits = std::bit_cast<std::uint64_t>(score == 0 ? 0.0 : score);
  std::string out;
  put_u64(out, (bits & sign_bit) != 0 ? ~bits : bits | sign_bit);
  return out;
}

double decode_score(ByteView bytes) {
  const std::uint64_t bits = KeyReader(bytes).u64().value_or(0);
  const auto score = std::bit_cast<double>((bits & sign_bit) != 0 ? bits ^ sign_bit : ~bits);
  return std::isnan(score) ? 0 : score;
}

}  // namespace

const char* type_name(Type type) {
  return std::array{"none", "string", "hash", "set", "list", "zset", "stream"}[static_cast<std::size_t>(type)];
}

Bytes encode_value(const Value& value) {
  if (value.type == Type::string && !value.text.view().starts_with(mark)) return value.text;
  std::string out(mark);
  out += (value.is_packed ? packed_letters : unpacked_letters)[static_cast<std::size_t>(value.type)];
  out += value.text;
  if (!value.is_packed) out += label_of(value.type);
  for (const Row& row : value.rows) pack(value.type, row, out);
  return out;
}

Value decode_value(const Bytes& stored) {
  Value plain{.type = Type::string, .text = stored};
  if (stored.size() <= mark.size() || !stored.view().starts_with(mark)) return plain;
  const char letter = stored.view()[mark.size()];
  const Bytes rest = stored.slice(mark.size() + 1);
  if (letter == 'b' && rest.view().starts_with(mark)) return {.type = Type::string, .text = rest};
  constexpr auto first = static_cast<std::size_t>(Type::hash);
  if (const std::size_t type = unpacked_letters.find(letter, first); type != ByteView::npos) {
    const Bytes text = rest.slice(0, letter == 'X' ? stream_id_bytes : 0);
    if (rest.view().substr(text.size()) != label_of(static_cast<Type>(type))) return plain;
    return {.type = static_cast<Type>(type), .text = text, .is_packed = false};
  }
  const std::size_t type = packed_letters.find(letter, first);
  if (type == ByteView::npos || rest.empty()) return plain;
  auto all = unpack(static_cast<Type>(type), rest);
  return all ? Value{.type = static_cast<Type>(type), .rows = std::move(*all)} : plain;
}

Row row_of(const Element& element, ByteView prefix) {
  const ByteView member = element.member;
  if (member.size() <= plain_member_bytes_max)
    return {.name = prefix.empty() ? element.member : std::string(prefix).append(member), .value = element.payload};
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(member.data()), member.size(), digest.data());
  std::string name(prefix);
  name.append(member.substr(0, plain_member_bytes_max)).append(digest.begin(), digest.end());
  std::string value;
  put_sized(value, member.substr(plain_member_bytes_max));
  return {.name = std::move(name), .value = std::move(value.append(element.payload))};
}

Element element_of(const Row& row, std::size_t prefix_bytes) {
  Element element{.member = row.name.slice(prefix_bytes, plain_member_bytes_max), .payload = row.value};
  if (row.name.size() > prefix_bytes + plain_member_bytes_max)
    element.member = element.member.to_string().append(take_sized(element.payload).value_or(Bytes()));
  return element;
}

std::string score_prefix(double score) { return std::string(by_score) + encode_score(score); }
Row member_row(const Scored& scored) { return row_of({scored.member, encode_score(scored.score)}, by_member); }

Scored scored_of(const Row& row) {
  if (row.name.view().starts_with(by_score))
    return {decode_score(row.name.view().substr(1)), element_of(row, 1 + sizeof(double)).member};
  const Element element = element_of(row, 1);
  return {decode_score(element.payload), element.member};
}

std::vector<Row> rows_of(std::span<const Scored> distinct) {
  std::vector<Row> all;
  for (const Scored& scored : distinct) all.push_back(score_row(scored));
  for (const Scored& scored : distinct) all.push_back(member_row(scored));
  sort_rows(all);
  return all;
}

void sort_rows(std::vector<Row>& rows) {
  if (!std::ranges::is_sorted(rows, {}, &Row::name)) std::ranges::sort(rows, {}, &Row::name);
  const auto has_same_name = [](const Row& a, const Row& b) { return a.name == b.name; };
  rows.erase(std::unique(rows.begin(), rows.end(), has_same_name), rows.end());
}

}  // namespace rift::redis
