// Saves an experiment file and runs it with `rift chaos run`. That takes a cluster of its own,
// because the checkers must know every write. Used by one thread, which must outlive the run.
#pragma once

#include <optional>
#include <string>

#include "chaos/lab/operator.h"
#include "cluster/child.h"

namespace rift::chaos::lab {

class Rerun {
 public:
  struct Options {
    std::string binary;
    std::string out;       // the folder for the file and the report; made when it is needed
    std::string out_word;  // the same as a word for a shell
  };
  using State = Desk::Rerun;
  explicit Rerun(Options options) : options_(std::move(options)) {}
  ~Rerun();
  Rerun(const Rerun&) = delete;
  Rerun& operator=(const Rerun&) = delete;

  // Each file gets a new name, so that none is overwritten.
  Result<Commands> save(const std::string& experiment);
  Result<Commands> start(const std::string& experiment, Time now);
  State state(Time now);
  static std::string report_path(const Options& options) { return options.out + "/run/report.html"; }

 private:
  Options options_;
  std::string saved_;  // the text of the last file
  std::string name_;   // its name
  std::optional<cluster::Child> child_;
  Time begin_{};
  State state_;
};

}  // namespace rift::chaos::lab
