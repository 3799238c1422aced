#include "server/preflight.h"

#include <filesystem>
#include <fstream>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "access/certificates.h"
#include "base/durable_file.h"

namespace rift::server {
namespace {

constexpr std::string_view inherited_word = "insecure-since-upgrade";

// The file `format`: a number, and perhaps the word above.
struct FolderMark {
  int format = 0;  // 0: there is no such file
  bool is_inherited = false;
};

std::string mark_path(const Config& config) { return config.data + "/format"; }

FolderMark read_mark(const Config& config) {
  FolderMark mark;
  std::string word;
  std::ifstream(mark_path(config)) >> mark.format >> word;
  mark.is_inherited = word == inherited_word;
  return mark;
}

Result<void> check_ports_differ(const Config& config) {
  std::map<std::string, const char*> keys;  // by address
  for (const auto& [key, address] : listeners_of(config)) {
    if (!address.ends_with(":0") && !keys.emplace(address, key).second)
      return fail(Code::invalid,
                  fmt::format("{} and {} are both {}; give each a port of its own", keys[address], key, address));
  }
  return {};
}

Result<CheckedTls> read_tls(const Config& config) {
  CheckedTls tls;
  tls.identity = TRY(access::read_identity(config.tls));
  tls.end = TRY(access::check_node_identity(tls.identity, config.node));
  tls.context = TRY(make_tls_context(tls.identity));
  return tls;
}

}  // namespace

Result<CheckedTls> check_certificate(const Config& config) {
  auto tls = read_tls(config);
  if (tls) return tls;
  return fail(Code::invalid, fmt::format("node.tls {}: {}", config.tls.path, tls.error().detail));
}

Result<Preflight> check_before_start(const Config& config) {
  TRY(check_ports_differ(config));
  std::error_code ignored;
  if (std::filesystem::is_regular_file(config.data, ignored))
    return fail(Code::invalid, fmt::format("node.data {} is a file, not a directory", config.data));
  const FolderMark mark = read_mark(config);
  if (mark.format > stored_format) {
    return fail(Code::invalid, fmt::format("{} uses storage format {} of a newer release; RiftKV {} reads formats up "
                                           "to {}. Start the node with the newer release",
                                           config.data, mark.format, RIFT_VERSION, stored_format));
  }
  if (config.tls.is_set()) {
    auto tls = check_certificate(config);
    if (tls) return Preflight{.exposure = Exposure::closed, .tls = std::move(*tls)};
    return fail(Code::invalid, fmt::format("{}; repair the files, or create them with `rift certs node {}`",
                                           tls.error().detail, to_string(config.node)));
  }
  const std::vector<std::string> exposed = exposed_listeners(config);
  if (exposed.empty()) return Preflight{};
  if (config.is_insecure) return Preflight{.exposure = Exposure::insecure};
  const bool is_of_earlier_release = !std::filesystem::exists(mark_path(config), ignored) &&
                                     std::filesystem::exists(config.data + "/store/CURRENT", ignored);
  if (mark.is_inherited || is_of_earlier_release)
    return Preflight{.exposure = Exposure::insecure, .is_inherited = true};
  return fail(Code::invalid,
              fmt::format("other machines can reach {} without authentication, and could read and delete all data. Set "
                          "node.tls (`rift init` and `rift join` do), or pass --insecure",
                          fmt::join(exposed, " and ")));
}

Result<void> mark_data_folder(const Config& config, const Preflight& checked) {
  const FolderMark mark = read_mark(config);
  if (mark.format == stored_format && mark.is_inherited == checked.is_inherited) return {};
  const std::string text =
      checked.is_inherited ? fmt::format("{} {}\n", stored_format, inherited_word) : fmt::format("{}\n", stored_format);
  return write_durably(mark_path(config), text, Readers::owner);
}

}  // namespace rift::server
