#include "client/local_cluster.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <sstream>

#include <fmt/core.h>

#include "history/json.h"

namespace rift::client {
namespace {

bool is_cluster_name(std::string_view name) {
  constexpr std::size_t name_bytes_max = 64;
  constexpr std::string_view allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
  return name.size() <= name_bytes_max && !name.starts_with('.') &&
         name.find_first_not_of(allowed) == std::string_view::npos;
}

Result<std::string> cluster_directory() {
  const char* chosen = std::getenv("RIFT_CLUSTER");
  const std::string name = chosen != nullptr && *chosen != '\0' ? chosen : "default";
  if (!is_cluster_name(name))
    return fail(Code::invalid, fmt::format("RIFT_CLUSTER: '{}' is not a valid cluster name", name));
  const char* state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && *state != '\0') return fmt::format("{}/rift/{}", state, name);
  const char* home = std::getenv("HOME");
  return home != nullptr ? fmt::format("{}/.local/state/rift/{}", home, name) : "/tmp/rift/" + name;
}

// A running cluster holds its lock file. The ports of a stopped one may belong to another by now.
bool is_cluster_down(const std::string& directory) {
  const int lock = ::open((directory + "/lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (lock < 0) return false;
  const bool is_free = ::flock(lock, LOCK_SH | LOCK_NB) == 0;
  ::close(lock);
  return is_free;
}

// Enters an object, and stops before the value of its member `name`.
bool seek_member(history::JsonScanner& json, std::string_view name) {
  if (!json.take('{')) return false;
  do {
    const auto key = json.string();
    if (!key || !json.take(':')) return false;
    if (*key == name) return true;
  } while (json.skip_value() && json.take(','));
  return false;
}

// Returns no address if the text of cluster.json is malformed.
std::vector<std::string> listen_addresses(std::string_view text) {
  history::JsonScanner json(text);
  if (!seek_member(json, "nodes") || !json.take('[')) return {};
  std::vector<std::string> addresses;
  do {
    history::JsonScanner node = json;
    const auto address = seek_member(node, "listen") ? node.string() : std::nullopt;
    if (!address || !json.skip_value()) return {};
    addresses.push_back(*address);
  } while (json.take(','));
  if (!json.take(']')) return {};
  return addresses;
}

}  // namespace

Result<std::vector<std::string>> local_endpoints() {
  const std::string directory = TRY(cluster_directory());
  const std::string path = directory + "/cluster.json";
  std::ifstream file(path);
  if (!file && errno == ENOENT)
    return fail(Code::unreachable, "no endpoints given, and there is no local cluster in " + directory);
  if (!file) return fail(Code::unreachable, fmt::format("cannot read {}: {}", path, std::strerror(errno)));
  std::ostringstream text;
  text << file.rdbuf();
  std::vector<std::string> addresses = listen_addresses(text.str());
  if (addresses.empty()) return fail(Code::unreachable, path + " is corrupt");
  if (is_cluster_down(directory)) return fail(Code::unreachable, "the local cluster in " + directory + " is down");
  return addresses;
}

}  // namespace rift::client
