// Answers the requests of the page (docs/reference/lab.md), after the gate has let them in. Called
// on the threads of the web server. It reaches the operator and the scene only through their
// threads.
#pragma once

#include <atomic>

#include "chaos/lab/feed.h"
#include "chaos/lab/keys.h"
#include "chaos/lab/scene.h"
#include "chaos/lab/web.h"

namespace rift::chaos::lab {

class Routes {
 public:
  // Each runs its argument on the owning thread and waits for the result.
  using WithOperator = std::function<Result<std::string>(std::function<Result<std::string>(Operator&, Time)>)>;
  using WithScene = std::function<Result<std::string>(std::function<Result<std::string>(const Scene&)>)>;
  struct Options {
    WithOperator with_operator;
    WithScene with_scene;
    Feed& feed;
    const Keys& keys;
    std::vector<experiment::Experiment> lessons;
    std::string report_path;
    std::string key_prefix;                                // of the load
    std::string flag;                                      // names the cluster in commands
    std::function<std::string(const std::string&)> quote;  // makes one word for a shell
  };
  explicit Routes(Options options) : options_(std::move(options)) {}

  WebAnswer answer(const WebRequest& request);

 private:
  struct Body;
  WebAnswer get(const WebRequest& request);
  WebAnswer stream(const WebRequest& request);
  Result<std::string> post(const std::string& path, const Body& body);
  Result<std::string> play(const std::string& name);
  Result<std::string> use_key(const Body& body) const;

  Options options_;
  std::atomic<std::size_t> streams_ = 0;
};

}  // namespace rift::chaos::lab
