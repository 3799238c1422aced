// `rift certs`: a small certificate authority, for people who have none.
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "access/certificates.h"
#include "chaos/live/network.h"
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
    return rift::fail(Code::invalid, fmt::format("--days is from 1 to {}", certificate_days_max));
  const std::chrono::days life(options.days);
  if (kind == "init") {
    const access::KeyPair authority = TRY(access::make_authority(life));
    TRY(access::write_authority(options.authority, authority));
    return MadeCertificate{options.authority, authority.certificate,
                           "Keep ca.key secret: whoever has it can do everything. Next: rift certs node n1"};
  }
  const auto authority = access::read_authority(options.authority);
  if (!authority)
    return rift::fail(Code::invalid,
                      authority.error().detail + "; name the authority with --ca, or make one with `rift certs init`");
  access::Subject subject{.hosts = options.hosts, .life = life};
  if (kind == "node") subject.node = TRY(chaos::live::parse_node(options.name));
  if (kind == "client") subject.user = options.name;
  const std::string folder =
      !options.out.empty() ? options.out : (kind == "node" ? to_string(subject.node) : subject.user) + "-tls";
  if (subject.hosts.empty()) subject.hosts = access::hosts_of({folder});
  const access::Identity identity = TRY(access::issue(*authority, subject));
  TRY(access::check_renewal({folder}, identity));
  TRY(access::write_identity({folder}, identity));
  const WallTime own_end = TRY(access::end_of(identity.own.certificate));
  const bool outlasts_authority = TRY(access::end_of(identity.authority)) < own_end;
  if (outlasts_authority) tell("The CA certificate expires first, and this one is valid only until then.\n");
  return MadeCertificate{folder, outlasts_authority ? identity.authority : identity.own.certificate,
                         kind == "node" ? "Name this folder in node.tls. A running node takes renewed files by itself."
                                        : "Name this folder in RIFT_TLS."};
}

Exit run_certs(const Context& context, const std::string& kind, const CertsOptions& options) {
  const auto made = make_certificate(kind, options);
  const auto end = made ? access::end_of(made->certificate) : tl::unexpected(made.error());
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
  CLI::App* group = app.add_subcommand("certs", "Make an authority, and certificates for nodes and users");
  group->require_subcommand(1);
  group->footer("Example:  rift certs init && rift certs node n1 && rift certs client root");
  const auto add_verb = [&](const std::string& kind, const char* example, const char* help) {
    auto options = std::make_shared<CertsOptions>();
    options->days = kind == "init" ? 3650 : 365;
    CLI::App* verb = group->add_subcommand(kind, help);
    verb->footer(fmt::format("Example:  rift certs {}{}", kind, example));
    refuse_empty(verb->add_option("--ca", options->authority, "The folder of the authority")
                     ->envname("RIFT_CA")
                     ->capture_default_str(),
                 "no folder");
    add_number(*verb, "--days", options->days, "How long it is valid");
    add_format(*verb, context);
    verb->callback([&context, options, kind] { context.exit = run_certs(context, kind, *options); });
    if (kind == "init") return;
    verb->add_option("name", options->name,
                     kind == "node" ? "n1" : "A user of `rift auth`, or root, who may do everything")
        ->required();
    refuse_empty(
        verb->add_option("--out", options->out, "The folder for ca.crt, tls.crt and tls.key (default: NAME-tls)"),
        "NAME-tls");
    if (kind == "node")
      verb->add_option("--host", options->hosts,
                       "Names and IP addresses by which Redis clients and Prometheus dial it (default: those in --out)")
          ->delimiter(',')
          ->allow_extra_args(false);
  };
  add_verb("init", "", "Make an authority: ca.crt and ca.key");
  add_verb("node", " n1 --host 10.0.0.1", "Make or renew the certificate by which a node proves which node it is");
  add_verb("client", " root", "Make or renew a certificate that identifies a user, in place of a token");
}

}  // namespace rift::cli
