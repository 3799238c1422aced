// The calls with which backups read and fill a cluster. RemoteNodes makes them over gRPC, and the
// simulator in virtual time. Each blocks.
#pragma once

#include <memory>
#include <vector>

#include "caller/caller.h"
#include "kv/dump.h"
#include "topology/catalog.h"

namespace rift::backup {

struct DumpCall {
  topology::Member member;
  DumpRequest request;
};

class Nodes {
 public:
  virtual ~Nodes() = default;
  virtual Time now() = 0;
  virtual void wait(Duration time) = 0;
  virtual std::shared_ptr<const topology::Catalog> catalog() = 0;  // may be stale
  virtual Result<topology::Catalog> catalog_of(const topology::Member& member) = 0;
  virtual Result<DumpPage> dump(const topology::Member& member, const DumpRequest& request) = 0;
  // For actions that return no records. The calls may run at the same time, and time out sooner.
  virtual std::vector<Result<DumpPage>> dump_all(const std::vector<DumpCall>& calls) {
    std::vector<Result<DumpPage>> pages;
    pages.reserve(calls.size());
    for (const DumpCall& call : calls) pages.push_back(dump(call.member, call.request));
    return pages;
  }
  // Runs the operations at the same time. Fails unless all are done.
  virtual Result<std::vector<Response>> execute(std::vector<caller::Operation> operations) = 0;
};

}  // namespace rift::backup
