#include "client/map_fetch.h"

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/async_unary_call.h>

#include "base/assert.h"
#include "client/errors.h"
#include "kv/map_age.h"
#include "riftkv/v1/admin.grpc.pb.h"
#include "rpc/kv_messages.h"

namespace rift::client {

namespace v1 = riftkv::v1;

struct MapFetch::Call {
  std::string address;
  grpc::ClientContext context;
  v1::CatalogResponse answer;
  grpc::Status status;
  std::unique_ptr<v1::AdminService::Stub> stub;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::CatalogResponse>> reader;
};

MapFetch::MapFetch(Loop& loop, const Dialer& dialer, Done done)
    : loop_(loop), dialer_(dialer), done_(std::move(done)) {}
MapFetch::~MapFetch() { ASSERT(call_ == nullptr); }

void MapFetch::start(const std::string& address, const std::shared_ptr<grpc::Channel>& channel, Duration deadline) {
  ASSERT(call_ == nullptr);
  call_ = std::make_unique<Call>();
  call_->address = address;
  call_->context.set_deadline(std::chrono::system_clock::now() +
                              std::chrono::duration_cast<std::chrono::microseconds>(deadline));
  dialer_.authorize(call_->context, address);
  call_->stub = v1::AdminService::NewStub(channel);
  call_->reader = call_->stub->AsyncCatalog(&call_->context, v1::CatalogRequest(), loop_.queue());
  call_->reader->Finish(&call_->answer, &call_->status, static_cast<Event*>(&finished_));
}

void MapFetch::cancel() {
  if (call_ != nullptr) call_->context.TryCancel();
}

void MapFetch::finished(bool) {
  const auto call = std::move(call_);
  v1::CatalogResponse& answer = call->answer;
  if (!call->status.ok()) return done_(Failed(to_read_error(call->status)), {});
  keep_known_parts(*answer.mutable_catalog());
  // Earlier releases do not name themselves, but the cluster may get regions later.
  for (const v1::Member& member : answer.catalog().members()) {
    if (answer.node() == 0 && member.client_address() == call->address) answer.set_node(member.node());
  }
  done_(to_catalog(answer.catalog()),
        {rpc::to_duration(answer.map_age_ms()), NodeId(answer.node()), answer.expelled()});
}

}  // namespace rift::client
