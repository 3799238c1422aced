// The fields of stamps and envelopes, as described in codec.h. Internal to wire.
#pragma once

#include "base/limits.h"
#include "causal/version.h"
#include "wire/proto_parser.h"

namespace rift::wire::proto {

void fields(auto& io, Is<causal::Dot> auto& m) {
  io.scalar(1, m.node);
  io.fixed(2, m.incarnation);
  io.scalar(3, m.sequence);
}

void fields(auto& io, Is<causal::Stamp> auto& m) {
  io.fixed(1, m.hlc);
  io.message(2, m.dot);
}

void fields(auto& io, Is<causal::ContextEntry> auto& m) {
  io.required(1, m.node);
  io.fixed(2, m.incarnation);
  io.required(3, m.sequence);
}

void fields(auto& io, Is<causal::Envelope> auto& m) {
  io.enumeration(1, m.kind);
  io.message(2, m.stamp);
  io.bytes(3, m.payload);
  io.messages(4, m.context, limits::context_entries_max);
  io.scalar(5, m.expiry);
  io.fixed(6, m.horizon);
  io.scalar(7, m.is_state);
}

}  // namespace rift::wire::proto
