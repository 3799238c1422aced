#include "transport/connection.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <algorithm>

#include "base/limits.h"
#include "rpc/tls.h"
#include "transport/channel.h"
#include "transport/codec.h"
#include "transport/completion.h"

namespace rift::transport {
namespace {

std::string metadata(const grpc::ServerContext& context, const char* key) {
  const auto found = context.client_metadata().find(key);
  return found == context.client_metadata().end() ? "" : std::string(found->second.data(), found->second.size());
}

std::optional<env::Lane> lane_of(const std::string& text) {
  const int lane = text.size() == 1 ? text.front() - '0' : -1;
  if (lane < 0 || lane >= static_cast<int>(env::lane_count)) return std::nullopt;
  return static_cast<env::Lane>(lane);
}

// Counts the bytes that were passed to the shard and not yet handled.
struct InFlight {
  Mutex mutex;  // the polling thread adds bytes, the shard's thread subtracts them
  std::size_t bytes GUARDED_BY(mutex) = 0;
  bool paused GUARDED_BY(mutex) = false;
};

class StreamConnection final : public Connection {
 public:
  explicit StreamConnection(Options options) : options_(std::move(options)), stream_(&context_) {
    options_.service.RequestCall(&context_, &stream_, &options_.queue, &options_.queue, requested_.await());
  }

  void decided(env::Admission admission) override {
    const bool accepted = admission == env::Admission::accepted;
    if (ending_) {  // too late; the shard counts the connection as open unless it hears of the end
      if (accepted) options_.delivery->closed(options_.id);
      return;
    }
    if (!accepted) {
      ++counters().turned_away;
      if (admission == env::Admission::expelled) context_.AddTrailingMetadata(expelled_key, "1");
      finish({grpc::StatusCode::PERMISSION_DENIED, "the node does not accept this peer"});
      return;
    }
    accepted_ = true;
    timer_.cancel();
    ++counters().connections;
    context_.AddInitialMetadata(parts_key, "1");
    echo();
    read();
  }

  void resume() override {
    if (!ending_ && !read_.is_pending()) read();
  }

  void end() override {
    if (requested_.is_pending()) return;  // the server's shutdown ends this operation
    finish({grpc::StatusCode::UNAVAILABLE, "the node has closed the connection"});
  }

 private:
  ReceiveCounters& counters() { return options_.counters[static_cast<std::size_t>(lane_)]; }

  bool is_certified(const std::string& name) const {
    return std::ranges::count(rpc::certified_names(context_), name) > 0;
  }

  void on_requested(bool ok) {
    if (!ok) {  // the server has shut down
      options_.loop.defer(options_.on_closed);
      return;
    }
    const bool has_room = options_.on_opened();
    const auto lane = lane_of(metadata(context_, lane_key));
    const std::string expected_node = metadata(context_, to_key);  // empty from older nodes
    if (context_.method() != connect_method) {
      finish({grpc::StatusCode::UNIMPLEMENTED, "this port is for other nodes: clients use the node's client address"});
    } else if (options_.sender_of && !is_certified(any_node_name)) {
      finish({grpc::StatusCode::PERMISSION_DENIED, "the peer's certificate is not a node certificate"});
    } else if (options_.expiry != nullptr && !options_.expiry->admit(context_)) {
      finish({grpc::StatusCode::PERMISSION_DENIED, "the peer's certificate has expired"});
    } else if (!lane) {
      finish({grpc::StatusCode::INVALID_ARGUMENT, "the peer requested an unknown connection type"});
    } else if (options_.self != NodeId() && !expected_node.empty() && expected_node != to_string(options_.self)) {
      ++options_.counters[static_cast<std::size_t>(*lane)].turned_away;
      finish({grpc::StatusCode::PERMISSION_DENIED, "wrong node: this is the address of " + to_string(options_.self)});
    } else if (!has_room) {
      finish({grpc::StatusCode::RESOURCE_EXHAUSTED, "too many connections"});
    } else {
      lane_ = *lane;
      timer_.arm(options_.loop, options_.hello_patience);
      read();
    }
  }

  // The peer was not accepted in time, or the timer was cancelled.
  void on_due() {
    if (ending_ || !accepted_) finish(grpc::Status::CANCELLED);
  }

  void read() { stream_.Read(&incoming_, read_.await()); }

  void on_read(bool ok) {
    if (!ok || ending_) {
      finish(grpc::Status::OK);
      return;
    }
    const bool is_echo_request = incoming_.Length() == 0;
    auto frames = reader_.read(incoming_);
    incoming_.Clear();
    if (!frames) {
      reject_message(frames.error().detail);
    } else if (accepted_ && frames->empty()) {  // an echo request, or a part of a frame
      if (is_echo_request) echo();
      read();
    } else if (accepted_) {
      deliver(std::move(*frames));
    } else if (frames->size() == 1) {
      ask_shard(frames->front());
    } else {
      reject_message("the first message of a peer connection must contain exactly one frame, the handshake");
    }
  }

  // Writes an empty message. It tells the peer that everything it sent before has arrived.
  void echo() {
    echo_due_ = written_.is_pending();
    if (!echo_due_) stream_.Write(encode_frames({}), written_.await());
  }

  void reject_message(const std::string& why) {
    ++counters().malformed;
    finish({grpc::StatusCode::INVALID_ARGUMENT, why});
  }

  // Asks the shard whether to accept the peer. Reads nothing more until it has decided.
  void ask_shard(Bytes hello) {
    if (options_.sender_of && !is_certified(certified_name(options_.sender_of(hello)))) {
      ++counters().turned_away;
      return finish({grpc::StatusCode::PERMISSION_DENIED, "the peer's certificate belongs to another node"});
    }
    auto answer = [id = options_.id, mailbox = options_.loop.mailbox(), delivery = options_.delivery,
                   with_self = options_.with_self](env::Admission admission) {
      mailbox->post([=] {
        with_self([&](Connection* self) {
          if (self != nullptr) {
            self->decided(admission);
          } else if (admission == env::Admission::accepted) {
            delivery->closed(id);
          }
        });
      });
    };
    options_.delivery->accept(options_.id, lane_, std::move(hello), std::move(answer));
  }

  void deliver(std::vector<Bytes> frames) {
    std::size_t bytes = 0;
    for (const Bytes& frame : frames) bytes += frame.size();
    counters().frames += frames.size();
    counters().bytes += bytes;
    bool paused = false;
    {
      const Lock lock(in_flight_->mutex);
      in_flight_->bytes += bytes;
      paused = in_flight_->paused = in_flight_->bytes > limits::connection_in_flight_bytes_max;
    }
    auto consumed = [bytes, in_flight = in_flight_, mailbox = options_.loop.mailbox(), with_self = options_.with_self] {
      {
        const Lock lock(in_flight->mutex);
        in_flight->bytes -= bytes;
        if (!in_flight->paused || in_flight->bytes > limits::connection_in_flight_bytes_max / 2) return;
        in_flight->paused = false;
      }
      mailbox->post([=] {
        with_self([](Connection* self) {
          if (self != nullptr) self->resume();
        });
      });
    };
    options_.delivery->receive(options_.id, lane_, std::move(frames), std::move(consumed));
    if (!paused) read();
  }

  void on_written(bool ok) {
    if (!ok || ending_) return finish(grpc::Status::OK);
    if (echo_due_) echo();
  }

  bool is_busy() const { return read_.is_pending() || written_.is_pending(); }

  // Ends the call once none of its operations is pending, so every completion must call this
  // again. Only the first status counts.
  void finish(const grpc::Status& status) {
    if (!ending_) {
      ending_ = true;
      status_ = status;
      if (accepted_) {
        --counters().connections;
        options_.delivery->closed(options_.id);
      }
      timer_.cancel();
      if (is_busy()) context_.TryCancel();
    }
    if (!is_busy() && !timer_.is_armed() && !finished_.is_pending()) stream_.Finish(status_, finished_.await());
  }

  void on_finished(bool) { options_.loop.defer(options_.on_closed); }

  const Options options_;
  grpc::GenericServerContext context_;
  grpc::GenericServerAsyncReaderWriter stream_;
  grpc::ByteBuffer incoming_;
  FrameReader reader_;
  grpc::Status status_;
  Timer timer_{[this] { on_due(); }};
  env::Lane lane_ = env::Lane::control;
  std::shared_ptr<InFlight> in_flight_ = std::make_shared<InFlight>();

  bool accepted_ = false;
  bool echo_due_ = false;
  bool ending_ = false;
  Completion<StreamConnection> requested_{*this, &StreamConnection::on_requested};
  Completion<StreamConnection> read_{*this, &StreamConnection::on_read};
  Completion<StreamConnection> written_{*this, &StreamConnection::on_written};
  Completion<StreamConnection> finished_{*this, &StreamConnection::on_finished};
};

}  // namespace

std::unique_ptr<Connection> Connection::await(Options options) {
  return std::make_unique<StreamConnection>(std::move(options));
}

}  // namespace rift::transport
