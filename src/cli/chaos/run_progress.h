// RunProgress: shows on stderr what the runner is doing, and stops it at SIGINT or SIGTERM, so that
// no node and no folder stays behind. Create it before the first thread starts.
#pragma once

#include <string>

#include "chaos/runner/listener.h"
#include "cli/command/output.h"
#include "cli/local/stop.h"

namespace rift::cli {

class RunProgress : public chaos::runner::Listener {
 public:
  struct Options {
    bool is_shown = true;  // false: only notices; then runs on several threads may share it
    bool announces_starts = true;
    bool names_store_folders = false;  // in any case, because they stay
    std::string hint{};                // below an error
    std::string interrupted = "interrupted; no verdict\n";
  };
  explicit RunProgress(Options options);

  // Returns the output, or that of its error. After a signal, the error ends the process instead.
  Output conclude(Result<Output> result) const;
  bool has_signal() const { return stop_.number() != 0; }

  bool is_stopped() override { return stop_.is_asked(); }
  void on_cluster_down() override { StopSignal::request(); }
  void on_notice(const std::string& line) override;
  void on_start(const chaos::stores::Plan& plan, const std::string& folder) override;
  void on_skip(const chaos::experiment::Step& step, const std::string& why) override;
  // On a terminal, one line that is rewritten in place. Otherwise one line every five seconds, and
  // one for each new phase.
  void on_progress(const chaos::experiment::Progress& progress) override;
  void on_end(const chaos::experiment::Outcome* outcome) override;
  void on_control() override;

 private:
  void erase_line() const;
  bool announces() const { return options_.is_shown && options_.announces_starts; }

  Options options_;
  Stop stop_;
  bool is_terminal_;
  double next_line_at_ = 0;
  std::string phase_;
};

}  // namespace rift::cli
