// The calls with which Members administers a cluster. RemoteCalls makes them over gRPC, and the
// simulator in virtual time. Each blocks. Any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/admin.h"

namespace rift::admin {

class Calls {
 public:
  // How long a node may take to answer: two seconds, or as long as a change of the map may take.
  enum class Wait : std::uint8_t { brief, usual };

  virtual ~Calls() = default;
  virtual Time now() = 0;
  virtual void wait(Duration time) = 0;
  virtual Result<IdentityReply> identity(const std::string& address) = 0;
  virtual Result<StatusReply> status(const std::string& address, Wait wait) = 0;
  // Asks all at the same time, and briefly.
  virtual std::vector<Result<StatusReply>> statuses(const std::vector<std::string>& addresses) = 0;
  virtual Result<topology::Catalog> catalog(const std::string& address, Wait wait) = 0;
  virtual Result<topology::Catalog> change(const std::string& address, const topology::MemberChange& change) = 0;
  virtual Result<topology::Catalog> alter(const std::string& address, const topology::KeyspaceAlteration& change) = 0;
  virtual Result<topology::Catalog> recover(const std::string& address, const topology::AcceptedLoss& loss) = 0;
  virtual Result<void> join(const std::string& address, const topology::Catalog& map) = 0;
};

std::shared_ptr<Calls> make_remote_calls();

}  // namespace rift::admin
