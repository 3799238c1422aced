#include "cli/data/paged_calls.h"

#include <fmt/core.h>

#include "base/text.h"
#include "cli/common/progress.h"
#include "client/batch.h"

namespace rift::cli {

Answer delete_in_steps(Client& client, const caller::Operation& start, ByteView end, Console console) {
  std::atomic<std::uint64_t> steps = 0;
  std::atomic<std::uint64_t> deleted = 0;
  client::Batch batch(client.runner(), {.keyspace = start.keyspace, .level = start.level});
  batch.on_step = [&](std::uint64_t keys) {
    deleted = keys;
    ++steps;
  };
  const Progress line(console, [&] {
    return fmt::format("{} deleted in {}", counted(deleted.load(), "key"), counted(steps.load(), "step"));
  });
  Answer answer = batch.runner.wait(
      [&](Client::Callback done) { client::del_range(batch, start.key, Bytes(end), std::move(done)); });
  answer.results.ensure();
  return answer;
}

std::string PageReader::progress() const {
  return fmt::format("{} found in {}", counted(keys_.load(), "key"), counted(steps_.load(), "step"));
}

Answer PageReader::next_page(caller::Scan& scan) {
  client::Batch batch(client_.runner(), {});
  batch.on_step = [this](std::uint64_t) { ++steps_; };
  const Progress line(console_, [this] { return progress(); });
  Answer page = batch.runner.wait([&](Client::Callback done) { client::next_page(batch, scan, std::move(done)); });
  keys_ += page.results.ensure().items.size();
  if (page.code != Code::timeout) return page;
  if (steps_ > 0) page.why += "; so far, " + progress();
  page.hint += (page.hint.empty() ? "" : "   |   ") + std::string(step_deadline_hint);
  return page;
}

}  // namespace rift::cli
