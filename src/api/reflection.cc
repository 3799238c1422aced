// gRPC's reflection protocol, for callers that the Gate knows. Debian ships no header for its
// messages, and a generated copy would clash with gRPC's own. So fields go by their numbers here.
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/empty.pb.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server_builder.h>

#include "api/admission.h"
#include "api/errors.h"
#include "api/stream_calls.h"

namespace rift::api {
namespace {
namespace reflection {

namespace pb = google::protobuf;

constexpr std::size_t streams_max = 256;
constexpr std::size_t question_bytes_max = 4096;

// The fields of ServerReflectionRequest, and of ServerReflectionResponse.
enum Question : std::uint8_t {
  file_by_name = 3,
  file_by_symbol = 4,
  file_by_extension = 5,
  extensions_of = 6,
  list_services = 7
};
enum Answer : std::uint8_t { original_request = 2, files = 4, extensions = 5, services = 6, failure = 7 };

pb::UnknownFieldSet& fields_of(pb::Empty& message) {
  return *pb::Empty::GetReflection()->MutableUnknownFields(&message);
}

// An encoded field. A message is the concatenation of its fields.
std::string field(int number, const std::string& value) {
  pb::Empty message;
  fields_of(message).AddLengthDelimited(number, value);
  return message.SerializeAsString();
}

std::string refusal(grpc::StatusCode code, const std::string& why) {
  pb::Empty message;
  fields_of(message).AddVarint(1, static_cast<std::uint64_t>(code));
  return field(failure, message.SerializeAsString() + field(2, why));
}

std::string with_imports(const pb::FileDescriptor* file) {
  if (file == nullptr) return refusal(grpc::StatusCode::NOT_FOUND, "no such file or symbol");
  std::string encoded;
  std::vector<const pb::FileDescriptor*> all = {file};
  for (std::size_t next = 0; next < all.size(); ++next) {
    pb::FileDescriptorProto description;
    all[next]->CopyTo(&description);
    encoded += field(1, description.SerializeAsString());
    for (int i = 0; i < all[next]->dependency_count(); ++i) {
      if (std::ranges::count(all, all[next]->dependency(i)) == 0) all.push_back(all[next]->dependency(i));
    }
  }
  return field(files, encoded);
}

std::string service_names() {
  std::string encoded;
  for (const char* name : {"riftkv.v1.KvService", "riftkv.v1.AdminService", "grpc.health.v1.Health"})
    encoded += field(1, field(1, name));
  return field(services, encoded);
}

// No message of ours has extensions.
std::string answer_to(const pb::UnknownFieldSet& request) {
  const pb::DescriptorPool& pool = *pb::DescriptorPool::generated_pool();
  for (int i = 0; i < request.field_count(); ++i) {
    const pb::UnknownField& asked = request.field(i);
    if (asked.type() != pb::UnknownField::TYPE_LENGTH_DELIMITED) continue;
    const std::string name(asked.length_delimited().data(), asked.length_delimited().size());
    if (asked.number() == list_services) return service_names();
    if (asked.number() == file_by_name) return with_imports(pool.FindFileByName(name));
    if (asked.number() == file_by_symbol) return with_imports(pool.FindFileContainingSymbol(name));
    if (asked.number() == extensions_of && pool.FindMessageTypeByName(name) != nullptr)
      return field(extensions, field(1, name));
    if (asked.number() == extensions_of || asked.number() == file_by_extension) return with_imports(nullptr);
  }
  return refusal(grpc::StatusCode::UNIMPLEMENTED, "unknown kind of reflection request");
}

// The two versions of the protocol differ only in their names.
bool is_reflection(const std::string& method) {
  return method == "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo" ||
         method == "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";
}

struct Grpc {
  using Context = grpc::GenericServerContext;
  using Stream = grpc::GenericServerAsyncReaderWriter;
  using Status = grpc::Status;
  static constexpr auto overloaded = grpc::StatusCode::RESOURCE_EXHAUSTED;
};

// Reads the next question only after it has written the last answer.
class Call final : public StreamCall<Call, Grpc, grpc::AsyncGenericService> {
 public:
  Call(Calls& owner, SinkId id) : StreamCall(owner, id) {
    owner.service().RequestCall(&context_, &stream_, owner.queue(), owner.queue(), accepted_event());
  }

  void begin() {
    if (!is_reflection(context_.method())) return finish({grpc::StatusCode::UNIMPLEMENTED, ""});
    caller_ = identify(owner_.context(), context_);
    if (const auto known = owner_.gate().admit(caller_); !known) return finish(to_status(known.error()));
    read();
  }
  void refuse() { finish({grpc::StatusCode::UNAVAILABLE, why_stopping}); }
  void drain() {
    if (is_open()) refuse();
  }
  void wrote() { read(); }

 private:
  void read() {
    if (is_finishing_) return;
    ++pending_;
    stream_.Read(&incoming_, static_cast<Event*>(&read_done_));
  }
  void read_done(bool ok) {
    --pending_;
    if (!ok) finish(grpc::Status::OK);
    if (!is_finishing_) answer();
    remove_if_ended();
  }
  void answer() {
    if (const auto known = owner_.gate().admit(caller_); !known) return finish(to_status(known.error()));
    const auto refuse_size = [this] { finish(to_status({Code::too_large, "the reflection request is too long"})); };
    if (incoming_.Length() > question_bytes_max) return refuse_size();
    pb::Empty request;
    if (const grpc::Status decoded = decode_request(incoming_, request); !decoded.ok()) return finish(decoded);
    if (request.ByteSizeLong() > question_bytes_max) return refuse_size();  // it was compressed
    pb::Empty response;
    const bool is_sound =
        response.ParseFromString(field(original_request, request.SerializeAsString()) + answer_to(fields_of(request)));
    ASSERT(is_sound);
    write_message(response);
  }

  access::Caller caller_;
  grpc::ByteBuffer incoming_;
  Tag<Call> read_done_{this, &Call::read_done};
};

class AllCalls final : public Calls {
 public:
  // The calls attach no sinks, so their ids may equal those of other streams.
  AllCalls(const Context& context, grpc::ServerBuilder& builder)
      : calls_(context, service_,
               {.first_sink = SinkId(1), .calls = context.usage->reflections, .calls_max = streams_max}) {
    builder.RegisterAsyncGenericService(&service_);
  }

  void start() override { calls_.start(); }
  void flush() override { calls_.flush(); }
  void drain() override { calls_.drain(); }
  void stop() override { calls_.stop(); }

 private:
  grpc::AsyncGenericService service_;
  StreamCalls<Call, grpc::AsyncGenericService> calls_;
};

}  // namespace reflection
}  // namespace

std::unique_ptr<Calls> make_reflection_calls(const Context& context, grpc::ServerBuilder& builder) {
  return std::make_unique<reflection::AllCalls>(context, builder);
}

}  // namespace rift::api
