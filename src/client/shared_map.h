// The cluster map as last fetched. The polling thread sets it, and all threads read it.
#pragma once

#include <memory>

#include "base/mutex.h"
#include "base/time.h"
#include "topology/catalog.h"

namespace rift::client {

class SharedMap {
 public:
  void set(std::shared_ptr<const topology::Catalog> map, Duration age) {
    const Lock lock(mutex_);
    map_ = std::move(map);
    age_ = age;
  }
  // Null until a map has arrived.
  std::shared_ptr<const topology::Catalog> get() const {
    const Lock lock(mutex_);
    return map_;
  }
  // The age that the map had when it was fetched.
  Duration age() const {
    const Lock lock(mutex_);
    return age_;
  }

 private:
  mutable Mutex mutex_;  // the user's threads read what the polling thread has fetched
  std::shared_ptr<const topology::Catalog> map_ GUARDED_BY(mutex_);
  Duration age_ GUARDED_BY(mutex_){};
};

}  // namespace rift::client
