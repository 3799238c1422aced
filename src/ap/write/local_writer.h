// The first step of a client's write: checks it against the stored version of its key, stamps it
// above that version, and stores it in this node's copy. It lives for one write. Used by Writes,
// which then replicates the result.
//
// A write that is refused gets no stamp. One that is stored is above every version that the node or
// the client knows of the key, unless bare wall clocks order the keyspace.
#pragma once

#include <optional>

#include "ap/core.h"
#include "ap/write/update.h"

namespace rift::ap {

// A write that this node has stamped and stored.
struct LocalWrite {
  causal::Envelope envelope{};  // for the other replicas
  causal::Stamper::Issued issued{};
  causal::Hlc issued_after{};  // the newest stamp of this node before this write
  // The version that the key has now. By bare wall clocks, that may be the one from before.
  causal::Stamp held{};
  Bytes value{};             // for the response: that of a counter
  bool is_repeated = false;  // see Update
};

class LocalWriter {
 public:
  LocalWriter(Core& core, const Request& request, Turn& turn) : core_(core), request_(request), turn_(turn) {}

  // Call it once. `newest_reported` is a version that an owner is known to hold. Returns nothing if
  // it has refused the write, and has told the client.
  Result<std::optional<LocalWrite>> write(const causal::Stamp& newest_reported);

 private:
  Result<std::optional<Response>> prepare(const causal::Stamp& newest_reported);
  Result<std::optional<Response>> prepare_update();
  bool needs_state() const { return core_.placement.keyspace().merge != topology::Merge::lww; }
  std::optional<Response> refuse_damaged() const;
  std::optional<Response> refuse_seen(const causal::Stamp& known);
  std::optional<Response> refuse_context(const Update& update);

  causal::Stamper::Issued issue(causal::Hlc above);
  LocalWrite store_update();
  Result<LocalWrite> store_value();
  causal::Envelope envelope_of(const causal::Stamp& stamp) const;

  Core& core_;
  const Request& request_;
  Turn& turn_;
  Slot slot_;
  causal::Hlc above_;             // the stamp must exceed it
  std::optional<Update> update_;  // only if the keyspace merges states
};

}  // namespace rift::ap
