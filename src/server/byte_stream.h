// Reads and writes a non-blocking socket, in plain text or by TLS 1.3. The Redis and HTTP listeners
// use it, each on its own thread, and wait for the socket themselves. The stream breaks when the
// client's certificate expires.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/mutex.h"
#include "base/result.h"
#include "base/time.h"
#include "server/tls_context.h"

struct ssl_st;

namespace rift::server {

class ByteStream {
 public:
  struct Progress {
    std::size_t bytes = 0;  // 0 while `open`: wait for the socket
    enum class State : std::uint8_t { open, ended, broken } state = State::open;
  };
  // A read needs room for a whole TLS record. Else bytes would wait where no poll sees them.
  static constexpr std::size_t read_bytes_min = std::size_t{16} * 1024;

  Progress read(std::span<char> buffer);
  // After 0 bytes, call it again with the same bytes.
  Progress write(ByteView bytes);
  void end_output();
  // Whether read() has completed a TLS handshake. Only then are the next two known.
  bool is_secured() const { return certificate_end_.has_value(); }
  std::vector<std::string> certified_names() const;  // in the client's certificate
  // The earliest end in the client's chain; WallTime::max() without a certificate.
  WallTime certificate_end() const { return certificate_end_.value_or(WallTime::max()); }

 private:
  friend class StreamMaker;
  ByteStream(int descriptor, std::shared_ptr<ssl_st> tls) : descriptor_(descriptor), tls_(std::move(tls)) {}

  int descriptor_;
  std::shared_ptr<ssl_st> tls_;  // null: plain text
  std::optional<WallTime> certificate_end_;
};

// Makes streams in plain text, or with the context of the last use(). Copies share that context,
// and may be on any thread.
class StreamMaker {
 public:
  void use(TlsContext context);
  // The caller keeps the descriptor.
  Result<ByteStream> accept(int descriptor);

 private:
  struct Current {
    Mutex mutex;  // the certificate's watch replaces it, the listeners use it
    TlsContext context GUARDED_BY(mutex);
  };
  std::shared_ptr<Current> current_ = std::make_shared<Current>();
};

}  // namespace rift::server
