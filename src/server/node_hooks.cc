#include "server/node_hooks.h"

#include <unistd.h>

#include <cstdint>
#include <fstream>
#include <utility>

#include "rpc/open_files.h"
#include "wire/protocol.h"

namespace rift::server {
namespace {

std::uint64_t resident_bytes() {
  std::uint64_t all_pages = 0;
  std::uint64_t resident_pages = 0;
  std::ifstream("/proc/self/statm") >> all_pages >> resident_pages;
  return resident_pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

void NodeHooks::on_map(std::shared_ptr<const topology::Catalog> map, std::vector<NodeId> older, bool has_bulk) {
  map_ = map;
  options_.endpoints.on_map(map);
  if (api_ != nullptr) api_->on_map(map);
  if (options_.redis != nullptr) options_.redis->on_map(std::move(map), std::move(older), has_bulk);
}

void NodeHooks::on_publication(Bytes channel, Bytes message) const {
  if (options_.redis != nullptr) options_.redis->on_publication(std::move(channel), std::move(message));
}

void NodeHooks::attach(api::Api& api) {
  api_ = &api;
  api.on_map(map_);
}

void NodeHooks::complete_status(NodeStatus& status) const {
  const Security& security = options_.security;
  status = with_ports(std::move(status), ports_);
  status.counters.set(NodeCounter::corrupt_reads, options_.engine.stats().corrupt_reads);
  status.counters.set(NodeCounter::protocol, wire::protocol_newest);
  status.counters.add(counters_of(*security.gate.refusals));
  status.counters.add(NodeCounter::refused_slow_reader, options_.replies.refusals());
  if (api_ != nullptr) status.counters.add(NodeCounter::refused_client_connections, api_->refused_by_address());
  const CertificateWatch::Report certificate = security.certificate->report();
  if (security.gate.is_closed) status.counters.set(NodeCounter::certificate_failures, certificate.failures);
  status.process = {.release = RIFT_VERSION,
                    .exposure = security.preflight.exposure,
                    .certificate_end = certificate.end,
                    .ca_expires_first = certificate.ca_expires_first,
                    .open_files_max = static_cast<std::uint64_t>(rpc::open_files_limit()),
                    .resident_bytes = resident_bytes(),
                    .now = options_.clock.now().wall};
  status.process.certificate_trouble = certificate.trouble;
}

}  // namespace rift::server
