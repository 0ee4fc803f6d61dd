// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a function in the calling thread, on a stack whose size is independent of `ulimit -s`.

#include <sys/mman.h>
#include <sys/resource.h>
#include <ucontext.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <new>

// AddressSanitizer must know each stack. Without it, the addresses of its functions are null.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" [[gnu::weak]] void __sanitizer_start_switch_fiber(void**, const void*, std::size_t);
extern "C" [[gnu::weak]] void __sanitizer_finish_switch_fiber(void*, const void**, std::size_t*);
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

namespace understudy::detail {

/// Reserves only addresses. A page takes memory from its first use until the function returns.
class deep_stack {
public:
  /// Runs `task` on a stack of 1 GiB and `more_bytes`, and passes its exception on. The stack is
  /// smaller if the process lacks the addresses.
  static void run(const std::function<void()>& task, std::uint64_t more_bytes = 0) {
    deep_stack stack{task, usual_bytes + more_bytes};
    stack.enter();
    if (stack.thrown_)
      std::rethrow_exception(stack.thrown_);
  }

  deep_stack(const deep_stack&) = delete;
  deep_stack& operator=(const deep_stack&) = delete;
  ~deep_stack() { ::munmap(base_, size_); }

private:
  static constexpr std::uint64_t usual_bytes = 1 << 30;
  static constexpr std::size_t least_bytes = 16 << 20;
  static constexpr std::size_t guard_bytes = 4 << 20;

  deep_stack(const std::function<void()>& task, std::uint64_t bytes_wanted) : task_{task} {
    ::rlimit addresses{RLIM_INFINITY, RLIM_INFINITY};
    ::getrlimit(RLIMIT_AS, &addresses);
    size_ = std::min<std::uint64_t>(bytes_wanted, addresses.rlim_cur / 16);
    for (size_ = std::max(size_ - size_ % least_bytes, least_bytes); !reserve(); size_ /= 2)
      if (size_ <= least_bytes)
        throw std::bad_alloc{};
    ::madvise(base_, size_, MADV_NOHUGEPAGE); // a flat state needs only a few pages
  }

  [[nodiscard]] bool reserve() {
    base_ = ::mmap(nullptr, size_, PROT_NONE,
                   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    if (base_ == MAP_FAILED)
      return false;
    // After `mlockall`, this advice fails, and the kernel would fill each page that is writable.
    if (::madvise(base_, size_, MADV_DONTNEED) != 0)
      ::mlock2(base_, size_, MLOCK_ONFAULT);
    if (::mprotect(static_cast<char*>(base_) + guard_bytes, size_ - guard_bytes,
                   PROT_READ | PROT_WRITE)
        == 0)
      return true;
    ::munmap(base_, size_);
    return false;
  }

  /// It avoids `swapcontext`, about which AddressSanitizer warns.
  void enter() {
    ::getcontext(&inner_);
    inner_.uc_stack.ss_sp = base_;
    inner_.uc_stack.ss_size = size_;
    inner_.uc_link = &outer_;
    ::makecontext(&inner_, begin, 0);
    entering = this;
    ::getcontext(&outer_); // returns a second time after `begin`
    if (entering) {
      before_switch(&shadow_, base_, size_);
      ::setcontext(&inner_);
    }
    after_switch(shadow_);
  }

  static void begin() noexcept {
    auto& self = *entering;
    entering = nullptr;
    self.after_switch(nullptr);
    self.run_task();
    before_switch(nullptr, self.previous_base_, self.previous_size_);
  }

  [[gnu::noinline]] void run_task() noexcept {
    try {
      task_();
    } catch (...) {
      thrown_ = std::current_exception();
    }
  }

  static void before_switch(void** shadow, const void* base, std::size_t size) {
    if (&__sanitizer_start_switch_fiber != nullptr)
      __sanitizer_start_switch_fiber(shadow, base, size);
  }

  void after_switch(void* shadow) {
    if (&__sanitizer_finish_switch_fiber != nullptr)
      __sanitizer_finish_switch_fiber(shadow, &previous_base_, &previous_size_);
  }

  /// `makecontext` cannot pass a pointer.
  static inline thread_local deep_stack* volatile entering = nullptr;

  const std::function<void()>& task_;
  std::exception_ptr thrown_;
  void* base_ = nullptr;
  std::size_t size_ = 0;
  ::ucontext_t inner_{};
  ::ucontext_t outer_{};
  void* shadow_ = nullptr; ///< the sanitizer's state for the outer stack
  const void* previous_base_ = nullptr;
  std::size_t previous_size_ = 0;
};

} // namespace understudy::detail
