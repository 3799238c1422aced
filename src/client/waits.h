// The calls of a client that wait for something else than a node's answer: for a new cluster map,
// or for a time. Each is known by the id of its callback. Polling thread only; no I/O.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kv/request.h"

namespace rift::client {

class Waits {
 public:
  // Ends as done when a map arrives whose fetch began at `since` or later. Else it ends at `until`,
  // with what went wrong at each address.
  void add_for_map(RequestId id, Time since, Time until);
  // Ends as done at `until`.
  void add_sleep(RequestId id, Time until);
  // Lets a sleep end at `now`, unless it has ended.
  void cut_short(RequestId id, Time now);

  void asking(const std::string& address);  // a fetch of the map begins
  void failed(const Error& error);          // that fetch has failed
  // These return the answers of the waits that have ended.
  std::vector<Response> arrived(Time fetch_begun);
  std::vector<Response> expire(Time now);
  std::vector<Response> refuse_all(const Error& error);
  std::vector<Response> close(const std::string& why) { return refuse_all({Code::not_ready, why}); }

  bool wants_map() const { return !for_map_.empty(); }
  std::optional<Time> wake_at() const;

 private:
  Response end(RequestId id, Response response);
  Response no_map() const;

  std::map<RequestId, Time> deadlines_;
  std::set<std::pair<Time, RequestId>> order_;  // the same, by time
  std::map<RequestId, Time> for_map_;           // since when
  std::string asked_;
  std::map<std::string, Error> errors_;  // by address, since the last map
};

}  // namespace rift::client
