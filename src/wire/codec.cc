#include "wire/codec.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "wire/ap_messages.h"
#include "wire/brings_data.h"
#include "wire/causal_fields.h"
#include "wire/client_fields.h"
#include "wire/cp_messages.h"
#include "wire/node_messages.h"
#include "wire/raft_fields.h"

namespace rift::wire {
namespace {

// The room raft does not know wire, so the kinds of its messages are assigned here.
template <class M>
constexpr unsigned kind_of = M::kind;
template <>
constexpr unsigned kind_of<raft::PreVote> = 1;
template <>
constexpr unsigned kind_of<raft::PreVoteReply> = 2;
template <>
constexpr unsigned kind_of<raft::Vote> = 3;
template <>
constexpr unsigned kind_of<raft::VoteReply> = 4;
template <>
constexpr unsigned kind_of<raft::Append> = 5;
template <>
constexpr unsigned kind_of<raft::AppendAck> = 6;
template <>
constexpr unsigned kind_of<raft::Heartbeat> = 7;
template <>
constexpr unsigned kind_of<raft::HeartbeatAck> = 8;
template <>
constexpr unsigned kind_of<raft::TimeoutNow> = 9;

template <class M>
Bytes encode_kind(const M& message) {
  const std::size_t size = proto::Sizer::size_of(message);
  std::string out(proto::tag_size(kind_of<M>) + proto::varint_size(size) + size, '\0');
  proto::Writer writer(out.data());
  writer.header(kind_of<M>, size);
  fields(writer, message);
  ASSERT(writer.position() == out.data() + out.size());
  return Bytes(std::move(out));
}

// A message may be a variant itself: CpMessage holds raft::Message.
template <class... Ms>
Bytes encode_kind(const std::variant<Ms...>& message) {
  return std::visit([](const auto& m) { return encode_kind(m); }, message);
}

struct Content {
  unsigned kind = 0;
  ByteView fields;
  const Bytes& owner;
};

// Parses `content` if its kind is that of M, or of one of the messages in the variant M.
template <class M>
struct Kind {
  template <class Message>
  static bool parse(const Content& content, std::optional<Result<Message>>& parsed) {
    if (content.kind != kind_of<M>) return false;
    parsed = [&]() -> Result<Message> {
      return Message(TRY(proto::parse<M>(content.fields, &content.owner, "peer message")));
    }();
    return true;
  }
};
template <class... Ms>
struct Kind<std::variant<Ms...>> {
  template <class Message>
  static bool parse(const Content& content, std::optional<Result<Message>>& parsed) {
    return (Kind<Ms>::parse(content, parsed) || ...);
  }
};

}  // namespace

Bytes encode_message(const NodeMessage& message) { return encode_kind(message); }
Bytes encode_message(const CpMessage& message) { return encode_kind(message); }
Bytes encode_message(const ApMessage& message) { return encode_kind(message); }

template <class Message>
Result<Message> decode(const Bytes& bytes) {
  proto::Parser parser(bytes, &bytes);
  if (!parser.next()) return fail(Code::corruption, "peer message: empty or malformed");
  const Content content{.kind = parser.number(), .fields = parser.delimited_field(), .owner = bytes};
  if (parser.next() || parser.why() != nullptr)
    return fail(Code::corruption, "peer message: expected exactly one message type");
  std::optional<Result<Message>> parsed;
  if (!Kind<Message>::parse(content, parsed))
    return fail(Code::corruption, "peer message: unknown type " + std::to_string(content.kind));
  return std::move(*parsed);
}
template Result<NodeMessage> decode(const Bytes& bytes);
template Result<CpMessage> decode(const Bytes& bytes);
template Result<ApMessage> decode(const Bytes& bytes);

bool brings_data(const Bytes& message) {
  proto::Parser parser(message, &message);
  return parser.next() && parser.number() == kind_of<raft::Append>;
}

bool is_list_of_starts(const std::vector<std::uint64_t>& starts) {
  const auto not_earlier = [](std::uint64_t a, std::uint64_t b) { return (a >> 32) <= (b >> 32); };
  return !starts.empty() && starts.size() <= hello_starts_max && (starts.back() >> 32) != 0 &&
         std::adjacent_find(starts.begin(), starts.end(), not_earlier) == starts.end();
}

Bytes encode_hello(const Hello& hello) { return Bytes(proto::serialize(hello)); }

Result<Hello> decode_hello(ByteView bytes) {
  Hello hello = TRY(proto::parse<Hello>(bytes, nullptr, "hello"));
  if (hello.protocol_min > hello.protocol_max)
    return fail(Code::corruption, "peer handshake: the range of supported protocol versions is empty");
  if (!is_list_of_starts(hello.starts))
    return fail(Code::corruption, "peer handshake: the peer's restart history is invalid");
  return hello;
}

}  // namespace rift::wire
