#include "redis/fiber.h"

#include <sys/mman.h>
#include <ucontext.h>

#include <array>
#include <bit>

#include "base/limits.h"

// The sanitizers must know which stack is in use. Without them, these functions are null.
// NOLINTBEGIN(clang-diagnostic-reserved-identifier)
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** fake_stack, const void* bottom, std::size_t size);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* fake_stack, const void** old_bottom, std::size_t* old_size);
[[gnu::weak]] void* __tsan_get_current_fiber();
[[gnu::weak]] void* __tsan_create_fiber(unsigned flags);
[[gnu::weak]] void __tsan_destroy_fiber(void* fiber);
[[gnu::weak]] void __tsan_switch_to_fiber(void* fiber, unsigned flags);
}
// NOLINTEND(clang-diagnostic-reserved-identifier)

namespace rift::redis {

struct Fiber::Impl {
  static constexpr std::size_t stack_bytes = 8 * limits::mebi;  // as a thread's; mostly untouched
  static constexpr std::size_t guard_bytes = 64 * limits::kibi;
  using Halves = std::array<int, 2>;  // of a pointer: makecontext() passes only ints
  struct Side {
    ucontext_t context{};
    const void* bottom = nullptr;
    std::size_t size = 0;
    void* tsan = nullptr;
  };

  bool make_stack() {
    stack = mmap(nullptr, stack_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (stack == MAP_FAILED || mprotect(stack, guard_bytes, PROT_NONE) != 0 || getcontext(&inner.context) != 0)
      return false;
    inner.bottom = inner.context.uc_stack.ss_sp = stack;
    inner.size = inner.context.uc_stack.ss_size = stack_bytes;
    const auto self = std::bit_cast<Halves>(std::uint64_t{std::bit_cast<std::uintptr_t>(this)});
    makecontext(&inner.context, reinterpret_cast<void (*)()>(enter), 2, self[0], self[1]);
    if (__tsan_create_fiber != nullptr) inner.tsan = __tsan_create_fiber(0);
    return true;
  }

  // It never returns, so it must leave no poisoned frames behind.
  [[gnu::no_sanitize_address]] static void enter(int first, int second) {
    Impl& self =
        *std::bit_cast<Impl*>(static_cast<std::uintptr_t>(std::bit_cast<std::uint64_t>(Halves{first, second})));
    arrive_from(self.outer, nullptr);
    self.body();
    self.has_ended = true;
    self.jump(self.inner, self.outer);
  }

  // Returns when the other side jumps back.
  [[gnu::no_sanitize_address]] void jump(Side& from, Side& to) const {
    void* fake_stack = nullptr;
    if (__sanitizer_start_switch_fiber != nullptr)
      __sanitizer_start_switch_fiber(has_ended ? nullptr : &fake_stack, to.bottom, to.size);
    if (__tsan_switch_to_fiber != nullptr) {
      from.tsan = __tsan_get_current_fiber();
      __tsan_switch_to_fiber(to.tsan, 0);
    }
    // AddressSanitizer warns of every program that calls swapcontext().
    volatile bool is_back = false;
    getcontext(&from.context);
    if (!is_back) {
      is_back = true;
      setcontext(&to.context);
    }
    arrive_from(to, fake_stack);
  }

  static void arrive_from(Side& other, void* fake_stack) {
    if (__sanitizer_finish_switch_fiber != nullptr)
      __sanitizer_finish_switch_fiber(fake_stack, &other.bottom, &other.size);
  }

  Task body;  // empty once it has begun
  void* stack = MAP_FAILED;
  Side inner;
  Side outer;
  bool has_ended = false;
};

Fiber::Fiber(Task body) : impl_(std::make_unique<Impl>()) {
  impl_->body = std::move(body);
  impl_->has_ended = !impl_->make_stack();
}

Fiber::~Fiber() {
  ASSERT(!is_suspended());
  if (impl_->inner.tsan != nullptr) __tsan_destroy_fiber(impl_->inner.tsan);
  if (impl_->stack != MAP_FAILED) munmap(impl_->stack, Impl::stack_bytes);
}

void Fiber::resume() {
  if (!impl_->has_ended) impl_->jump(impl_->outer, impl_->inner);
}

void Fiber::suspend() { impl_->jump(impl_->inner, impl_->outer); }
bool Fiber::is_suspended() const { return !impl_->body && !impl_->has_ended; }

}  // namespace rift::redis
