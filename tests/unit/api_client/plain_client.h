// For tests that call the API without the SDK.
#pragma once

#include <grpcpp/create_channel.h>

#include "base/limits.h"
#include "fake_node.h"
#include "riftkv/v1/kv.grpc.pb.h"

namespace rift {

namespace v1 = riftkv::v1;

// A plain gRPC client. Without the SDK, nothing corrects a request on its way.
struct Plain {
  explicit Plain(const std::string& address)
      : channel(grpc::CreateChannel(address, grpc::InsecureChannelCredentials())),
        stub(v1::KvService::NewStub(channel)) {}
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<v1::KvService::Stub> stub;

  v1::Reply execute(const v1::Operation& operation) {
    grpc::ClientContext context;
    v1::ExecuteRequest request;
    v1::ExecuteResponse response;
    *request.mutable_operation() = operation;
    const grpc::Status status = stub->Execute(&context, request, &response);
    EXPECT_TRUE(status.ok()) << status.error_message();
    return response.reply();
  }
};

inline v1::Operation put(const std::string& key, const std::string& value) {
  v1::Operation operation;
  operation.set_keyspace("bank");
  operation.set_key(key);
  operation.mutable_put()->set_value(value);
  return operation;
}

inline std::optional<Response> no_answer(const Request&) { return std::nullopt; }

}  // namespace rift
