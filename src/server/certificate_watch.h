// Reads a node's TLS folder again and again. It logs a renewal, files that do not fit, and once a
// day that the certificate ends soon. One thread calls look(); any may call the getters.
#pragma once

#include <atomic>

#include "server/config.h"

namespace rift::server {

class CertificateWatch {
 public:
  CertificateWatch(const Config& config, Log& log, WallTime end) : config_(config), log_(log), end_(end) {
    note_who_expires();
  }

  void look(WallTime now);
  WallTime end() const { return end_; }                 // of the last sound files; 0: no TLS
  std::uint64_t failures() const { return failures_; }  // the looks since then
  bool ca_expires_first() const { return ca_expires_first_; }

 private:
  void note_who_expires();

  const Config& config_;
  Log& log_;
  std::atomic<WallTime> end_;
  std::atomic<std::uint64_t> failures_{0};
  std::atomic<bool> ca_expires_first_{false};
  std::string trouble_;
  WallTime next_warning_{};
};

}  // namespace rift::server
