#include "client/waits.h"

namespace rift::client {
namespace {

bool is_silence(Code code) { return code == Code::unreachable || code == Code::timeout || code == Code::disconnected; }

}  // namespace

void Waits::add_for_map(RequestId id, Time since, Time until) {
  for_map_.emplace(id, since);
  add_sleep(id, until);
}

void Waits::add_sleep(RequestId id, Time until) {
  deadlines_.emplace(id, until);
  order_.emplace(until, id);
}

void Waits::cut_short(RequestId id, Time now) {
  if (!deadlines_.contains(id)) return;
  end(id, {});
  add_sleep(id, now);
}

void Waits::asking(const std::string& address) {
  asked_ = address;
  errors_.try_emplace(address, Error{Code::unreachable, "no response"});
}

// A node's answer says more than its later silence.
void Waits::failed(const Error& error) {
  Error& known = errors_[asked_];
  if (!is_silence(error.code) || is_silence(known.code)) known = error;
}

std::vector<Response> Waits::arrived(Time fetch_begun) {
  errors_.clear();
  std::vector<Response> ended;
  // Ids grow with time.
  while (!for_map_.empty() && for_map_.begin()->second <= fetch_begun)
    ended.push_back(end(for_map_.begin()->first, {}));
  return ended;
}

std::vector<Response> Waits::expire(Time now) {
  std::vector<Response> ended;
  while (!order_.empty() && order_.begin()->first <= now) {
    const RequestId id = order_.begin()->second;
    ended.push_back(end(id, for_map_.contains(id) ? no_map() : Response()));
  }
  return ended;
}

std::vector<Response> Waits::refuse_all(const Error& error) {
  std::vector<Response> ended;
  while (!deadlines_.empty()) ended.push_back(end(deadlines_.begin()->first, refuse({}, error.code, error.detail)));
  return ended;
}

std::optional<Time> Waits::wake_at() const {
  if (order_.empty()) return std::nullopt;
  return order_.begin()->first;
}

Response Waits::end(RequestId id, Response response) {
  order_.erase({deadlines_.at(id), id});
  deadlines_.erase(id);
  for_map_.erase(id);
  response.id = id;
  return response;
}

// Silence is reported as `unreachable`, not done: a fetch changes nothing.
Response Waits::no_map() const {
  Code code = Code::unreachable;
  std::string why;
  for (const auto& [address, error] : errors_) {
    if (!is_silence(error.code)) code = error.code;
    why += (why.empty() ? "" : "; ") + address + ": " + error.detail;
  }
  Response response = refuse({}, code, why.empty() ? "the deadline passed before any node was contacted" : why);
  response.outcome = Outcome::not_done;
  return response;
}

}  // namespace rift::client
