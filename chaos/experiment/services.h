// The user's services as the driver sees them, and the record of what they and the programs did.
// chaos/live/service_host.h runs the processes.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "chaos/check/row.h"
#include "chaos/fault/active_faults.h"

namespace rift::chaos::experiment {

// A service is `working` while it sends data, and a program while it uses the CPU.
enum class Activity : std::uint8_t { idle, working, starting, paused, down };
std::string_view to_string(Activity activity);

// What one instance of a service, or one program of a load, did over time.
struct Lane {
  struct Period {
    Time from{};
    Time to{};
    Activity activity = Activity::idle;
  };
  std::string service;            // empty for a program
  std::string name;               // "shop(n2)", "program 1 (n2)"
  std::vector<std::string> logs;  // paths from the directory of the report
  std::vector<Period> periods{};  // in order

  // Notes what it did since the last call. Short pauses between work count as work.
  void note(Activity activity, Time now);
  Lane counted_from(Time zero) const;  // drops what was before
  bool has_worked(Time from, Time to) const;
};

// No function blocks. The processes make progress while the system lets time pass.
class Services {
 public:
  virtual ~Services() = default;
  // Starts the instances. A later call checks their readiness again.
  virtual void start() = 0;
  // Names an instance that is not ready; empty if all are. Errors: not_ready, if one has exceeded
  // its start limit; invalid, if one has exited before it was ever ready.
  virtual Result<std::string> awaited() = 0;
  virtual void stop() = 0;
  virtual std::string stopping() = 0;  // names an instance that still runs; empty if none does

  // Take a kill, a pause or a restart of instances. end() returns the proof of its effect.
  virtual Result<void> begin(fault::FaultId id, const fault::Fault& fault) = 0;
  virtual check::FaultProof end(fault::FaultId id) = 0;
  // One sentence for each instance that has exited by itself, or has exceeded its stop limit.
  virtual std::vector<std::string> incidents() const = 0;
};

}  // namespace rift::chaos::experiment
