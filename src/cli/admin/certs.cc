// `rift certs`: a small certificate authority, for people who have none.
#include <fmt/chrono.h>
#include <fmt/format.h>

#include "access/certificates.h"
#include "base/node_name.h"
#include "cli/admin/old_authority.h"
#include "cli/command/command.h"
#include "cli/common/json_parts.h"

namespace rift::cli {
namespace {

constexpr std::uint32_t certificate_days_max = 36500;

struct CertsOptions {
  std::string kind;  // init, node or client
  std::string authority = "riftkv-ca";
  std::string name;
  std::string out;
  std::vector<std::string> hosts;
  std::uint32_t days = 0;
};

struct MadeCertificate {
  std::string folder;
  std::string certificate;  // the first of its chain to expire
  std::string next_step;
};

Result<MadeCertificate> make_certificate(const CertsOptions& options) {
  const std::string& kind = options.kind;
  if (options.days == 0 || options.days > certificate_days_max)
    return rift::fail(Code::invalid, fmt::format("--days must be from 1 to {}", certificate_days_max));
  const std::chrono::days life(options.days);
  if (kind == "init") {
    const access::KeyPair authority = TRY(access::make_authority(life));
    TRY(access::write_authority(options.authority, authority));
    return MadeCertificate{options.authority, authority.certificate,
                           "Keep ca.key secret: it gives full access to the cluster. Next: rift certs node n1"};
  }
  const auto authority = access::read_authority(options.authority);
  if (!authority)
    return rift::fail(Code::invalid, authority.error().detail +
                                         "; specify the CA directory with --ca, or create one with `rift certs init`");
  access::Subject subject{.hosts = options.hosts, .life = life};
  if (kind == "node") subject.node = TRY(parse_node(options.name));
  if (kind == "client") subject.user = options.name;
  const std::string folder =
      !options.out.empty() ? options.out : (kind == "node" ? to_string(subject.node) : subject.user) + "-tls";
  if (subject.hosts.empty()) subject.hosts = access::hosts_of({folder});
  const access::Identity identity = TRY(access::issue(*authority, subject));
  TRY(access::check_renewal({folder}, identity));
  TRY(access::write_identity({folder}, identity));
  warn_of_old_authority({folder}, *authority, options.authority);
  const WallTime own_end = TRY(access::end_of(identity.own.certificate));
  const bool outlasts_authority = TRY(access::end_of(identity.authority)) < own_end;
  if (outlasts_authority) tell("The CA certificate expires first, and this one is valid only until then.\n");
  return MadeCertificate{folder, outlasts_authority ? identity.authority : identity.own.certificate,
                         kind == "node"
                             ? "Set node.tls to this directory. A running node reloads renewed files automatically."
                             : "Set RIFT_TLS to this directory."};
}

Output run_certs(const CertsOptions& options, const Console&) {
  const auto made = make_certificate(options);
  const auto end = made ? access::end_of(made->certificate) : Failed(made.error());
  if (!end) return refusal({end.error().code == Code::io ? Code::invalid : end.error().code, end.error().detail});
  Output output(Json{{"schema", "rift.certs/1"}, {"folder", made->folder}, {"end_ms", json_moment(*end)}});
  const auto seconds = static_cast<std::time_t>(end->time_since_epoch().count() / 1000);
  return output.line("{} is valid until {:%F}. {}", made->folder, fmt::gmtime(seconds), made->next_step);
}

Command certificate_maker(About about) {
  Command command(std::move(about));
  auto& options = command.runs(run_certs);
  options.kind = command.verb();
  options.days = options.kind == "init" ? 3650 : 365;
  command.add("--ca", options.authority, "CA directory")
      .from_variable("RIFT_CA")
      .shows_default()
      .not_empty("no directory");
  command.add_exact("--days", options.days, "Validity period in days");
  command.add_format();
  if (options.kind == "init") return command;
  const bool is_node = options.kind == "node";
  command
      .add("name", options.name, is_node ? "Node, such as n1" : "A user from `rift auth ls`, or root for full access")
      .required();
  command.add("--out", options.out, "Output directory for ca.crt, tls.crt and tls.key (default: NAME-tls)")
      .not_empty("NAME-tls");
  if (is_node)
    command
        .add("--host", options.hosts,
             "Host names and IP addresses that Redis clients and Prometheus connect to (default: those of "
             "the existing certificate)")
        .comma_separated()
        .one_word();
  return command;
}

}  // namespace

Command certs_command() {
  return Command({.name = "certs",
                  .group = HelpGroup::run_a_cluster,
                  .position = 70,
                  .summary = "Create a CA, and TLS certificates for nodes and users",
                  .example = "rift certs init && rift certs node n1 && rift certs client root"});
}

Command certs_init_command() {
  return certificate_maker(
      {.name = "certs init", .summary = "Create a CA: ca.crt and ca.key", .example = "rift certs init"});
}

Command certs_node_command() {
  return certificate_maker({.name = "certs node",
                            .summary = "Issue or renew a node certificate",
                            .example = "rift certs node n1 --host 10.0.0.1"});
}

Command certs_client_command() {
  return certificate_maker(
      {.name = "certs client",
       .summary = "Issue or renew a client certificate, which authenticates a user without a token",
       .example = "rift certs client root"});
}

}  // namespace rift::cli
