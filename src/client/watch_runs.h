// The watches of one Client: drives a caller::Watch for each, over the client's streams. The ids of
// their requests have the top bit set, so that they differ from those of the caller's operations.
// Polling thread only; the callbacks of a watch run there too.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "caller/watch.h"
#include "client/watching.h"

namespace rift::client {

class WatchRuns {
 public:
  static bool is_mine(RequestId id) { return (id.value() >> 63) != 0; }

  // `number` becomes part of the request ids: unique, and at most 31 bits.
  void add(std::uint64_t number, caller::WatchOptions options, caller::WatchRange range, WatchCallbacks callbacks,
           Rng rng, const std::shared_ptr<const topology::Catalog>& catalog, Time now);
  // The callbacks of this watch are not called again.
  void remove(std::uint64_t number);

  // These pass events on to the watches. Call advance() afterwards.
  void observe(const std::shared_ptr<const topology::Catalog>& catalog, Time now, Duration map_age, Time fetch_begun);
  void receive(Response response, Time now);
  void expect(NodeId from, std::size_t bytes, Time now);
  void tick(Time now);
  // No callback is called after this. Unlike stop(), a callback may call it.
  void mute() { is_muted_ = true; }
  void stop();
  struct Output {
    std::function<void(caller::Send)> send;
    std::function<void(caller::WatchCancel)> cancel;
  };
  // Passes on what the watches want to send and cancel, and calls their callbacks. Returns false if
  // there was nothing to do.
  bool advance(const Output& output);

  bool take_map_request();
  std::optional<Time> wake_at() const;

 private:
  struct Run {
    caller::Watch watch;
    WatchCallbacks callbacks;
    bool is_end_reported = false;
  };
  bool advance_one(Run& run, const Output& output);

  std::map<std::uint64_t, Run> runs_;         // by number
  std::vector<caller::WatchCancel> cancels_;  // of removed watches
  bool is_muted_ = false;
};

}  // namespace rift::client
