#include "api/errors.h"

#include <fmt/format.h>
#include <grpcpp/support/status.h>

namespace rift::api {

// Clients may repeat a call that ends as UNAVAILABLE. So only codes that promise that nothing
// happened map to it.
grpc::Status to_status(const Error& error) {
  const auto with = [&](grpc::StatusCode code) {
    return grpc::Status(code, fmt::format("{}: {}", to_string(error.code), error.detail));
  };
  switch (error.code) {
    case Code::ok:
      return grpc::Status::OK;
    case Code::invalid:
    case Code::unsupported:
      return with(grpc::StatusCode::INVALID_ARGUMENT);
    case Code::too_large:
    case Code::compacted:
      return with(grpc::StatusCode::OUT_OF_RANGE);
    case Code::unknown_keyspace:
      return with(grpc::StatusCode::NOT_FOUND);
    case Code::already_exists:
      return with(grpc::StatusCode::ALREADY_EXISTS);
    case Code::condition_failed:
    case Code::wrong_node:
    case Code::refused:
      return with(grpc::StatusCode::FAILED_PRECONDITION);
    case Code::denied:
      return with(grpc::StatusCode::PERMISSION_DENIED);
    case Code::overloaded:
    case Code::disk_full:
      return with(grpc::StatusCode::RESOURCE_EXHAUSTED);
    case Code::not_leader:
    case Code::no_leader:
    case Code::level_unreachable:
    case Code::clock_skewed:
    case Code::token_not_met:
    case Code::not_ready:
    case Code::unreachable:
      return with(grpc::StatusCode::UNAVAILABLE);
    case Code::superseded_entry:
    case Code::dedup_expired:
      return with(grpc::StatusCode::ABORTED);
    case Code::timeout:
      return with(grpc::StatusCode::DEADLINE_EXCEEDED);
    case Code::leadership_lost:
    case Code::level_missed:
    case Code::disconnected:
      return with(grpc::StatusCode::UNKNOWN);
    case Code::corruption:
      return with(grpc::StatusCode::DATA_LOSS);
    case Code::io:
      return with(grpc::StatusCode::INTERNAL);
  }
  return with(grpc::StatusCode::UNKNOWN);
}

}  // namespace rift::api
