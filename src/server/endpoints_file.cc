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
  const std::string text = text_for(config.node);
  if (!text.empty() && text != written_ && write_durably(endpoints_path(config), text, Readers::everybody))
    written_ = text;
}

}  // namespace rift::server
