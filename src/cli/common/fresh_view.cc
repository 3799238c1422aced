#include "cli/common/fresh_view.h"

#include <chrono>
#include <functional>
#include <map>
#include <thread>

#include "admin/members.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

using std::chrono::steady_clock;

// Must be longer than nodes need to declare another one gone: FailureDetector::Options::down_after,
// 1.5 s, and the time until the next ping.
constexpr auto view_limit = std::chrono::seconds(3);
constexpr auto view_answer_limit = std::chrono::seconds(1);
constexpr auto view_poll_period = std::chrono::milliseconds(30);

}  // namespace

std::vector<std::string> await_fresh_view(const std::vector<std::string>& endpoints) {
  const auto begun = steady_clock::now();
  std::multimap<MapEpoch, std::string, std::greater<>> by_epoch;  // keeps the order of equal epochs
  for (const std::string& endpoint : endpoints) {
    AdminClient admin(endpoint, view_answer_limit);
    MapEpoch epoch;  // 0, and so sorted last, if the node is silent
    while (true) {
      const Duration since = steady_clock::now() - begun;
      const auto reply = admin.status();
      if (!reply) break;
      epoch = reply->status.epoch;
      // An older release does not report the age, so waiting for it is useless.
      if (since >= view_limit || reply->status.reachable_age.value_or(Duration::zero()) < since) break;
      std::this_thread::sleep_for(view_poll_period);
    }
    by_epoch.emplace(epoch, endpoint);
  }
  std::vector<std::string> sorted;
  for (const auto& [epoch, endpoint] : by_epoch) sorted.push_back(endpoint);
  return sorted;
}

Result<health::Survey> fresh_survey(const std::vector<std::string>& endpoints) {
  const Time question(steady_clock::now().time_since_epoch());
  return admin::Members(await_fresh_view(endpoints)).fresh_survey(question);
}

}  // namespace rift::cli
