#include "chaos/lab_host/sim_site.h"

#include <list>

#include "base/mutex.h"

namespace rift::chaos::lab {
namespace {

constexpr std::size_t tabs_max = 8;
constexpr std::size_t ended_tabs_max = 256;

class Tabs {
 public:
  explicit Tabs(Session::Options options) : options_(std::move(options)) {}

  void set_url(std::string url) {
    const Lock lock(mutex_);
    url_ = std::move(url);
  }

  // A new tab replaces the one that has been idle for longest.
  Result<std::string> call(const std::string& tab, const std::string& name, const Body& body) {
    const Lock lock(mutex_);
    // A copied link needs the token. The gate admits only a page that came with it.
    if (name == "address") return "{\"url\":" + json_string(url_) + "}";
    if (std::ranges::count(ended_, tab) > 0)
      return fail(Code::overloaded, "the lab runs at most 8 tabs, and has ended this one; reload the page");
    auto found = std::ranges::find_if(sessions_, [&](const auto& entry) { return entry.first == tab; });
    if (found == sessions_.end()) found = sessions_.emplace(found, tab, options_);
    sessions_.splice(sessions_.begin(), sessions_, found);
    if (sessions_.size() > tabs_max) {
      ended_.push_front(sessions_.back().first);
      sessions_.pop_back();
    }
    if (ended_.size() > ended_tabs_max) ended_.pop_back();
    return found->second.call(name, body.dump());
  }

 private:
  const Session::Options options_;
  Mutex mutex_;  // the web server has many threads, and the simulator needs one at a time
  std::list<std::pair<std::string, Session>> sessions_ GUARDED_BY(mutex_);  // last used first
  std::list<std::string> ended_ GUARDED_BY(mutex_);
  std::string url_ GUARDED_BY(mutex_);
};

}  // namespace

Result<Site> open_sim_site(const Session::Options& options, std::uint16_t port) {
  TRY(options.validate());
  const auto tabs = std::make_shared<Tabs>(options);
  const auto call = [tabs](const std::string& name, const Body& body, const server::HttpRequest& request) {
    return tabs->call(request.header("x-lab-tab"), name, body);
  };
  Site site = TRY(Site::open({.port = port, .engine = "sim", .call = call}));
  tabs->set_url(site.url());
  return site;
}

}  // namespace rift::chaos::lab
