// Tells a dead process from a broken connection. When the control lane's connection is lost, Link
// dials again at once, with attempts that fail instead of waiting: probes. A plain value, used only
// by Link.
//
// A probe fails if the port refuses it, or closes it before the handshake. The listener of a dying
// process does the latter, and so does a proxy in front of a dead one. A reset of the link may hit
// one probe too, so it takes two.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/time.h"

namespace rift::transport {

class Redial {
 public:
  static constexpr Duration pause = std::chrono::milliseconds(50);

  enum class End : std::uint8_t {
    closed,  // by the other end or the network
    other,   // this node has given up, or the peer has answered with a refusal
  };
  struct Next {
    Duration wait = pause;
    bool is_refused = false;  // report it
  };

  void connected() { state_ = State::connected; }
  bool probes() const { return state_ == State::first_probe || state_ == State::second_probe; }

  // A connection or an attempt has ended.
  Next ended(End end, Time now) {
    const State before = state_;
    state_ = State::waiting;
    if (end == End::other || before == State::waiting) return {};
    if (before == State::second_probe) return {.is_refused = true};
    state_ = before == State::connected ? State::first_probe : State::second_probe;
    // A peer that closes each new connection must not keep both nodes busy.
    if (before == State::connected && now < hurries_from_) return {};
    hurries_from_ = now + pause;
    return {.wait = Duration::zero()};
  }

 private:
  enum class State : std::uint8_t { waiting, connected, first_probe, second_probe };
  State state_ = State::waiting;
  Time hurries_from_{};
};

}  // namespace rift::transport
