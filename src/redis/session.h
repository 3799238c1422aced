// One connection of a Redis client: its commands take effect, and are answered, in the order in
// which it sent them. Commands that cannot overtake each other run at the same time: in cp those
// that share a queue, in ap those for different keys and those that share a job (HotKeys). All
// others wait until the session is idle.
//
// Memory is bounded by stopping: a session takes no further command while its client has much to
// read or many commands are under way, and then the listener reads no further bytes.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "redis/shared.h"

namespace rift::redis {

class Session : public std::enable_shared_from_this<Session> {
 public:
  Session(SessionId id, Shared& shared);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // For the listener.
  // What the connection itself says of the client. Call it before the first receive().
  void meet(access::Proof proof);
  void meet_certified(std::vector<std::string> names) {
    meet({.certified_names = std::move(names), .host = visitor_.proof.host});
  }
  void receive(ByteView bytes);
  // The client sends no more. It still gets its replies, but no command blocks for it.
  void end_input();
  bool wants_input() const;
  // The next bytes for the client; empty: none. on_sent() removes so many of them, and returns true
  // if that wakes the session.
  ByteView output() const { return outbox_.front(); }
  bool on_sent(std::size_t bytes);
  std::string take_output();  // all of it, for a client without a socket
  // Makes the session overrun, if the budget has chosen it and its client has not read since.
  void drop_if_too_slow();
  bool is_finished() const { return is_closing_ && replies_.empty() && unsent_bytes() == 0; }
  bool is_overrun() const { return *is_overrun_; }  // the listener must close it at once

  // Begins the commands that may begin. The Gateway calls it for Shared::awake.
  void advance();
  static void deliver(Shared& shared, const Publication& publication);
  std::size_t subscriptions() const { return channels_.size() + patterns_.size(); }
  void check_invariants() const;

  // A command that is no function of a Draft. Its handler returns nothing if it answers by itself.
  using Answer = Result<std::optional<Reply>>;
  struct Own {
    std::string_view name;
    int arity = 0;
    Answer (Session::*run)(const Words&) = nullptr;
  };
  static std::span<const Own> own_commands();

 private:
  // The commands under way may weigh this much. One that may have a large reply weighs more, and so
  // does a large one.
  static constexpr std::size_t weight_max = 128;
  static constexpr std::size_t weight_of_a_read = 8;
  static constexpr std::size_t bytes_per_weight = 32 * limits::kibi;

  // Keeps the place of a reply among the others while its command is under way.
  struct Slot {
    std::optional<EncodedReply> reply{};
    std::size_t weight = 0;
    // In ap, a later command for this key may have to wait. Empty: the command has several keys.
    Bytes key{};
    bool writes = false;
    bool reads = false;
    std::uint64_t round = 0;  // of HotKeys, if the command is there
  };
  struct Transaction {
    std::optional<Job> queued{};  // present between MULTI and EXEC
    bool has_failed = false;
    std::map<Bytes, WatchedKey> watched{};
    KeyspaceId watched_in{};
  };
  struct Visitor {
    access::Proof proof{};  // without a token
    access::Caller caller{};
    std::size_t bytes_as_stranger = 0;
    bool has_time_limit = false;
    bool is_next_admitted = false;  // of `next_`
  };
  struct Settings {
    Protocol protocol = Protocol::resp2;
    std::uint32_t db = 0;
    std::string user{};  // the name of a keyspace; empty: `db` chooses it
    Level level = Level::unspecified;
    Duration max_staleness{};  // of cp reads; if set, `level` is MAJORITY
    Bytes name{};

    // One connection may use databases of both modes. cp has no regional levels, and its MAJORITY
    // reads see every write.
    Level level_in(Mode mode) const { return mode == Mode::cp && is_regional(level) ? Level::majority : level; }
  };

  // session_output.cc
  ReplyBudget& budget() const { return *shared_.replies.budget; }
  std::size_t unsent_bytes() const { return outbox_.size(); }
  bool has_much_to_read() const;
  void answer(const Reply& reply);
  std::function<void(EncodedReply)> reserve(Slot slot);
  std::function<void(const Reply&)> reserve_alone();
  void pass_on_replies();
  void drop();

  // session.cc. Those that return a bool return false if the command must wait.
  void wake();
  std::size_t read_weight() const;
  Result<const topology::Keyspace*> keyspace(access::Role role = access::Role::read) const;
  Result<bool> begin(const Words& words);
  Result<Invocation> to_invocation(const std::string& name, const Words& words);
  Result<bool> begin_job(Job job);
  Result<CpQueue::Options> queue_for(const Job& job, const topology::Keyspace& keyspace) const;
  bool begin_plain(const Words& words, const topology::Keyspace& keyspace);
  bool must_wait(const Slot& next) const;
  bool run_without_keys(Job& job, Slot slot);
  std::optional<Reply> why_not_wait(access::Role role) const;
  void end_wait();

  // session_transactions.cc
  Result<void> enqueue(const std::string& name, const Words& words);
  Answer multi(const Words& words);
  Answer exec(const Words& words);
  Answer discard(const Words& words);
  Answer watch(const Words& words);
  Answer unwatch(const Words& words);

  // session_channels.cc
  bool is_subscribed() const { return !channels_.empty() || !patterns_.empty(); }
  void push(const EncodedReply& message);
  void leave_all();
  Answer subscribe(const Words& words);
  Answer unsubscribe(const Words& words);
  Answer publish(const Words& words);
  Answer pubsub(const Words& words);
  Services channel_services() const;

  // session_access.cc
  bool must_end_stranger();
  Result<void> admit_next();
  Result<void> check_role(access::Role role, std::string_view keyspace_name) const;
  Result<void> check_may_script() const;
  Result<void> log_in(ByteView user, ByteView password);
  Answer auth(const Words& words);

  // session_commands.cc
  Answer select(const Words& words);
  Answer hello(const Words& words);
  std::string client_line() const;
  Answer client(const Words& words);
  Answer level(const Words& words);
  Answer reset(const Words& words);
  Answer quit(const Words& words);
  Answer info(const Words& words);
  Answer config(const Words& words);
  Answer command(const Words& words);
  Answer script(const Words& words);
  Answer walk(const Words& words);

  const SessionId id_;
  Shared& shared_;
  Parser parser_;
  std::optional<Words> next_;  // parsed, but it had to wait
  std::deque<Slot> replies_;
  std::uint64_t first_reply_ = 0;          // the number of replies_.front()
  std::size_t weight_ = 0;                 // of replies_
  std::optional<CpQueue::Options> queue_;  // cp: where the jobs of replies_ are
  Outbox outbox_;
  std::size_t last_reply_bytes_ = 0;
  Settings settings_;
  Visitor visitor_;
  Transaction transaction_;
  std::set<Bytes> channels_;
  std::set<Bytes> patterns_;
  bool has_input_ended_ = false;
  bool is_closing_ = false;  // it begins no further command
  bool is_awake_ = false;    // it is in Shared::awake

  // Its jobs share it.
  const std::shared_ptr<bool> is_overrun_ = std::make_shared<bool>(false);
};

}  // namespace rift::redis
