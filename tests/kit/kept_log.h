// A log that keeps the names of its events.
#pragma once

#include <string>
#include <vector>

#include "base/log.h"

namespace rift::kit {

struct KeptLog : Log {
  KeptLog() : Log(LogLevel::info) {}
  void write(LogLevel, std::string_view event, std::string_view) override { events.emplace_back(event); }
  std::vector<std::string> events;
};

}  // namespace rift::kit
