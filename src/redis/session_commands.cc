// Session: the commands that concern the connection or the node, as far as clients ask for them.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "base/units.h"
#include "redis/limits.h"
#include "redis/lua/script.h"
#include "redis/session.h"

namespace rift::redis {
namespace {

// Clients choose their commands by this. The replies are those of this version.
constexpr const char* redis_version = "7.0.15";

auto unknown_subcommand(const Words& words) {
  return error(fmt::format("unknown subcommand {} of {}, or wrong number of arguments", in_quotes(words[1]),
                           in_quotes(words[0])));
}

bool is_subcommand(const Words& words, ByteView name, int arity) {
  return fits_arity(arity, words.size()) && is_word(words[1], name);
}

Result<Bytes> to_client_name(const Bytes& word) {
  const auto is_plain = [](char letter) { return letter > ' ' && letter <= '~'; };
  if (word.size() > name_bytes_max || !std::ranges::all_of(word.view(), is_plain))
    return error("Client names cannot contain spaces, newlines or special characters.");
  return word;
}

using Keys = Command::Keys;

// First key, last key and step, as COMMAND reports them.
std::array<int, 3> key_positions(Command::Keys keys) {
  if (keys == Keys::target) return {1, 1, 1};
  if (keys == Keys::none || keys >= Keys::counted) return {0, 0, 0};
  const int last = keys == Keys::first ? 1 : keys == Keys::two ? 2 : keys == Keys::all_but_last ? -2 : -1;
  return {1, last, keys == Keys::every_other ? 2 : 1};
}

Reply describe(const Command& command) {
  std::vector<Reply> flags;
  if (command.keys != Command::Keys::none)
    flags.push_back(Reply::status((command.flags & Command::writes) != 0 ? "write" : "readonly"));
  Reply reply = Reply::array(
      {Reply::bulk(Bytes(command.name)), Reply::integer(command.arity), Reply::of(Reply::Kind::set, flags)});
  for (const int position : key_positions(command.keys)) reply.elements.push_back(Reply::integer(position));
  reply.elements.resize(10, Reply::of(Reply::Kind::set, {}));  // Redis 7 has four more lists
  return reply;
}

}  // namespace

std::span<const Session::Own> Session::own_commands() {
  static constexpr auto commands = std::to_array<Own>({
      {"multi", 1, &Session::multi},
      {"exec", 1, &Session::exec},
      {"discard", 1, &Session::discard},
      {"watch", -2, &Session::watch},
      {"unwatch", 1, &Session::unwatch},
      {"publish", 3, &Session::publish},
      {"pubsub", -2, &Session::pubsub},
      {"subscribe", -2, &Session::subscribe},
      {"psubscribe", -2, &Session::subscribe},
      {"unsubscribe", -1, &Session::unsubscribe},
      {"punsubscribe", -1, &Session::unsubscribe},
      {"scan", -2, &Session::walk},
      {"keys", 2, &Session::walk},
      {"dbsize", 1, &Session::walk},
      {"flushdb", -1, &Session::walk},
      {"script", -2, &Session::script},
      {"select", 2, &Session::select},
      {"auth", -2, &Session::auth},
      {"hello", -1, &Session::hello},
      {"client", -2, &Session::client},
      {"rift.level", -1, &Session::level},
      {"reset", 1, &Session::reset},
      {"quit", -1, &Session::quit},
      {"info", -1, &Session::info},
      {"config", -2, &Session::config},
      {"command", -1, &Session::command},
  });
  return commands;
}

// A number without a keyspace is selected all the same: later commands fail, and do not write to
// the keyspace that was selected before.
Session::Answer Session::select(const Words& words) {
  const std::int64_t db = TRY(to_integer(words[1]));
  if (db < 0 || db > topology::redis_db_max) return error("DB index is out of range");
  settings_.db = static_cast<std::uint32_t>(db);
  settings_.user.clear();
  TRY(keyspace());
  return Reply::ok();
}

Session::Answer Session::hello(const Words& words) {
  Settings next = settings_;
  if (words.size() > 1) {
    if (words[1].view() != "2" && words[1].view() != "3")
      return fail(Code::invalid, "NOPROTO unsupported protocol version");
    next.protocol = words[1].view() == "3" ? Protocol::resp3 : Protocol::resp2;
  }
  for (std::size_t i = 2; i < words.size(); i += 2) {
    if (is_word(words[i], "auth") && i + 2 < words.size()) {
      TRY(log_in(words[i + 1], words[i + 2]));
      ++i;
      next.user = settings_.user;
    } else if (is_word(words[i], "setname") && i + 1 < words.size()) {
      next.name = TRY(to_client_name(words[i + 1]));
    } else {
      return error("Syntax error in HELLO option " + in_quotes(words[i]));
    }
  }
  settings_ = std::move(next);
  const auto text = Reply::bulk;
  return Reply::of(Reply::Kind::map,
                   {text("server"), text("redis"), text("version"), text(redis_version), text("proto"),
                    Reply::integer(static_cast<int>(settings_.protocol)), text("id"), Reply::integer(id_), text("mode"),
                    text("standalone"), text("role"), text("master"), text("modules"), Reply::array({})});
}

std::string Session::client_line() const {
  return fmt::format("id={} addr={}:0 name={} db={} sub={} psub={} resp={}\n", id_, visitor_.proof.host,
                     settings_.name.view(), settings_.db, channels_.size(), patterns_.size(),
                     static_cast<int>(settings_.protocol));
}

Session::Answer Session::client(const Words& words) {
  if (is_subcommand(words, "id", 2)) return Reply::integer(id_);
  if (is_subcommand(words, "getname", 2)) return settings_.name.empty() ? Reply::null() : Reply::bulk(settings_.name);
  if (is_subcommand(words, "info", 2)) return Reply::bulk(client_line());
  if (is_subcommand(words, "list", 2)) {
    std::string lines;
    for (const auto& [id, other] : shared_.sessions) {
      const access::Caller& caller = other->visitor_.caller;
      if (caller.kind == visitor_.caller.kind && caller.name == visitor_.caller.name) lines += other->client_line();
    }
    return Reply::bulk(lines);
  }
  if (is_subcommand(words, "setinfo", 4)) return Reply::ok();
  if (!is_subcommand(words, "setname", 3)) return unknown_subcommand(words);
  settings_.name = TRY(to_client_name(words[2]));
  return Reply::ok();
}

Session::Answer Session::level(const Words& words) {
  if (words.size() == 1 && settings_.max_staleness > Duration::zero())
    return Reply::bulk(fmt::format("{}ms", settings_.max_staleness / std::chrono::milliseconds(1)));
  if (words.size() == 1)
    return Reply::bulk(Bytes(settings_.level == Level::unspecified ? "default" : to_string(settings_.level)));
  const Duration bound = parse_duration(ascii_lower(words[1])).value_or(Duration());
  const bool is_bound = bound >= std::chrono::milliseconds(1) && bound <= limits::staleness_max;
  const auto chosen = is_bound                       ? Level::majority
                      : is_word(words[1], "default") ? Level::unspecified
                                                     : parse_level(ascii_lower(words[1]));
  if (words.size() > 2 || !chosen || chosen == Level::any)
    return error(
        "RIFT.LEVEL accepts one, majority, all, local_majority, each_majority, default, or a maximum staleness from "
        "1ms to 24h");
  settings_.level = *chosen;
  settings_.max_staleness = bound;
  return Reply::ok();
}

Session::Answer Session::reset(const Words&) {
  leave_all();
  settings_ = {};
  transaction_ = {};
  meet(visitor_.proof);
  return Reply::status("RESET");
}

Session::Answer Session::quit(const Words&) {
  is_closing_ = true;
  return Reply::ok();
}

Session::Answer Session::info(const Words& words) {
  if (is_subcommand(words, "keyspace", 2)) return error("INFO keyspace is not supported; DBSIZE counts the keys");
  std::size_t blocked = 0;
  for (auto& [options, queue] : shared_.queues) blocked += queue.waiters().size();
  std::string keyspaces;
  if (shared_.catalog) {
    for (const auto& [name, each] : shared_.catalog->keyspaces) {
      if (each.redis_db)
        keyspaces += fmt::format("rift_db{}:keyspace={},mode={}\r\n", *each.redis_db, name, to_string(each.mode));
    }
  }
  const std::array<std::pair<const char*, std::string>, 7> sections = {{
      {"Server", fmt::format("redis_version:{}\r\nredis_mode:standalone\r\nserver_name:riftkv\r\nrift_node:{}\r\n",
                             redis_version, to_string(shared_.node))},
      {"Clients", fmt::format("connected_clients:{}\r\nblocked_clients:{}\r\n", shared_.sessions.size(), blocked)},
      {"Memory", "maxmemory_policy:noeviction\r\n"},
      {"Persistence", "loading:0\r\n"},
      {"Stats", fmt::format("total_commands_processed:{}\r\n", shared_.commands)},
      {"Replication", "role:master\r\n"},
      {"Rift", keyspaces},
  }};
  const auto is_named = [&](const std::string& name) {
    return std::any_of(words.begin() + 1, words.end(), [&](const Bytes& word) { return is_word(word, name); });
  };
  const bool wants_all = words.size() == 1 || is_named("all") || is_named("default") || is_named("everything");
  std::string text;
  for (const auto& [title, lines] : sections) {
    if (wants_all || is_named(ascii_lower(title)))
      text += fmt::format("{}# {}\r\n{}", text.empty() ? "" : "\r\n", title, lines);
  }
  return Reply::bulk(text);
}

Session::Answer Session::config(const Words& words) {
  if (!is_subcommand(words, "get", -3))
    return error(
        "only CONFIG GET is supported; change node settings in node.toml, and keyspace settings with `rift keyspace "
        "alter`");
  const std::map<Bytes, Bytes> known = {{"appendonly", "yes"},
                                        {"databases", std::to_string(topology::redis_db_max + 1)},
                                        {"maxmemory", "0"},
                                        {"maxmemory-policy", "noeviction"},
                                        {"notify-keyspace-events", ""},
                                        {"save", ""},
                                        {"timeout", "0"}};
  Words found;
  for (const auto& [name, value] : known) {
    const auto fits = [&name = name](const Bytes& pattern) {
      return check_pattern(pattern) && matches(ascii_lower(pattern), name);
    };
    if (std::any_of(words.begin() + 2, words.end(), fits)) found.insert(found.end(), {name, value});
  }
  return Reply::bulks(found, Reply::Kind::map);
}

// COMMAND DOCS is refused: then redis-cli shows the help that it has built in.
Session::Answer Session::command(const Words& words) {
  std::map<std::string_view, Command> known;
  for (const Command* each : all_commands()) known[each->name] = *each;
  for (const Own& own : own_commands())
    known[own.name] = {.name = own.name, .arity = own.arity, .keys = Command::Keys::none};
  known["watch"].keys = Command::Keys::all;
  std::vector<Reply> found;
  if (words.size() == 1 || is_subcommand(words, "info", 2) || is_subcommand(words, "list", 2)) {
    const bool has_names_only = words.size() > 1 && is_word(words[1], "list");
    for (const auto& [name, each] : known) found.push_back(has_names_only ? Reply::bulk(Bytes(name)) : describe(each));
    return Reply::array(std::move(found));
  }
  if (is_subcommand(words, "count", 2)) return Reply::integer(known.size());
  if (!is_subcommand(words, "info", -3)) return unknown_subcommand(words);
  for (const Bytes& name : std::span(words).subspan(2)) {
    const auto each = known.find(ascii_lower(name));
    found.push_back(each == known.end() ? Reply::null() : describe(each->second));
  }
  return Reply::array(std::move(found));
}

Session::Answer Session::script(const Words& words) {
  TRY(check_may_script());
  if (is_subcommand(words, "load", 3)) {
    TRY(check_syntax(words[2]));
    return Reply::bulk(shared_.scripts.add(words[2]));
  }
  if (is_subcommand(words, "kill", 2)) return fail(Code::invalid, "NOTBUSY No scripts in execution right now.");
  if (is_subcommand(words, "flush", -2)) {
    TRY(check_role(access::Role::admin, topology::every_keyspace));  // all users share the scripts
    if (words.size() > 3 || (words.size() == 3 && !is_word(words[2], "sync") && !is_word(words[2], "async")))
      return error("SCRIPT FLUSH only support SYNC|ASYNC option");
    shared_.scripts.clear();
    return Reply::ok();
  }
  if (!is_subcommand(words, "exists", -3)) return unknown_subcommand(words);
  std::vector<Reply> found;
  for (const Bytes& hash : std::span(words).subspan(2))
    found.push_back(Reply::integer(shared_.scripts.find(hash) != nullptr));
  return Reply::array(std::move(found));
}

Session::Answer Session::walk(const Words& words) {
  const topology::Keyspace& chosen =
      *TRY(keyspace(is_word(words[0], "flushdb") ? access::Role::write : access::Role::read));
  const Walks::Order order{
      .words = words, .keyspace = chosen, .level = settings_.level_in(chosen.mode), .done = reserve_alone()};
  Walks& walks = shared_.walks;
  const auto begun = is_word(words[0], "scan")      ? walks.scan(order)
                     : is_word(words[0], "flushdb") ? walks.flush(order)
                                                    : walks.list(order);
  if (!begun) order.done(Reply::error(begun.error().detail));
  return std::nullopt;
}

}  // namespace rift::redis
