// Reads a node's TLS folder again and again, for all its ports. They get new files only if these
// pass every check, and else keep the last good ones. It logs a reload, a failure, and once a day
// that the certificate ends soon. One thread calls look(); any may call the getters.
#pragma once

#include "rpc/node_tls.h"
#include "server/byte_stream.h"
#include "server/preflight.h"

namespace rift::server {

class CertificateWatch {
 public:
  struct Report {
    WallTime end{};  // of the files in use; 0: no TLS
    bool ca_expires_first = false;
    std::uint64_t failures = 0;  // of reloads, in a row
    std::string trouble{};       // why the last one failed
  };

  // `first` is ignored without node.tls. Errors: io.
  static Result<std::unique_ptr<CertificateWatch>> create(const Config& config, Log& log, const CheckedTls& first);

  void look(WallTime now);
  Report report() const;
  const std::shared_ptr<rpc::NodeTls>& grpc() const { return grpc_; }  // null without TLS
  const StreamMaker& streams() const { return streams_; }              // for Redis and HTTP

 private:
  CertificateWatch(const Config& config, Log& log) : config_(config), log_(log) {}
  Result<void> reload();
  void adopt(const CheckedTls& tls);
  void warn_of_expiry(WallTime now);

  const Config& config_;
  Log& log_;
  std::shared_ptr<rpc::NodeTls> grpc_;
  StreamMaker streams_;
  rpc::NodeTls::Pem in_use_;
  WallTime next_warning_{};
  mutable Mutex mutex_;  // the shard's thread reads the report
  Report report_ GUARDED_BY(mutex_);
};

}  // namespace rift::server
