#include "cli/admin/machine.h"

#include <netinet/in.h>
#include <pwd.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>

#include <fmt/format.h>

#include "base/address.h"
#include "base/durable_file.h"
#include "base/private_folder.h"
#include "base/text_file.h"
#include "cli/admin/service.h"
#include "cli/command/streams.h"
#include "client/admin.h"
#include "server/advertise.h"
#include "server/config_text.h"
#include "server/endpoints_file.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

constexpr std::uint32_t peer_port_offset = 100;
constexpr std::uint32_t http_port_offset = 1000;
constexpr Duration identity_limit = std::chrono::seconds(2);

bool is_there(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

std::string address_at(const std::string& host, std::uint32_t port) {
  return to_string(Address{.host = host, .port = static_cast<std::uint16_t>(port)});
}

std::map<std::string, std::string> closed_settings(const Machine& machine, NodeId node) {
  auto settings = loopback_settings(machine);
  settings["node.id"] = std::to_string(node.value());
  settings["node.tls"] = server::toml_string(machine.tls().path);
  if (!machine.region.empty()) settings["node.region"] = server::toml_string(machine.region);
  // A DNS name may stand for an address that this machine does not have itself.
  const std::string bound =
      is_ip_address(machine.host) && is_loopback(address_at(machine.host, 1)) ? machine.host : "0.0.0.0";
  for (const auto& [prefix, port] :
       {std::pair{"node.", machine.port}, {"node.peer_", machine.port + peer_port_offset}}) {
    settings[prefix + std::string("listen")] = server::toml_string(address_at(bound, port));
    if (!machine.host.empty())
      settings[prefix + std::string("advertise")] = server::toml_string(address_at(machine.host, port));
  }
  return settings;
}

Result<server::Config> config_of(const Machine& machine) {
  return server::load_config({.path = machine.config_path(), .overrides = {}, .environment = {}});
}

// The service of the package runs as the user riftkv.
Result<void> make_tls_folder(const Machine& machine) {
  TRY(make_machine_folder(machine));
  TRY(make_private_folder(machine.tls().path));
  const passwd* user = ::geteuid() == 0 && machine.folder == Machine::usual_folder ? ::getpwnam("riftkv") : nullptr;
  if (user == nullptr || ::chown(machine.tls().path.c_str(), user->pw_uid, user->pw_gid) == 0) return {};
  return rift::fail(Code::invalid, fmt::format("cannot change the owner of {} to riftkv: {}", machine.tls().path,
                                               std::strerror(errno)));
}

std::string dialled(const Address& listen) {
  return address_at(is_wildcard(listen.host) ? "127.0.0.1" : listen.host, listen.port);
}

Result<void> check_ports_are_free(const Machine& machine) {
  for (const std::uint32_t port : {machine.port, machine.port + peer_port_offset, machine.port + http_port_offset}) {
    sockaddr_in address{.sin_family = AF_INET,
                        .sin_port = htons(static_cast<std::uint16_t>(port)),
                        .sin_addr = {htonl(INADDR_LOOPBACK)},
                        .sin_zero = {}};
    const int probe = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int yes = 1;
    ::setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const bool is_taken =
        ::bind(probe, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 && errno == EADDRINUSE;
    ::close(probe);
    if (is_taken)
      return rift::fail(
          Code::invalid,
          fmt::format("port {} is in use; choose another --port. A node also uses --port + 100 and --port + 1000",
                      port));
  }
  return {};
}

// An earlier run has written `present`. Flags may change it while the node belongs to no cluster.
Result<Machine> apply_new_flags(Machine machine, const server::Config& present) {
  const Address listen = TRY(parse_address(present.listen));
  const Machine earlier{.folder = machine.folder,
                        .data = present.data,
                        .host = parse_address(present.advertise).value_or(Address()).host,
                        .port = listen.port,
                        .region = present.region};
  if (!machine.given.data) machine.data = earlier.data;
  if (!machine.given.host) machine.host = earlier.host;
  if (!machine.given.port) machine.port = earlier.port;
  if (!machine.given.region) machine.region = earlier.region;
  machine.keeps_settings = closed_settings(machine, present.node) == closed_settings(earlier, present.node);
  if (machine.keeps_settings) return machine;
  const auto running = AdminClient(dialled(listen), identity_limit, {.tls = present.tls.path}).identity();
  const bool has_run = is_there(machine.folder + "/env");
  const bool is_running = has_run && running && running->identity.node == present.node;
  const bool may_hold_data =
      is_running ? !running->identity.cluster.is_zero() : has_run && machine.data != earlier.data;
  const bool is_edited =
      read_text(machine.config_path(), limits::mebi) != server::config_text(closed_settings(earlier, present.node));
  if (may_hold_data || is_edited)
    return rift::fail(Code::already_exists, fmt::format("the configuration in {} conflicts with these flags. Omit the "
                                                        "flags, or edit that file and restart the node",
                                                        machine.config_path()));
  if (is_running && !uses_systemd(machine))
    return rift::fail(Code::already_exists,
                      fmt::format("the node is still running with the previous flags; stop it first: kill $(cat {})",
                                  shell_word(earlier.data + "/serve.pid")));
  return machine;
}

}  // namespace

std::map<std::string, std::string> loopback_settings(const Machine& machine) {
  const auto at = [&](std::uint32_t offset) {
    return server::toml_string(address_at("127.0.0.1", machine.port + offset));
  };
  return {{"node.id", "1"},
          {"node.data", server::toml_string(machine.data)},
          {"node.listen", at(0)},
          {"node.peer_listen", at(peer_port_offset)},
          {"node.http", at(http_port_offset)}};
}

Result<Machine> prepare_machine(Machine machine, NodeId node) {
  if (machine.port == 0 || machine.port + http_port_offset > UINT16_MAX || machine.port > UINT16_MAX)
    return rift::fail(Code::invalid, fmt::format("--port must be from 1 to {}", UINT16_MAX - http_port_offset));
  if (!machine.region.empty()) TRY(topology::check_region_name(machine.region));
  machine.folder = std::filesystem::absolute(machine.folder);
  machine.data = std::filesystem::absolute(machine.data);
  const auto present = config_of(machine);
  if (present && present->tls.is_set() && present->node == node) return apply_new_flags(machine, *present);
  const bool is_as_installed =
      !is_there(machine.config_path()) ||
      read_text(machine.config_path(), limits::mebi) == server::config_text(loopback_settings(Machine()));
  if (!is_as_installed)
    return rift::fail(Code::already_exists, fmt::format("{} contains a different configuration; to set up this machine "
                                                        "as a new {}, stop its node, and move its data and {} away",
                                                        machine.config_path(), to_string(node), machine.folder));
  if (is_there(machine.data + "/store"))
    return rift::fail(
        Code::already_exists,
        fmt::format(
            "{} already contains a node's data; stop that node and move its data away, or choose another --data",
            machine.data));
  return machine;
}

Result<void> make_machine_folder(const Machine& machine) {
  std::error_code error;
  std::filesystem::create_directories(machine.folder, error);
  if (error)
    return rift::fail(Code::invalid, fmt::format("cannot create {}: {}; run this as root, or choose another --etc",
                                                 machine.folder, error.message()));
  return {};
}

Result<RunningNode> set_up_node(const Machine& machine, NodeId node, const access::Identity& identity) {
  TRY(access::check_node_identity(identity, node));
  // The service may hold the ports itself, until it is restarted.
  if (!machine.keeps_settings && !uses_systemd(machine)) TRY(check_ports_are_free(machine));
  TRY(make_tls_folder(machine));
  TRY(access::write_identity(machine.tls(), identity));
  if (!machine.keeps_settings && uses_systemd(machine)) TRY(give_data_folder_to_service(machine.data));
  if (!machine.keeps_settings)
    TRY(write_durably(machine.config_path(), server::config_text(closed_settings(machine, node)), Readers::everybody));
  const server::Config config = TRY(config_of(machine));
  ::setenv("RIFT_TLS", config.tls.path.c_str(), /*overwrite=*/1);
  AdminClient admin(dialled(TRY(parse_address(config.listen))));
  const bool must_restart = !machine.keeps_settings && uses_systemd(machine);
  std::optional<pid_t> started;
  if (must_restart || !admin.identity()) started = TRY(start_service(machine, admin));
  const IdentityReply running = TRY(admin.identity());
  if (running.identity.node != node)
    return rift::fail(Code::invalid, fmt::format("{} already uses this port; choose another --port",
                                                 to_string(running.identity.node)));
  const bool has_authority = is_there(machine.authority_folder());
  TRY(write_durably(machine.folder + "/env",
                    fmt::format("export RIFT_ENDPOINTS=\"$(cat {} 2>/dev/null || echo {})\" RIFT_TLS={}{}\n",
                                shell_word(server::endpoints_path(config)), shell_word(running.client_address),
                                shell_word(config.tls.path),
                                has_authority ? " RIFT_CA=" + shell_word(machine.authority_folder()) : ""),
                    Readers::everybody));
  return RunningNode{
      .address = running.client_address, .started = started, .is_in_cluster = !running.identity.cluster.is_zero()};
}

void report_process(const Machine& machine, const RunningNode& node) {
  if (node.started.value_or(0) == 0) return;
  tell("The node runs as process {}, without systemd. After a reboot, start it with: rift serve --config {}\n",
       *node.started, shell_word(machine.config_path()));
}

bool stop_unused_node(const Machine& machine, const RunningNode& node) {
  if (!node.started || node.is_in_cluster) return false;
  if (const auto stopped = stop_service(machine, *node.started); !stopped) {
    tell("The node could not be stopped: {}\n", stopped.error().detail);
    return false;
  }
  // apply_new_flags() takes this file as a sign that the node may hold data.
  std::error_code ignored;
  std::filesystem::remove(machine.folder + "/env", ignored);
  return true;
}

std::vector<std::string> own_hosts(const Machine& machine) {
  std::vector<std::string> hosts;
  if (!machine.host.empty()) hosts.push_back(machine.host);
  for (const server::HostAddress& address : server::host_addresses()) hosts.push_back(address.host);
  return hosts;
}

}  // namespace rift::cli
