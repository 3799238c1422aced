#include "cluster/control.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <istream>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include <fmt/core.h>
#include <asio.hpp>

#include "cluster/ownership.h"

namespace rift::cluster {
namespace {

using asio::local::stream_protocol;

constexpr std::size_t line_bytes_max = std::size_t{1024} * 1024;
constexpr auto accept_retry = std::chrono::milliseconds(100);
constexpr auto control_look_period = std::chrono::seconds(1);

class Session : public std::enable_shared_from_this<Session> {
 public:
  Session(stream_protocol::socket socket, const ControlServer::Handler& handler)
      : socket_(std::move(socket)), buffer_(line_bytes_max), handler_(handler) {}

  void read() {
    asio::async_read_until(socket_, buffer_, '\n', [self = shared_from_this()](asio::error_code error, std::size_t) {
      if (error) return;
      std::string line;
      std::istream stream(&self->buffer_);
      std::getline(stream, line);
      self->answer_ = self->handler_(line) + '\n';
      asio::async_write(self->socket_, asio::buffer(self->answer_), [self](asio::error_code failed, std::size_t) {
        if (!failed) self->read();
      });
    });
  }
  void close() {
    asio::error_code ignored;
    socket_.close(ignored);
  }

 private:
  stream_protocol::socket socket_;
  asio::streambuf buffer_;
  std::string answer_;
  const ControlServer::Handler& handler_;
};

Result<void> check_path(const std::string& path) {
  if (path.size() < sizeof(sockaddr_un::sun_path)) return {};
  return rift::fail(Code::invalid, fmt::format("the socket path {} is too long: choose a shorter --dir", path));
}

// Identifies the file at the path; nothing if there is none.
std::optional<std::pair<dev_t, ino_t>> file_at(const std::string& path) {
  struct stat file {};
  if (::lstat(path.c_str(), &file) != 0) return std::nullopt;
  return std::pair(file.st_dev, file.st_ino);
}

}  // namespace

class ControlServer::Impl {
 public:
  Impl(const std::string& path, Handler handler, unsigned mode)
      : path_(path), mode_(mode), handler_(std::move(handler)), acceptor_(io_), retry_(io_), look_(io_) {
    listen();
    look_later();
    thread_ = std::thread([this] { io_.run(); });
  }
  ~Impl() {
    asio::post(io_, [this] {
      asio::error_code ignored;
      acceptor_.close(ignored);
      retry_.cancel();
      look_.cancel();
      for (const auto& weak : sessions_) {
        if (const auto session = weak.lock()) session->close();
      }
    });
    thread_.join();
    if (file_ && file_at(path_) == file_) ::unlink(path_.c_str());
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

 private:
  void listen() {
    stream_protocol::acceptor acceptor(io_);
    acceptor.open();
    acceptor.bind(stream_protocol::endpoint(path_));
    file_ = file_at(path_);
    ::chmod(path_.c_str(), mode_);  // clients can connect only after listen()
    acceptor.listen();
    acceptor_ = std::move(acceptor);
    accept();
  }
  // Checks regularly whether the socket file was removed, for example by a program that cleans up
  // /tmp. Without it the supervisor is unreachable. Creates the file again only if two checks in a
  // row miss it, because the whole folder may be in the middle of its deletion.
  void look_later() {
    look_.expires_after(control_look_period);
    look_.async_wait([this](asio::error_code stopped) {
      if (stopped || !acceptor_.is_open()) return;
      const bool is_there = file_at(path_).has_value();
      if (!is_there && is_missing_) listen_again();
      is_missing_ = !is_there;
      look_later();
    });
  }
  void listen_again() {
    try {
      listen();
      // From asio, usually because the folder is gone too. The next check tries again.
    } catch (const std::exception&) {
    }
  }
  void accept() {
    acceptor_.async_accept([this](asio::error_code error, stream_protocol::socket socket) {
      if (error == asio::error::operation_aborted || !acceptor_.is_open()) return;
      if (error) return accept_later();
      const auto session = std::make_shared<Session>(std::move(socket), handler_);
      std::erase_if(sessions_, [](const auto& weak) { return weak.expired(); });
      sessions_.insert(session);
      session->read();
      accept();
    });
  }
  // Usually the process has no free descriptors. The connection is still pending, so an immediate
  // retry would fail again.
  void accept_later() {
    retry_.expires_after(accept_retry);
    retry_.async_wait([this](asio::error_code) {
      if (acceptor_.is_open()) accept();
    });
  }

  const std::string path_;
  const unsigned mode_;
  std::optional<std::pair<dev_t, ino_t>> file_;  // the socket file that this server created
  bool is_missing_ = false;                      // at the last check
  Handler handler_;
  asio::io_context io_{1};
  stream_protocol::acceptor acceptor_;
  asio::steady_timer retry_;
  asio::steady_timer look_;
  std::set<std::weak_ptr<Session>, std::owner_less<>> sessions_;
  std::thread thread_;
};

ControlServer::ControlServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ControlServer::~ControlServer() = default;

Result<std::unique_ptr<ControlServer>> ControlServer::create(const std::string& path, Handler handler, unsigned mode) {
  if (TRY(has_listener(path))) return rift::fail(Code::already_exists, "a supervisor is already listening on " + path);
  ::unlink(path.c_str());
  try {
    return std::unique_ptr<ControlServer>(new ControlServer(std::make_unique<Impl>(path, std::move(handler), mode)));
  } catch (const std::exception& error) {  // from asio if bind fails, or from std::thread
    return rift::fail(Code::io, fmt::format("cannot listen on {}: {}", path, error.what()));
  }
}

Result<bool> has_listener(const std::string& path) {
  TRY(check_path(path));
  asio::io_context io;
  stream_protocol::socket probe(io);
  asio::error_code error;
  probe.connect(stream_protocol::endpoint(path), error);
  // Compares numbers, because asio's error category is not equivalent to std::errc.
  return error.value() != ECONNREFUSED && error.value() != ENOENT && error.value() != ENOTDIR;
}

Result<std::string> control_call(const std::string& path, const std::string& line, Duration limit) {
  TRY(check_path(path));
  asio::io_context io;
  stream_protocol::socket socket(io);
  asio::error_code failed;
  socket.connect(stream_protocol::endpoint(path), failed);
  if (failed) {
    const auto foreign =
        failed.value() == EACCES ? why_foreign(std::filesystem::path(path).parent_path()) : std::nullopt;
    return rift::fail(
        Code::unreachable,
        foreign.value_or(fmt::format("cannot reach the local cluster's supervisor at {}: {}", path, failed.message())));
  }

  const std::string request = line + '\n';
  asio::streambuf buffer(line_bytes_max);
  bool answered = false;
  asio::async_write(socket, asio::buffer(request), [&](asio::error_code write_error, std::size_t) {
    failed = write_error;
    if (failed) return;
    asio::async_read_until(socket, buffer, '\n', [&](asio::error_code read_error, std::size_t) {
      failed = read_error;
      answered = !read_error;
    });
  });
  io.run_for(limit);
  if (!answered) {
    socket.close(failed);
    io.run();
    return rift::fail(Code::disconnected, fmt::format("the local cluster's supervisor at {} did not respond", path));
  }
  std::string answer;
  std::istream stream(&buffer);
  std::getline(stream, answer);
  return answer;
}

}  // namespace rift::cluster
