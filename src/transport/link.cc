#include "transport/link.h"

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <chrono>
#include <utility>

#include "base/steady.h"
#include "base/wall.h"
#include "transport/channel.h"
#include "transport/codec.h"
#include "transport/completion.h"
#include "transport/packer.h"
#include "transport/patience.h"
#include "transport/redial.h"

namespace rift::transport {
namespace {

using std::chrono::milliseconds;

constexpr Duration refused_delay = milliseconds(500);  // after the peer has refused it

const char* lane_name(env::Lane lane) {
  switch (lane) {
    case env::Lane::control:
      return "control";
    case env::Lane::data:
      return "data";
    case env::Lane::bulk:
      return "bulk";
  }
  return "?";
}

class StreamLink final : public Link {
 public:
  explicit StreamLink(Options options) : options_(std::move(options)) { dial(); }

  void pump() override {
    if (!up_ || written_.is_pending()) return;
    // A new handshake shows whether the peer has renewed it. The control lane is never idle, so it
    // acts for the others too.
    if (has_certificate_expired()) return is_control() ? options_.on_silent() : reconnect();
    if (const auto message = packer_.next(steady_now())) write(*message);
  }

  void close() override {
    closing_ = true;
    redial_timer_.cancel();
    watch_timer_.cancel();
    cancel_stream();
  }

  void reconnect() override {
    channel_.reset();
    cancel_stream();
  }

  void hurry() override {
    if (up_ || closing_) return;
    redial_timer_.cancel();  // it then fires at once
    if (channel_) grpc::experimental::ChannelResetConnectionBackoff(channel_.get());
  }

 private:
  bool has_certificate_expired() const { return options_.certificates && peer_.certificate_end <= wall_now(); }

  void cancel_stream() {
    if (context_) context_->TryCancel();
    break_stream();
    continue_ending();
  }

  void dial() {
    // After a failure, a channel fails calls for a while without dialling.
    if (!channel_ || redial_.probes()) channel_ = make_channel(options_.address, options_.peer, options_.tls);
    patience_.dialled(steady_now());
    arm_watch_timer();
    context_ = std::make_unique<grpc::ClientContext>();
    context_->AddMetadata(lane_key, std::to_string(static_cast<int>(options_.lane)));
    context_->AddMetadata(to_key, to_string(options_.peer));
    context_->set_wait_for_ready(!redial_.probes());
    stream_ = grpc::GenericStub(channel_).PrepareCall(context_.get(), connect_method, options_.loop.queue());
    broken_ = false;
    stream_->StartCall(started_.await());
  }

  void on_started(bool ok) {
    if (!ok || broken_) {
      broken_ = true;
    } else {
      const Bytes hello = options_.hello();
      write(encode_frames({&hello, 1}));
      read();
    }
    continue_ending();
  }

  void write(const grpc::ByteBuffer& message) { stream_->Write(message, written_.await()); }

  void on_written(bool ok) {
    if (!ok) break_stream();
    pump();
    continue_ending();
  }

  void read() { stream_->Read(&incoming_, read_.await()); }

  // The first message means that the peer has accepted the connection. All others are echoes.
  void on_read(bool ok) {
    const Time now = steady_now();
    patience_.heard(now);  // also after an error: it counts only while the link is up
    if (!ok || broken_) {
      break_stream();
      continue_ending();
      return;
    }
    if (up_) {
      packer_.echoed(now);
    } else {
      come_up();
    }
    read();
    pump();
  }

  void come_up() {
    up_ = true;
    patience_.connected();
    if (is_control()) redial_.connected();
    if (options_.certificates) {
      const auto peer = context_->auth_context();
      peer_.certificate_end = peer ? options_.certificates->end_of(*peer) : WallTime();
    }
    // Older nodes send no echoes.
    peer_.echoes = context_->GetServerInitialMetadata().count(parts_key) > 0;
    packer_.restart(peer_.echoes && !is_control());  // the frames of the control lane are small
    options_.queue->open();
    LOG_INFO(options_.log, "transport.link_up", "peer={} lane={} address={}", to_string(options_.peer),
             lane_name(options_.lane), options_.address);
    options_.delivery->link_up(options_.peer, options_.lane);
    // Pings use the control lane, so the peer will soon count as reachable. A data lane that is
    // still down would then lose what is sent to it.
    if (is_control()) options_.on_up();
  }

  bool is_control() const { return options_.lane == env::Lane::control; }

  // Arms the watch timer: on every lane while it dials, and on the control lane also while it is
  // up. There it watches the peer for all lanes.
  void arm_watch_timer() {
    if (watch_timer_.is_armed() || closing_ || (up_ && !is_control())) return;
    const Time now = steady_now();
    // All links of a node ask for their echoes together, so that an idle thread wakes only once.
    const Duration wait =
        up_ ? Patience::echo_interval - now.time_since_epoch() % Patience::echo_interval : Patience::check_interval;
    patience_.pause(now, wait);
    watch_timer_.arm(options_.loop, wait);
  }

  void on_watch_due() {
    if (closing_) return continue_ending();
    const Time now = steady_now();
    patience_.resume(now);  // does not count time in which this process was stopped
    arm_watch_timer();
    if (up_) {
      if (is_control() && peer_.echoes) check_peer(now);
    } else if (patience_.end_attempt(now)) {
      // While the control lane is down, nobody watches the other lanes, whose connections may be
      // dead too.
      if (is_control()) return options_.on_silent();
      reconnect();
    }
  }

  // Sends an empty message on the control lane, which the peer echoes. On a slow line, echoes come
  // late, but at the same interval; only a silent peer leaves a gap. On the other lanes, the
  // message would wait behind large frames. Their Pacer keeps the line's queue from growing.
  void check_peer(Time now) {
    if (patience_.is_peer_silent(now)) return options_.on_silent();
    packer_.beat();
    pump();
  }

  // Marks the stream as broken. Its pending operations complete by themselves. Cancelling the
  // call here would hide the peer's reason for ending it.
  void break_stream() {
    broken_ = true;
    if (!up_) return;
    up_ = false;
    patience_.dialled(steady_now());  // the time limit of the next attempt starts now
    options_.queue->close();
    LOG_INFO(options_.log, "transport.link_down", "peer={} lane={}", to_string(options_.peer),
             lane_name(options_.lane));
    options_.delivery->link_down(options_.peer, options_.lane);
  }

  // Takes the next step in ending a broken stream, if none of its operations is pending: Finish(),
  // then on_closed if the link closes. Call this after every completion, or the link hangs.
  void continue_ending() {
    const bool is_busy = started_.is_pending() || read_.is_pending() || written_.is_pending();
    if (!broken_ || is_busy || finished_.is_pending() || redial_timer_.is_armed()) return;
    if (stream_) {
      stream_->Finish(&status_, finished_.await());
    } else if (closing_ && options_.on_closed && !watch_timer_.is_armed()) {
      options_.loop.defer(std::exchange(options_.on_closed, nullptr));  // destroys this link
    }
  }

  void on_finished(bool) {
    if (!closing_ && status_.error_code() == grpc::StatusCode::PERMISSION_DENIED &&
        context_->GetServerTrailingMetadata().count(expelled_key) > 0)
      options_.delivery->link_expelled(options_.peer);
    stream_.reset();
    context_.reset();
    if (!closing_) {
      const bool is_lost = status_.error_code() == grpc::StatusCode::UNAVAILABLE ||
                           status_.error_code() == grpc::StatusCode::CANCELLED || status_.ok();
      if (!is_lost && status_.error_message() != last_refusal_) {
        last_refusal_ = status_.error_message();
        LOG_WARN(options_.log, "transport.link_refused", "peer={} lane={} address={}: {}", to_string(options_.peer),
                 lane_name(options_.lane), options_.address, last_refusal_);
      }
      // reconnect() has dropped the channel if this node has ended the stream.
      const auto next = redial_.ended(is_lost && channel_ ? Redial::End::closed : Redial::End::other, steady_now());
      if (next.is_refused) options_.delivery->link_refused(options_.peer);
      if (next.wait == Duration::zero()) return dial();
      redial_timer_.arm(options_.loop, is_lost ? next.wait : refused_delay);
    }
    continue_ending();
  }

  void on_redial_due() {
    if (closing_) {  // close() has cancelled the timer, which then fires at once
      continue_ending();
    } else {
      dial();
    }
  }

  Options options_;
  std::shared_ptr<grpc::Channel> channel_;  // null: the next stream needs a new connection
  std::unique_ptr<grpc::ClientContext> context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> stream_;
  grpc::ByteBuffer incoming_;
  grpc::Status status_;
  std::string last_refusal_;  // not logged again until the reason changes
  // What the peer has shown on this connection.
  struct Handshake {
    bool echoes = false;  // and joins the parts of frames
    WallTime certificate_end{};
  };
  Handshake peer_;
  Patience patience_;
  Redial redial_;
  Packer packer_{*options_.queue};

  bool up_ = false;       // the peer has accepted the connection
  bool broken_ = false;   // the stream must end
  bool closing_ = false;  // do not dial again
  Timer redial_timer_{[this] { on_redial_due(); }};
  Timer watch_timer_{[this] { on_watch_due(); }};
  Completion<StreamLink> started_{*this, &StreamLink::on_started};
  Completion<StreamLink> written_{*this, &StreamLink::on_written};
  Completion<StreamLink> read_{*this, &StreamLink::on_read};
  Completion<StreamLink> finished_{*this, &StreamLink::on_finished};
};

}  // namespace

std::unique_ptr<Link> Link::open(Options options) { return std::make_unique<StreamLink>(std::move(options)); }

}  // namespace rift::transport
