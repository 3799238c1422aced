#include "api/backlog.h"

#include <fmt/format.h>

#include "kv/reply_budget.h"
#include "kv/weight.h"

namespace rift::api {
std::size_t footprint(const Response& response) { return weight(response); }

void bound_answer(AdmittedAnswer& answer, std::size_t unsent_bytes) {
  if (unsent_bytes <= connection_answer_bytes_max || !may_be_refused(answer.response)) return;
  answer = {.response = refuse_for_room(
                answer.response,
                fmt::format("more than {} bytes of responses are queued on this stream", connection_answer_bytes_max))};
}

bool WatchBacklog::admit(const AdmittedAnswer& answer, std::size_t unsent_bytes) {
  was_denied_ = answer.is_denied;
  if (was_denied_ || unsent_bytes > watch_backlog_bytes_max) return false;
  if (answer.response.results) last_admitted_ = answer.response.results->revision;
  return true;
}

Response WatchBacklog::refusal(RequestId id) const {
  Response response =
      refuse(id, Code::overloaded,
             was_denied_ ? why_no_reply_room
                         : fmt::format("the client is reading this watch too slowly: more than {} bytes are queued",
                                       watch_backlog_bytes_max),
             last_admitted_ ? fmt::format("watch again from revision {}", last_admitted_->value() + 1) : "watch again");
  if (last_admitted_) response.results.emplace().revision = *last_admitted_;
  return response;
}

}  // namespace rift::api
