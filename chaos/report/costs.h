// What a run has cost in one keyspace, by name: what clients had been told is stored, and is gone;
// and which old values they read. Joins the findings of chaos/check with the operations behind
// them. Internal to chaos/report.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/run.h"

namespace rift::chaos::report {

constexpr std::size_t kept_bytes_max = 200;  // of each value

// An operation of a client, as far as the report names it.
struct Deed {
  std::uint64_t index = 0;  // in history.jsonl
  std::uint64_t client = 0;
  NodeId node{};  // the client's
  check::Kind kind = check::Kind::read;
  Time began{};
  Time ended{};
  std::string value{};     // what it wrote or read
  bool is_absent = false;  // it deleted the key, or found nothing
};

enum class Cause : std::uint8_t {
  partition,    // a cut separated the two writers, or the only known writer from the majority
  race,         // no fault came between the two writers
  two_leaders,  // no cut explains it, but two nodes were leading when it was acknowledged
  unknown,
};

// A write, or an element of a set or list.
struct Loss {
  std::string key;
  std::string value;
  std::uint64_t value_bytes = 0;  // `value` may be shortened
  bool is_delete = false;
  bool is_acknowledged = true;  // false: its client knows that the outcome is unknown
  std::string version{};        // as in a history
  std::optional<Deed> by{};     // nothing: no client of this run
  // What took its place: the write of a client that had not seen it. Nothing if that is not known.
  std::optional<Deed> over{};
  std::string winner_version{};
  std::string winner_value{};
  bool is_winner_delete = false;
  // Both values from shortly before their first difference on.
  std::string excerpt{};
  std::string winner_excerpt{};
  Cause cause = Cause::unknown;
  bool is_overwritten = false;  // as in check::LostElement
};

struct OldRead {
  std::string key;
  Deed read;
  Deed newer;  // had been confirmed before the read began
  Duration age{};
};

// A write that a node refused while it was cut off.
struct Refusal {
  Deed write;
  std::string error;
};

// The acknowledged writes that were lost, counted once by kind and once by cause. Each missing item
// is one write, although a ledger has a single row for a cart that lost several.
struct Toll {
  std::uint64_t items = 0;
  std::uint64_t values = 0;
  std::uint64_t to_partition = 0;
  std::uint64_t to_races = 0;
  std::uint64_t to_two_leaders = 0;
  std::uint64_t overwritten = 0;  // among the items, whatever the cause
  std::uint64_t total() const { return items + values; }
  std::uint64_t unexplained() const { return total() - to_partition - to_races - to_two_leaders; }
};

struct Costs {
  std::vector<Loss> elements;
  std::vector<Loss> writes;        // as `rift conflicts` names them, and what else is gone
  std::vector<OldRead> old_reads;  // the worst ones
  std::optional<Refusal> refusal;
  std::optional<Toll> toll;  // nothing: losses could not be counted

  // The acknowledged writes that Toll::values counts.
  std::vector<const Loss*> values() const;
  // The loss that shows the effect of the faults best, or null.
  const Loss* example() const;
};

Costs find_costs(const check::Row& row, const experiment::Outcome& outcome);

// What people call the thing that was lost: "milk" of the element milk.7.31. Fit for a terminal.
std::string name_of(const Loss& loss);
// "n1's client", "a roaming client"
std::string client_of(const Deed& deed);
// "cart 7: milk, confirmed to n1's client at 8.2 s, is missing: n4's client had not seen it", in
// three parts, so that the page can stress the thing. Fit for a terminal.
struct Headline {
  std::string place;  // "cart 7"
  std::string thing;  // "milk"
  std::string rest;   // ", confirmed to ..."
  std::string text() const { return place + ": " + thing + rest; }
};
Headline headline(const Loss& loss);

}  // namespace rift::chaos::report
