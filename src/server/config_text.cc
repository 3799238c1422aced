#include "server/config_text.h"

#include <fmt/format.h>

namespace rift::server {
namespace {

constexpr std::size_t comment_columns_max = 78;

std::string as_comment(std::string_view text) {
  std::string lines;
  while (!text.empty()) {
    const std::size_t end = text.size() <= comment_columns_max ? text.size() : text.rfind(' ', comment_columns_max);
    lines += fmt::format("# {}\n", text.substr(0, end));
    text.remove_prefix(std::min(text.size(), std::max(end, end + 1)));
  }
  return lines;
}

std::string_view short_name(const ConfigKey& key) { return key.name.substr(key.name.find('.') + 1); }

}  // namespace

std::string key_text(const ConfigKey& key) {
  return fmt::format("{}# {} = {}{}\n", as_comment(key.meaning), short_name(key), key.preset,
                     key.has_default ? "" : "  # an example");
}

std::string config_text(const std::map<std::string, std::string>& settings) {
  std::string text =
      "# The settings of one RiftKV node. After a change, run `rift config check` and restart the node.\n[node]\n";
  for (const ConfigKey& key : described_keys()) {
    const auto set = settings.find(std::string(key.name));
    text += "\n" + (set == settings.end()
                        ? key_text(key)
                        : fmt::format("{}{} = {}\n", as_comment(key.meaning), short_name(key), set->second));
  }
  return text +
         "\n# Addresses that this node uses to reach its peers, instead of the ones they advertise.\n# [dial]\n# n2 = "
         "\"10.0.0.2:7101\"\n";
}

std::string toml_string(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    const bool is_special = c == '"' || c == '\\' || c == '\x7f' || static_cast<unsigned char>(c) < ' ';
    quoted += is_special ? fmt::format("\\u{:04x}", static_cast<int>(c)) : std::string(1, c);
  }
  return quoted + "\"";
}

}  // namespace rift::server
