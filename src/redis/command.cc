#include "redis/command.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

const std::map<std::string_view, const Command*>& commands_by_name() {
  static const auto table = [] {
    std::map<std::string_view, const Command*> found;
    for (const auto group :
         {string_commands(), key_commands(), hash_commands(), set_commands(), list_commands(), sorted_set_commands(),
          sorted_range_commands(), combining_commands(), stream_commands(), script_commands()}) {
      for (const Command& command : group) found[command.name] = &command;
    }
    return found;
  }();
  return table;
}

// None if the count is wrong. The command reports that when it runs.
std::vector<Bytes> counted_keys(const Words& words, std::ptrdiff_t at) {
  const std::int64_t count = to_integer(words.begin()[at]).value_or(0);
  if (count < 0 || count >= std::ssize(words) - at) return {};
  return {words.begin() + at + 1, words.begin() + at + 1 + count};
}

std::vector<Bytes> stream_keys(const Words& words) {
  const auto option = std::ranges::find_if(words, [](const Bytes& word) { return is_word(word, "streams"); });
  if (option == words.end()) return {};
  return {option + 1, option + 1 + (words.end() - option - 1) / 2};
}

std::vector<Bytes> keys_of(const Command& command, const Words& words) {
  std::vector<Bytes> keys;
  switch (command.keys) {
    case Command::Keys::none:
      break;
    case Command::Keys::first:
      keys = {words[1]};
      break;
    case Command::Keys::two:
      keys = {words[1], words[2]};
      break;
    case Command::Keys::all:
      keys.assign(words.begin() + 1, words.end());
      break;
    case Command::Keys::all_but_last:
      keys.assign(words.begin() + 1, words.end() - 1);
      break;
    case Command::Keys::every_other:
      for (std::size_t i = 1; i + 1 < words.size(); i += 2) keys.push_back(words[i]);
      break;
    case Command::Keys::counted:
      return counted_keys(words, 2);
    case Command::Keys::counted_first:
      return counted_keys(words, 1);
    case Command::Keys::target:
      keys = counted_keys(words, 2);
      keys.push_back(words[1]);
      break;
    case Command::Keys::streams:
      return stream_keys(words);
  }
  return keys;
}

int flags_of(const Command& command, const Words& words) {
  const auto has = [&](std::ptrdiff_t from, ByteView option) {
    return std::any_of(words.begin() + from, words.end(), [&](const Bytes& word) { return is_word(word, option); });
  };
  if (command.name == "set" && !has(3, "nx") && !has(3, "xx") && !has(3, "get") && !has(3, "keepttl"))
    return command.flags | Command::is_blind;
  if (command.name == "xread" && has(1, "block")) return Command::blocks;
  const bool is_plain_expire = command.name.find("expire") != ByteView::npos && words.size() == 3;
  return is_plain_expire ? Command::writes : command.flags;
}

}  // namespace

std::string Call::name() const { return ascii_lower(words[0]); }

const Command* find_command(ByteView lower_case_name) {
  const auto found = commands_by_name().find(lower_case_name);
  return found == commands_by_name().end() ? nullptr : found->second;
}

std::vector<const Command*> all_commands() {
  std::vector<const Command*> all;
  for (const auto& [name, command] : commands_by_name()) all.push_back(command);
  return all;
}

bool fits_arity(int arity, std::size_t words) {
  return arity < 0 ? words >= static_cast<std::size_t>(-arity) : words == static_cast<std::size_t>(arity);
}

Result<Invocation> invocation_of(const Command& command, Words words) {
  if (!fits_arity(command.arity, words.size())) return arity_error(command.name);
  auto keys = keys_of(command, words);
  for (const Bytes& key : keys) {
    if (key.empty() || key.size() > limits::key_bytes_max)
      return error(fmt::format("a key must have 1 to {} bytes", limits::key_bytes_max));
  }
  const int flags = flags_of(command, words);
  return Invocation{.command = &command, .words = std::move(words), .keys = std::move(keys), .flags = flags};
}

Reply run(const Invocation& invocation, const Context& context) {
  if (invocation.fixed_reply) return *invocation.fixed_reply;
  if ((invocation.flags & (Command::writes | Command::is_script)) == Command::writes)
    context.effects.has_written = true;
  if ((invocation.flags & Command::is_blind) == 0) context.draft.await_keys(invocation.keys);
  return reply_of(invocation.command->run(Call{context, invocation.words}));
}

}  // namespace rift::redis
