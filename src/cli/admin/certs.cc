// `rift certs`: a small certificate authority, for people who have none.
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "access/certificates.h"
#include "chaos/live/network.h"
#include "cli/admin/old_authority.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/json_parts.h"

namespace rift::cli {
namespace {

constexpr std::uint32_t certificate_days_max = 36500;

struct CertsOptions {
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

Result<MadeCertificate> make_certificate(const std::string& kind, const CertsOptions& options) {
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
  if (kind == "node") subject.node = TRY(chaos::live::parse_node(options.name));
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

Exit run_certs(const Context& context, const std::string& kind, const CertsOptions& options) {
  const auto made = make_certificate(kind, options);
  const auto end = made ? access::end_of(made->certificate) : Failed(made.error());
  if (!end)
    return show_error(context.format,
                      {end.error().code == Code::io ? Code::invalid : end.error().code, end.error().detail});
  if (context.format == Format::json) {
    write_json({{"schema", "rift.certs/1"}, {"folder", made->folder}, {"end_ms", json_moment(*end)}});
  } else {
    write_out("{} is valid until {:%F}. {}\n", made->folder,
              fmt::gmtime(static_cast<std::time_t>(end->time_since_epoch().count() / 1000)), made->next_step);
  }
  return Exit::done;
}

}  // namespace

void add_certs(CLI::App& app, Context& context) {
  CLI::App* group = app.add_subcommand("certs", "Create a CA, and TLS certificates for nodes and users");
  group->require_subcommand(1);
  group->footer("Example:  rift certs init && rift certs node n1 && rift certs client root");
  const auto add_verb = [&](const std::string& kind, const char* example, const char* help) {
    auto options = std::make_shared<CertsOptions>();
    options->days = kind == "init" ? 3650 : 365;
    CLI::App* verb = group->add_subcommand(kind, help);
    verb->footer(fmt::format("Example:  rift certs {}{}", kind, example));
    refuse_empty(
        verb->add_option("--ca", options->authority, "CA directory")->envname("RIFT_CA")->capture_default_str(),
        "no directory");
    add_number(*verb, "--days", options->days, "Validity period in days");
    add_format(*verb, context);
    verb->callback([&context, options, kind] { context.exit = run_certs(context, kind, *options); });
    if (kind == "init") return;
    verb->add_option("name", options->name,
                     kind == "node" ? "Node, such as n1" : "A user from `rift auth ls`, or root for full access")
        ->required();
    refuse_empty(
        verb->add_option("--out", options->out, "Output directory for ca.crt, tls.crt and tls.key (default: NAME-tls)"),
        "NAME-tls");
    if (kind == "node")
      verb->add_option("--host", options->hosts,
                       "Host names and IP addresses that Redis clients and Prometheus connect to (default: those of "
                       "the existing certificate)")
          ->delimiter(',')
          ->allow_extra_args(false);
  };
  add_verb("init", "", "Create a CA: ca.crt and ca.key");
  add_verb("node", " n1 --host 10.0.0.1", "Issue or renew a node certificate");
  add_verb("client", " root", "Issue or renew a client certificate, which authenticates a user without a token");
}

}  // namespace rift::cli
