#include "server/endpoints_file.h"

#include "base/durable_file.h"

namespace rift::server {

void EndpointsFile::on_map(std::shared_ptr<const topology::Catalog> map) {
  const Lock lock(mutex_);
  map_ = std::move(map);
}

std::string EndpointsFile::text_for(NodeId self) {
  const Lock lock(mutex_);
  const topology::Member* own = map_ ? map_->member(self) : nullptr;
  if (own == nullptr) return {};
  std::string text = own->client_address;
  for (const auto& [node, member] : map_->members) {
    if (node != self && member.state != topology::MemberState::lost) text += "," + member.client_address;
  }
  return text + "\n";
}

// After a failure, as on a full disk, the next call tries again.
void EndpointsFile::update(const Config& config) {
  if (!config.tls.is_set()) return;
  if (writing_.valid() && writing_.wait_for(Duration::zero()) != std::future_status::ready) return;
  const std::string text = text_for(config.node);
  if (text.empty() || text == written_) return;
  writing_ = std::async(std::launch::async, [this, text, path = endpoints_path(config)] {
    if (write_durably(path, text, Readers::everybody)) written_ = text;
  });
}

}  // namespace rift::server
