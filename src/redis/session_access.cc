// Session: who the client is, and what it may do. The password is a token of `rift auth`.
#include <algorithm>
#include <array>

#include "access/token.h"
#include "redis/limits.h"
#include "redis/session.h"

namespace rift::redis {
namespace {

// A client that has not logged in costs no more than this. It may send commands behind its AUTH
// without waiting, so the first read of the listener must fit.
constexpr std::size_t stranger_bytes_max = 96 * limits::kibi;
constexpr Duration stranger_time_max = std::chrono::seconds(10);

bool is_for_strangers(const Words& words) {
  if (!is_word(words[0], "hello"))
    return is_word(words[0], "auth") || is_word(words[0], "quit") || is_word(words[0], "reset");
  const std::size_t at = words.size() > 2 && is_word(words[2], "setname") ? 4 : 2;
  return words.size() >= at + 3 && is_word(words[at], "auth");
}

// A client that pipelines would go on as if these had been done, in another keyspace or outside its
// transaction. So the rate limit never refuses them.
bool changes_session(const Words& words) {
  constexpr std::array names = {"multi", "exec", "discard", "unwatch", "select", "reset", "hello", "rift.level"};
  return std::ranges::any_of(names, [&](const char* name) { return is_word(words[0], name); });
}

}  // namespace

void Session::meet(access::Proof proof) {
  visitor_.caller = shared_.gate.identify(proof);
  visitor_.proof = std::move(proof);
  if (!shared_.gate.knows(visitor_.caller)) wake();  // for its time limit
}

bool Session::must_end_stranger() {
  if (shared_.gate.knows(visitor_.caller)) return false;
  if (!std::exchange(visitor_.has_time_limit, true)) {
    shared_.store.call_at(shared_.store.now().steady + stranger_time_max, [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      self->visitor_.has_time_limit = false;
      if (self->shared_.gate.knows(self->visitor_.caller)) return;
      *self->is_overrun_ = true;
      self->wake();
    });
  }
  return visitor_.bytes_as_stranger > stranger_bytes_max;
}

// A command that has to wait comes here again, and is charged only once.
Result<void> Session::admit_next() {
  if (std::exchange(visitor_.is_next_admitted, true) || is_for_strangers(*next_)) return {};
  const auto known = shared_.gate.admit(visitor_.caller);
  const bool is_free = !known || !shared_.gate.limits_rate() || changes_session(*next_);
  const auto charged = is_free ? known : shared_.gate.charge(visitor_.caller, shared_.store.now().steady);
  if (charged) return {};
  transaction_.has_failed = transaction_.has_failed || transaction_.queued || is_word(next_->front(), "watch");
  if (!known) return fail(Code::denied, "NOAUTH Authentication required.");
  return fail(Code::overloaded, "REFUSED nothing was changed: " + charged.error().detail);
}

Result<void> Session::check_role(access::Role role, std::string_view keyspace_name) const {
  const auto allowed = shared_.gate.admit(visitor_.caller, role, keyspace_name);
  return allowed ? allowed : fail(Code::denied, "NOPERM " + allowed.error().detail);
}

// A script takes the time of all clients, and room in their cache, even if it names no key.
Result<void> Session::check_may_script() const {
  if (visitor_.caller.kind == access::Caller::Kind::user) TRY(keyspace(access::Role::write));
  return {};
}

// An open node ignores a password that is no token, so that programs connect unchanged. A wrong
// user name stays chosen, as with SELECT: some clients go on after the error.
Result<void> Session::log_in(ByteView user, ByteView password) {
  if (shared_.gate.is_closed() || password.starts_with(access::token_prefix)) {
    access::Proof proof = visitor_.proof;
    proof.token = password;
    access::Caller caller = shared_.gate.identify(proof);
    if (!shared_.gate.admit(caller))
      return fail(Code::denied, "WRONGPASS invalid username-password pair or user is disabled.");
    visitor_.caller = std::move(caller);
    visitor_.bytes_as_stranger = 0;
  }
  const bool is_own_name = visitor_.caller.kind == access::Caller::Kind::user && user == visitor_.caller.name;
  const bool is_by_number = user == "default" || (is_own_name && shared_.catalog->find(user) == nullptr);
  settings_.user = is_by_number ? "" : user.substr(0, name_bytes_max);
  if (user.empty()) settings_.user = "?";  // an empty name would choose by number
  if (is_by_number) return {};
  const auto chosen = keyspace();
  if (chosen) return {};
  if (chosen.error().code == Code::denied) return Failed(chosen.error());
  return fail(Code::invalid,
              "WRONGPASS the user name selects the keyspace, and there is no keyspace " + in_quotes(user));
}

Session::Answer Session::auth(const Words& words) {
  if (words.size() > 3) return syntax_error();
  if (words.size() == 2 && !shared_.gate.is_closed() && !words[1].view().starts_with(access::token_prefix))
    return error(
        "AUTH <password> called without any password configured for the default user. Are you sure your configuration "
        "is correct?");
  TRY(log_in(words.size() == 3 ? words[1].view() : "default", words.back()));
  return Reply::ok();
}

}  // namespace rift::redis
