// The C++ SDK of RiftKV. docs/guides/clients.md is its guide.
//
//   auto bank = riftkv::Client::connect()->keyspace("bank");
//   bank.put("a", "1").or_throw();
//   for (const riftkv::Item& item : bank.scan("acct:")) std::cout << item.value() << '\n';
//
// Every call has a deadline, and ends as done, not done or unknown. The client retries, but never
// in a way that could make a write take effect twice.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "riftkv/keyspace.h"

namespace riftkv {

// Cheap to copy, and any number of threads may share one. The connections close when the last
// client, keyspace, scan, watch or lock is destroyed. That may happen in a callback too.
class Client {
 public:
  // Finds the cluster as `rift` does: RIFT_ENDPOINTS, or else the local cluster that
  // `rift cluster up` started (RIFT_CLUSTER selects one by name).
  static Answer<Client> connect();
  // Done when a node has responded. Otherwise the error says why each endpoint failed.
  static Answer<Client> connect(const ClientOptions& options);
  // `endpoints` is "host:port", or a comma-separated list. It must not be empty.
  static Answer<Client> connect(std::string_view endpoints);
  static Call<Client> async_connect();
  // In a coroutine, keep the options in a variable: GCC 12 corrupts them inside a co_await.
  static Call<Client> async_connect(const ClientOptions& options);
  static Call<Client> async_connect(std::string_view endpoints);

  // Sends no request. If there is no such keyspace, its calls end with unknown_keyspace.
  Keyspace keyspace(std::string name) const { return {core_, std::move(name)}; }
  // The total number of retries that this client has sent.
  std::uint64_t resends() const;

 private:
  explicit Client(std::shared_ptr<detail::Core> core) : core_(std::move(core)) {}
  std::shared_ptr<detail::Core> core_;
};

}  // namespace riftkv
