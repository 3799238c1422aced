#include "cli/common/flags.h"

#include "base/text.h"

namespace rift::cli {
namespace {

// The usual name of a level, such as local_majority for LOCAL_QUORUM. Other text stays as it is.
std::string real_level_name(std::string_view text) {
  const auto level = parse_level(ascii_lower(text));
  return std::string(level ? to_string(*level) : text);
}

Result<void> is_level(const std::string& text) {
  TRY(level_of(text));
  return {};
}

Result<void> is_ttl(const std::string& text) {
  const auto lifetime = parse_lifetime(text);
  if (lifetime) return {};
  return fail(Code::invalid, lifetime.error().detail + "; omit --ttl for a key that never expires");
}

}  // namespace

Flag& add_keyspace(Command& command, std::string& keyspace) {
  return command.add("--ks", keyspace, "Keyspace").required().from_variable("RIFT_KEYSPACE").offers(Offer::keyspaces);
}

Flag& add_level(Command& command, std::string& level, std::string_view help) {
  constexpr std::string_view usual_help =
      "Consistency level: one, majority (or quorum) or all (default: the keyspace's). ap keyspaces also have "
      "local_majority (or local_quorum), each_majority (or each_quorum) and, for writes, any";
  return as_level(command.add("-c,--level", level, help.empty() ? usual_help : help)).checked_by(is_level);
}

Flag& as_level(Flag& flag) {
  flag.respell = real_level_name;
  return flag.offers(Offer::levels);
}

Flag& add_ttl(Command& command, std::string& ttl, std::string_view help) {
  return command.add("--ttl", ttl, help).checked_by(is_ttl);
}

void add_text_options(Command& command, pairs::TextOptions& options, std::string_view file_help) {
  command.add("--file", options.path, file_help).not_empty("no file");
  command
      .add("--encoding", options.encoding,
           "Encoding of the file, as listed by `iconv -l` (default: detect UTF-8 or UTF-16)")
      .not_empty("UTF-8 or UTF-16");
  command.add("--exact", options.is_exact,
              "Accept input that looks like a mistake, such as binary data or a key that ends in a space");
}

Result<void> is_duration(const std::string& text) {
  TRY(parse_duration(text));
  return {};
}

Result<void> is_lifetime(const std::string& text) {
  TRY(parse_lifetime(text));
  return {};
}

Result<Level> level_of(const std::string& text) {
  if (text.empty()) return Level::unspecified;
  const auto level = parse_level(real_level_name(text));
  if (level) return *level;
  return rift::fail(Code::invalid, "unknown consistency level '" + text +
                                       "'; use one, majority (or quorum) or all. ap keyspaces also accept "
                                       "local_majority, each_majority and, for single writes, 'any'");
}

}  // namespace rift::cli
