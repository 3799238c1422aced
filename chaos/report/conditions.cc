#include "chaos/report/conditions.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

std::string labelled_sentence(std::string_view label, const std::string& text) {
  const std::string line = printable(on_one_line(text), settings_bytes_max);
  return line.empty() ? "" : fmt::format("{}: {}{}", label, line, line.ends_with('.') ? "" : ".");
}

std::string both_sentences(const std::string& first, const std::string& second) {
  return first + (first.empty() || second.empty() ? "" : " ") + second;
}

std::string network_sentences(const check::Subject& subject, std::string_view meaning) {
  // Another store is never simulated: its run has ended before it had a network.
  if (subject.network == check::NetworkKind::simulated && !subject.store.empty()) return {};
  return both_sentences(fmt::format("Network: {}. {}", to_string(subject.network), meaning),
                        labelled_sentence("Packets were not available", subject.why_not_packets));
}

}  // namespace

std::string_view meaning_of(check::NetworkKind network) {
  switch (network) {
    case check::NetworkKind::packets:
      return "A cut drops packets, UDP too, so connects time out and keepalives fire.";
    case check::NetworkKind::proxies:
      return "A cut holds TCP bytes, but the kernel acknowledges them: keepalives and TCP_USER_TIMEOUT do not fire, "
             "and UDP is not cut.";
    case check::NetworkKind::simulated:
      break;
  }
  return "The nodes exchange messages within one process, in virtual time.";
}

std::string tell_network(const check::Subject& subject) {
  return network_sentences(subject, meaning_of(subject.network));
}

std::string tell_network_briefly(const check::Subject& subject) {
  switch (subject.network) {
    case check::NetworkKind::packets:
      return network_sentences(subject, "A cut drops all packets.");
    case check::NetworkKind::proxies:
      return network_sentences(subject, "A cut holds back TCP traffic, but not UDP.");
    case check::NetworkKind::simulated:
      break;
  }
  return tell_network(subject);
}

std::string tell_version(const Story& story) {
  const check::Subject& subject = story.results.subject;
  return both_sentences(labelled_sentence("Version", subject.version),
                        labelled_sentence("Failure timeout", subject.failure_timeout));
}

std::string tell_doubt(const Story& story) { return labelled_sentence("Warning", story.why_inconclusive); }

std::vector<std::string> tell_conditions(const Story& story) {
  const check::Subject& subject = story.results.subject;
  std::vector<std::string> told{tell_doubt(story), tell_version(story), labelled_sentence("Settings", subject.settings),
                                tell_network(subject)};
  std::erase(told, "");
  return told;
}

Duration fault_time(const Story& story) {
  Duration sum{};
  Time counted_to{};
  for (const experiment::InjectedFault& one : story.injected) {
    const Time end = one.end == Time() ? story.timeline.end : one.end;
    if (!was_injected(one) || end <= std::max(one.begin, counted_to)) continue;
    sum += end - std::max(one.begin, counted_to);
    counted_to = end;
  }
  return sum;
}

std::string tell_fault_time(const Story& story) {
  const auto faults = std::ranges::count_if(story.injected, was_injected);
  if (faults == 0) return "no fault";
  return (std::ranges::count_if(story.injected, is_cut) == faults ? "cut for " : "faults for ") +
         in_seconds(fault_time(story));
}

}  // namespace rift::chaos::report
