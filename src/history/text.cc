#include "history/text.h"

#include <atomic>
#include <cstring>
#include <memory>
#include <new>

namespace rift::history {

// The characters follow the block in the same allocation, which a standard container cannot do.
struct Text::Block {
  std::atomic<std::uint32_t> owners{1};
  std::uint32_t size = 0;
  char* characters() { return reinterpret_cast<char*>(this + 1); }
};

Text::Block* Text::no_text() {
  static constinit Block mark;
  return &mark;
}

Text::Text(std::string_view text) {
  if (text.empty()) return;
  void* memory = ::operator new(sizeof(Block) + text.size());
  block_ = std::construct_at(static_cast<Block*>(memory));
  block_->size = static_cast<std::uint32_t>(text.size());
  std::memcpy(block_->characters(), text.data(), text.size());
}

std::string_view Text::view() const {
  return block_ == nullptr ? std::string_view() : std::string_view(block_->characters(), block_->size);
}

void Text::retain() const {
  if (block_ != nullptr && block_ != no_text()) block_->owners.fetch_add(1, std::memory_order_relaxed);
}

void Text::release() {
  if (block_ == nullptr || block_ == no_text() || block_->owners.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  std::destroy_at(block_);
  ::operator delete(block_);
}

Text TextPool::share(std::string_view text) {
  if (text.empty()) return {};
  const auto found = texts_.find(text);
  return found != texts_.end() ? *found : *texts_.emplace(text).first;
}

}  // namespace rift::history
