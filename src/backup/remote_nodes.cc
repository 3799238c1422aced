#include "backup/remote_nodes.h"

#include <algorithm>
#include <future>
#include <thread>

#include "base/steady.h"
#include "client/runner.h"

namespace rift::backup {
namespace {

constexpr Duration page_deadline_min = std::chrono::seconds(20);  // a page has about a megabyte
constexpr Duration connect_limit = std::chrono::seconds(2);
constexpr Duration silent_connect_limit = std::chrono::milliseconds(100);

}  // namespace

Time RemoteNodes::now() { return steady_now(); }

void RemoteNodes::wait(Duration time) { std::this_thread::sleep_for(time); }

AdminClient& RemoteNodes::admin_of(const topology::Member& member) {
  const Duration page_deadline = std::max(page_deadline_min, client_.runner().deadline());
  return admins_.try_emplace(member.client_address, member.client_address, page_deadline).first->second;
}

Result<DumpPage> RemoteNodes::dump(const topology::Member& member, const DumpRequest& request) {
  AdminClient& admin = admin_of(member);
  if (!admin.wait_until_reachable(silent_.contains(member.node) ? silent_connect_limit : connect_limit)) {
    silent_.insert(member.node);
    return fail(Code::unreachable, "the node is unreachable");
  }
  auto page = admin.dump(request);
  // A paused node keeps its connection, so only a new one shows quickly that it is silent.
  if (!page) admins_.erase(member.client_address);
  if (page && on_page_) on_page_();
  return page;
}

std::vector<Result<DumpPage>> RemoteNodes::dump_all(const std::vector<DumpCall>& calls) {
  const Duration deadline = std::max(connect_limit, client_.runner().deadline());
  std::vector<std::future<Result<DumpPage>>> running;
  running.reserve(calls.size());
  for (const DumpCall& call : calls) {
    const std::string& address = call.member.client_address;
    AdminClient& admin = brief_admins_.try_emplace(address, address, deadline).first->second;
    const Duration limit = silent_.contains(call.member.node) ? silent_connect_limit : connect_limit;
    // Without a free thread, the call runs in get().
    running.push_back(
        std::async(std::launch::async | std::launch::deferred, [&admin, &call, limit]() -> Result<DumpPage> {
          TRY(admin.wait_until_reachable(limit));
          return admin.dump(call.request);
        }));
  }
  std::vector<Result<DumpPage>> pages;
  pages.reserve(calls.size());
  for (auto& one : running) pages.push_back(one.get());
  // A rate limit may have been too low for all at once.
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (pages[i] || pages[i].error().code != Code::overloaded) continue;
    pages[i] = brief_admins_.at(calls[i].member.client_address).dump(calls[i].request);
    if (!pages[i]) break;
  }
  for (std::size_t i = 0; i < calls.size(); ++i) {
    const Code code = pages[i] ? Code::ok : pages[i].error().code;
    if (code == Code::unreachable) silent_.insert(calls[i].member.node);
    if (code == Code::timeout) brief_admins_.erase(calls[i].member.client_address);
  }
  return pages;
}

Result<std::vector<Response>> RemoteNodes::execute(std::vector<caller::Operation> operations) {
  std::vector<Response> responses;
  for (Answer& answer : client_.execute_all(std::move(operations))) {
    if (!answer.is_done()) return fail(answer.code, answer.why);
    responses.push_back(std::move(answer));
  }
  return responses;
}

}  // namespace rift::backup
