#include "engine/failure.h"

#include <rocksdb/status.h>

#include <cstdlib>

namespace rift::engine {

Error to_error(const rocksdb::Status& status, const std::string& what) {
  const auto code = [&] {
    if (status.IsNoSpace()) return Code::disk_full;
    if (status.IsPathNotFound()) return Code::corruption;  // a file of the store is missing
    if (status.IsIOError() || status.IsBusy() || status.IsTryAgain()) return Code::io;
    return Code::corruption;
  };
  return Error{code(), what + ": " + status.ToString()};
}

void Failure::report(const Error& error) {
  // A loss of power removes files, which must not look like the cause of the end.
  if (faults_ != nullptr) faults_->stop_without_power();
  if (failed_.exchange(true, std::memory_order_acq_rel)) return;
  const auto in_place = directory_.check();
  const Error cause = in_place ? Error{error.code, directory_.readable(error.detail)} : in_place.error();
  LOG_ERROR(log_, "engine.fatal", "{} ({}); the node is exiting: {}", cause.detail, to_string(cause.code),
            in_place ? "check the disk, then start the node again"
                     : "put the data directory back, or start the node with an empty one and rebuild it with `rift "
                       "members replace`");
  if (on_fatal_) {
    on_fatal_(cause);
    return;
  }
  // Skip the destructors: closing the database would write to the files that have just failed.
  std::_Exit(EXIT_FAILURE);
}

}  // namespace rift::engine
