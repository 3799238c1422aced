#include "kv/request_id.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/hash.h"

namespace rift {
namespace {

// No client that counts its operations from 1 gets this far.
constexpr std::uint64_t request_id_sequence = std::uint64_t{1} << 62;

}  // namespace

ByteView least_key(const Request& request) {
  ByteView least = request.key;
  if (!request.operands) return least;
  for (const Compare& compare : request.operands->compares) least = std::min(least, compare.key.view());
  for (const Step& step : request.operands->then_steps) least = std::min(least, step.key.view());
  for (const Step& step : request.operands->else_steps) least = std::min(least, step.key.view());
  return least;
}

Result<OpId> op_of_request_id(ByteView id, const Request& request) {
  if (id.size() > request_id_bytes_max) {
    return fail(Code::too_large, fmt::format("a request id can have at most {} bytes", request_id_bytes_max));
  }
  if (request.verb == Verb::resolve)
    return fail(Code::invalid, "resolve does not accept a request id; retry the write with the same id instead");
  if (!is_write(request.verb)) return fail(Code::invalid, "only a write accepts a request id");
  if (request.op) return fail(Code::invalid, "a write can have an op id or a request id, not both");
  const auto hash = [&](char half) {
    return xxh3_64(fmt::format("{}{}:{}{}", half, id.size(), id, least_key(request)));
  };
  return OpId{.client = {.high = hash('h'), .low = hash('l')},
              .sequence = request_id_sequence,
              .floor = request_id_sequence,
              .first = true};
}

bool is_of_request_id(const OpId& op) { return op.sequence >= request_id_sequence; }
bool belongs_to_least_key(const OpId& op) { return op.sequence == request_id_sequence; }

Response refuse_request_id(RequestId id, const std::string& keyspace) {
  return refuse(id, Code::unsupported, keyspace + " is an ap keyspace, which cannot deduplicate writes by request id",
                "omit the request id, or use a cp keyspace or an ap keyspace of counters");
}

}  // namespace rift
