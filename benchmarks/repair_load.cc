// The loads of scripts/bench_repair, and a look into a store. Each prints one JSON object.
//   repair_load steady ENDPOINTS KEYSPACE RATE
//       Puts and gets at a fixed rate. Each line on stdin begins a phase; its end ends the load.
//   repair_load write ENDPOINTS KEYSPACE KEYS OPERATIONS VALUE_BYTES DELETE_PERCENT
//       Goes round the keys, and puts or deletes each.
//   repair_load tables STORE
//       The size of each table of a node that has stopped.
#include <algorithm>
#include <array>
#include <iostream>
#include <numeric>
#include <sstream>

#include <fmt/core.h>
#include <rocksdb/db.h>
#include <nlohmann/json.hpp>

#include "base/rng.h"
#include "benchmarks/steady_load.h"
#include "engine/open.h"
#include "server/allocator.h"

namespace rift {
namespace {

using bench::SteadyLoad;
using nlohmann::json;
using Words = std::vector<std::string>;

Words endpoints_of(const std::string& text) {
  Words endpoints;
  std::istringstream list(text);
  for (std::string endpoint; std::getline(list, endpoint, ',');) endpoints.push_back(endpoint);
  return endpoints;
}

json phase_of(const std::vector<bench::Sample>& samples, Time from, Time to) {
  std::vector<Duration> latencies;
  std::size_t refused = 0;
  std::size_t unknown = 0;
  for (const bench::Sample& sample : samples) {
    if (sample.due < from || sample.due >= to) continue;
    latencies.push_back(sample.ended - sample.due);
    refused += sample.outcome == Outcome::not_done ? 1U : 0U;
    unknown += sample.outcome == Outcome::unknown ? 1U : 0U;
  }
  std::sort(latencies.begin(), latencies.end());
  const double p99 = latencies.empty() ? 0 : to_milliseconds(latencies[latencies.size() * 99 / 100]);
  return {{"operations", latencies.size()}, {"p99_ms", p99}, {"refused", refused}, {"unknown", unknown}};
}

// The median of the p99s of five equal parts of a time. One stall of the disk or the host would
// raise the p99 of the whole time, and any comparison with it would pass.
double usual_p99_of(const std::vector<bench::Sample>& samples, Time from, Time to) {
  std::array<double, 5> parts{};
  const Duration part = (to - from) / parts.size();
  for (double& p99 : parts) {
    p99 = phase_of(samples, from, from + part)["p99_ms"];
    from += part;
  }
  std::sort(parts.begin(), parts.end());
  return parts[parts.size() / 2];
}

// The first phase is the calm one; "during" covers all others.
Result<json> steady(const Words& words) {
  const auto rate = static_cast<std::uint32_t>(std::stoul(words[3]));
  const auto load = TRY(SteadyLoad::start(endpoints_of(words[1]), words[2], {.rate = rate}));
  std::vector<std::pair<std::string, Time>> phases;
  for (std::string name; std::getline(std::cin, name);) phases.emplace_back(name, steady_now());
  const auto [samples, stale, complaints] = load->stop();
  if (phases.size() < 2) return fail(Code::invalid, "the load needs two phases");
  json result = {{"stale", stale}, {"during", phase_of(samples, phases[1].second, Time::max())}};
  for (std::size_t i = 0; i < phases.size(); ++i) {
    const Time end = i + 1 < phases.size() ? phases[i + 1].second : Time::max();
    result["phases"][phases[i].first] = phase_of(samples, phases[i].second, end);
  }
  result["calm_p99_ms"] = usual_p99_of(samples, phases[0].second, phases[1].second);
  result["lost"] = TRY(load->count_lost());
  result["complaints"] = complaints;
  return result;
}

// Random values, so that the store cannot compress them.
Bytes random_value(Rng& rng, std::size_t size) {
  std::string value(size, '\0');
  for (char& byte : value) byte = static_cast<char>(rng.below(256));
  return Bytes(value);
}

Result<json> write(const Words& words) {
  constexpr std::size_t batch_max = 2000;
  const std::size_t keys = std::stoul(words[3]), operations = std::stoul(words[4]), value_bytes = std::stoul(words[5]);
  const std::uint64_t delete_percent = std::stoul(words[6]);
  const auto client = TRY(Client::connect({.endpoints = endpoints_of(words[1]), .deadline = std::chrono::minutes(1)}));
  Rng rng(1);
  std::vector<std::size_t> living(keys);  // the bytes of each key and its value; 0: deleted
  for (std::size_t next = 0; next < operations;) {
    // No key is twice in a batch, so its last operation is known.
    std::vector<caller::Operation> batch;
    for (; next < operations && batch.size() < std::min(batch_max, keys); ++next) {
      const std::string key = fmt::format("key/{:010}", next % keys);
      const bool deletes = rng.below(100) < delete_percent;
      living[next % keys] = deletes ? 0 : key.size() + value_bytes;
      batch.push_back({.keyspace = words[2],
                       .verb = deletes ? Verb::del : Verb::put,
                       .level = Level::all,
                       .key = Bytes(key),
                       .value = deletes ? Bytes() : random_value(rng, value_bytes)});
    }
    for (const Answer& answer : client->execute_all(std::move(batch))) {
      if (!answer.is_done()) return fail(answer.code, answer.why);
    }
  }
  return json{{"living_keys", std::count_if(living.begin(), living.end(), [](std::size_t bytes) { return bytes > 0; })},
              {"living_bytes", std::accumulate(living.begin(), living.end(), std::size_t{0})}};
}

json size_of(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* table) {
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  const std::unique_ptr<rocksdb::Iterator> it(db.NewIterator({}, table));
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    ++records;
    bytes += it->key().size() + it->value().size();
  }
  rocksdb::ColumnFamilyMetaData files;
  db.GetColumnFamilyMetaData(table, &files);
  return {{"records", records}, {"record_bytes", bytes}, {"file_bytes", files.size}};
}

Result<json> tables(const std::string& store) {
  Words names;
  rocksdb::Status status = rocksdb::DB::ListColumnFamilies({}, store, &names);
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  for (const std::string& name : names) families.emplace_back(name, rocksdb::ColumnFamilyOptions());
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  std::unique_ptr<rocksdb::DB> db;
  if (status.ok())
    status =
        engine::open_rocksdb({.options = {}, .path = store, .families = families, .is_read_only = true}, handles, db);
  if (!status.ok()) return fail(Code::io, status.ToString());
  json result;
  for (rocksdb::ColumnFamilyHandle* table : handles) {
    result[table->GetName()] = size_of(*db, table);
    db->DestroyColumnFamilyHandle(table);
  }
  return result;
}

Result<json> run(const Words& words) {
  if (words.size() == 4 && words[0] == "steady") return steady(words);
  if (words.size() == 7 && words[0] == "write") return write(words);
  if (words.size() == 2 && words[0] == "tables") return tables(words[1]);
  return fail(Code::invalid, "this program is run by scripts/bench_repair");
}

}  // namespace
}  // namespace rift

int main(int argc, char** argv) {
  const auto result = rift::run({argv + 1, argv + argc});
  if (result) {
    fmt::print("{}\n", result->dump());
  } else {
    fmt::print(stderr, "{}\n", result.error().detail);
  }
  return result ? 0 : 1;
}
