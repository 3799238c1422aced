// One value of every kind that wire encodes, under the name of its golden bytes. Every field is
// distinct and not zero.
#pragma once

#include <concepts>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "wire/ap_messages.h"
#include "wire/cp_messages.h"
#include "wire/frame.h"
#include "wire/node_messages.h"
#include "wire/records.h"

namespace rift::wire {

// A message of any protocol.
using Message = std::variant<NodeMessage, CpMessage, ApMessage>;
Bytes encode_message(const std::same_as<Message> auto& message) {
  return std::visit([](const auto& of_protocol) { return encode_message(of_protocol); }, message);
}
Result<Message> decode_message(const Bytes& bytes);

}  // namespace rift::wire

namespace rift::wire::samples {

causal::Envelope envelope();
LedgerRecord ledger_record();
raft::SnapshotMeta snapshot_meta();
raft::Entry entry(std::uint64_t index, std::string payload);
Operands operands();
Results results();
HistoryRecord history();
std::vector<Command> commands();
topology::Catalog catalog();
Request request();
Response response();

// Each message, under the name of its field in PeerMessage.
std::vector<std::pair<std::string, Message>> messages();
Hello hello();
Frame frame();

// The bytes of a record, and a function that decodes them and returns the result in encoded form
// again.
struct Record {
  std::string name;  // the message in records.proto
  Bytes bytes;
  std::function<Result<Bytes>(const Bytes&)> recode;
};
std::vector<Record> records();

std::string to_hex(ByteView bytes);

inline Bytes from_hex(std::string_view hex) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2)
    bytes.push_back(static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16)));
  return Bytes(std::move(bytes));
}

}  // namespace rift::wire::samples
