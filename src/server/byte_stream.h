// Reads and writes a non-blocking socket, in plain text or by TLS 1.3. The Redis and HTTP listeners
// use it, each on its own thread, and wait for the socket themselves.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"
#include "base/tls_folder.h"

struct ssl_ctx_st;
struct ssl_st;

namespace rift::server {

class ByteStream {
 public:
  struct Progress {
    std::size_t bytes = 0;  // 0 while `open`: wait for the socket
    enum class State : std::uint8_t { open, ended, broken } state = State::open;
  };
  // A read needs room for a whole TLS record. Else bytes would wait where no poll sees them.
  static constexpr std::size_t read_bytes_min = 16 * 1024;

  Progress read(std::span<char> buffer);
  // After 0 bytes, call it again with the same bytes.
  Progress write(ByteView bytes);
  void end_output();
  // The names in the client's certificate. Known once bytes have been read.
  std::vector<std::string> certified_names() const;

 private:
  friend class StreamMaker;
  ByteStream(int descriptor, std::shared_ptr<ssl_st> tls) : descriptor_(descriptor), tls_(std::move(tls)) {}

  int descriptor_;
  std::shared_ptr<ssl_st> tls_;  // null: plain text
};

class StreamMaker {
 public:
  static Result<StreamMaker> create(TlsFolder folder);  // plain text if the folder is not set

  // The caller keeps the descriptor. Renewed files take effect here, a few seconds late at most.
  Result<ByteStream> accept(int descriptor);

 private:
  TlsFolder folder_;
  std::shared_ptr<ssl_ctx_st> context_;
  Time next_reading_{};
};

}  // namespace rift::server
