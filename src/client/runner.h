// The implementation of Client. Drives caller::Caller and the watches, connects them to the streams
// to the nodes, and delivers answers to callbacks and waiting threads. Everything private runs on
// one polling thread; the public methods may be called from any thread. Used by client.cc,
// batch.cc and the public SDK.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "caller/caller.h"
#include "client/callbacks.h"
#include "client/client.h"
#include "client/diary.h"
#include "client/map_fetch.h"
#include "client/map_source.h"
#include "client/peers.h"
#include "client/shared_map.h"
#include "client/timer.h"
#include "client/waits.h"
#include "client/watch_runs.h"
#include "rpc/loop.h"

namespace rift::client {

Answer answer_of(Response response);

class Runner {
 public:
  Runner(ClientOptions options, Dialer dialer);
  ~Runner();
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  Result<void> connect();  // call this first: until it succeeds, catalog() may be null
  void submit(caller::Operation operation, Client::Callback done);
  // Calls `done` with this answer, on the polling thread and never from within this call.
  void answer(Response response, Client::Callback done);
  // `done` gets `done` when catalog() is a map whose fetch began after this call.
  void refresh_map(Time until, Client::Callback done);
  // Calls `start`, and waits until the callback that it was given has its answer. In a callback,
  // which would block the thread that delivers the answer, it refuses at once and calls nothing.
  Answer wait(const std::function<void(Client::Callback)>& start);
  bool is_in_callback() const { return loop_.is_inside(); }
  static Response refuse_to_wait();
  static Response closing();  // the answer to what a client that closes does not send any more

  std::uint64_t open_watch(caller::WatchRange range, WatchCallbacks callbacks);
  // Does not wait: callbacks of the watch may still run, until a later answer() has arrived.
  void close_watch(std::uint64_t number);

  // These four are for the polling thread only. sleep() calls `done` at `until`, after wake(), or
  // with a refusal when the client closes.
  RequestId sleep(Time until, Client::Callback done);
  void wake(RequestId sleeper);
  // Ends all operations and calls their callbacks. No watch calls back after it.
  void end_operations();
  bool is_stopping() const { return is_stopping_; }

  std::shared_ptr<const topology::Catalog> catalog() const { return map_.get(); }
  Duration map_age() const { return map_.age(); }  // the age that the map had when it was fetched
  std::uint64_t resends() const { return resends_; }
  Duration deadline() const { return options_.deadline; }

 private:
  // Runs `begin` on the polling thread, with the id of `done`, unless the client closes.
  template <class Begin>
  void start(Client::Callback done, Verb verb, Begin begin);
  void end(std::vector<Response> responses);
  void pump();
  bool pass_on_sends(Time now);
  // Makes the callbacks of completed operations due. Returns false if none has completed.
  bool end_completed();
  bool run_watches(Time now);
  // Returns false if the map has no address for the node.
  bool send(caller::Send& one, Time now);
  void receive(std::vector<Response> responses);
  std::optional<Time> wake_at() const;
  void fetch_map();
  void map_fetched(Result<topology::Catalog> map, const MapFetch::Origin& origin);
  std::string address_of(NodeId node) const;
  void stop();

  ClientOptions options_;
  const Dialer dialer_;
  rpc::Loop loop_;
  caller::Caller caller_;
  WatchRuns watches_;
  MapFetch map_fetch_;
  Peers peers_;
  Timer timer_;
  MapSource map_source_;
  Callbacks callbacks_;
  Waits waits_;
  std::optional<Time> next_fetch_;  // set while somebody waits for a map
  Time fetch_begun_;                // of the last fetch of the map
  bool is_stopping_ = false;

  // Set by connect(), if the program records its history.
  std::shared_ptr<Diary> diary_;
  Diary::Writer writer_;

  // Read by other threads.
  SharedMap map_;
  std::atomic<std::uint64_t> resends_{0};
  std::atomic<std::uint32_t> next_watch_{1};
};

}  // namespace rift::client

namespace rift {

class Client::Impl final : public client::Runner {
 public:
  using Runner::Runner;
};

}  // namespace rift
