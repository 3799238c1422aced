// The services take their messages as raw bytes, and decode them here. gRPC 1.51 would inflate a
// compressed request without a limit, and before the caller is identified. Any thread.
#pragma once

namespace grpc {
class ByteBuffer;
class Status;
}  // namespace grpc

namespace google::protobuf {
class MessageLite;
}

namespace rift::api {

// Takes plain, gzip and deflate, and empties `bytes`. Errors: RESOURCE_EXHAUSTED above
// limits::grpc_message_bytes_max after inflating; INTERNAL, as in gRPC, for a malformed message.
grpc::Status decode_request(grpc::ByteBuffer& bytes, google::protobuf::MessageLite& message);
grpc::ByteBuffer encode_response(const google::protobuf::MessageLite& message);

// `Type` is the generated `Service` with each of the generated WithRawMethod_ templates applied.
template <class Service, template <class> class... Methods>
struct WithRaw {
  using Type = Service;
};
template <class Service, template <class> class First, template <class> class... Others>
struct WithRaw<Service, First, Others...> : WithRaw<First<Service>, Others...> {};

template <class Kv>
using RawKv = typename WithRaw<typename Kv::Service, Kv::template WithRawMethod_Execute,
                               Kv::template WithRawMethod_Pipe, Kv::template WithRawMethod_Watch>::Type;

}  // namespace rift::api
