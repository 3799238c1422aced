// A pointer to an object that the replicas of a node use together, on several shards. `->` holds
// the node's lock until the end of the expression. Calls that belong together use one lock().
#pragma once

#include <mutex>

namespace rift {

// One for all shared objects of a node, and recursive, so that no use can deadlock.
using NodeLock = std::recursive_mutex;

template <class T>
class Guarded {
 public:
  struct Locked {
    std::unique_lock<NodeLock> hold;
    T* object = nullptr;
    T* operator->() const { return object; }
    T& operator*() const { return *object; }
  };

  // Without `lock`, only one thread may use the object.
  Guarded(T* object = nullptr, NodeLock* lock = nullptr) : object_(object), lock_(lock) {}

  explicit operator bool() const { return object_ != nullptr; }
  Locked lock() const {
    return {.hold = lock_ != nullptr ? std::unique_lock(*lock_) : std::unique_lock<NodeLock>(), .object = object_};
  }
  Locked operator->() const { return lock(); }

 private:
  T* object_;
  NodeLock* lock_;
};

}  // namespace rift
