// The verbs of `rift`. Each add_ function adds subcommands to the parser. The parser calls back the
// verb that the user chose, which leaves its exit code in the context. Main thread only.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/outcome.h"
#include "base/units.h"
#include "cli/common/output.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace rift::cli {

struct Context {
  Format format = Format::text;  // from the flag -o
  Exit exit = Exit::done;        // set by the verb
};

void add_serve(CLI::App& app, Context& context);
void add_cluster(CLI::App& app, Context& context);
void add_net(CLI::App& app, Context& context);
void add_keyspace(CLI::App& app, Context& context);
void add_get(CLI::App& app, Context& context);
void add_put(CLI::App& app, Context& context);
void add_del(CLI::App& app, Context& context);
void add_cas(CLI::App& app, Context& context);
void add_set_commands(CLI::App& app, Context& context);  // add, remove
void add_members(CLI::App& app, Context& context);
void add_status(CLI::App& app, Context& context);     // status, why-leader
void add_hints(CLI::App& app, Context& context);      // hints, converge
void add_upkeep(CLI::App& app, Context& context);     // tombstones, advise
void add_conflicts(CLI::App& app, Context& context);  // conflicts, inspect
void add_scan(CLI::App& app, Context& context);
void add_mget(CLI::App& app, Context& context);
void add_incr(CLI::App& app, Context& context);
void add_compact(CLI::App& app, Context& context);
void add_mput(CLI::App& app, Context& context);  // mput, import
void add_txn(CLI::App& app, Context& context);
void add_watch(CLI::App& app, Context& context);
void add_lock(CLI::App& app, Context& context);  // lock, unlock
void add_demo(CLI::App& app, Context& context);
void add_lab(CLI::App& app, Context& context);
void add_chaos(CLI::App& app, Context& context);
void add_check(CLI::App& app, Context& context);
void add_sim(CLI::App& app, Context& context);
void add_bench(CLI::App& app, Context& context);
void add_certs(CLI::App& app, Context& context);
void add_auth(CLI::App& app, Context& context);
void add_machine_setup(CLI::App& app, Context& context);  // init, invite, join
void add_config(CLI::App& app, Context& context);
void add_backup(CLI::App& app, Context& context);
void add_reclaim(CLI::App& app, Context& context);
void add_export(CLI::App& app, Context& context);
void add_top(CLI::App& app, Context& context);
void add_doctor(CLI::App& app, Context& context);
void add_shell(CLI::App& app, Context& context);
void add_version(CLI::App& app, Context& context);
void add_manual(CLI::App& app);  // manual, completion

// Adds `-o text|json`, and `raw` for verbs that have it.
void add_format(CLI::App& app, Context& context, bool has_raw = false);

// Makes the verbs added so far refuse invalid values of --level, --ttl, --lease and --await, and
// take a missing --ks from RIFT_KEYSPACE. Every flag for a level then accepts "quorum" and any
// letter case.
void check_shared_options(CLI::App& app);

// Adds an option that accepts only a complete number within the range of the type. CLI11 alone
// would clamp a larger number.
CLI::Option* add_number(CLI::App& app, const std::string& name, std::int64_t& value, const std::string& help);
CLI::Option* add_number(CLI::App& app, const std::string& name, std::uint64_t& value, const std::string& help);
CLI::Option* add_number(CLI::App& app, const std::string& name, std::uint32_t& value, const std::string& help);

// A local cluster: the one in the folder `dir` (--dir), or, if that is empty, the one called `name`
// (--name).
struct ClusterChoice {
  std::string name = "default";
  std::string dir;
  std::string folder() const;
  // " --name two" or " --dir X", for the commands that we print. Empty if they mean this cluster
  // without a flag.
  std::string flag() const;
};
void add_cluster_choice(CLI::App& app, ClusterChoice& choice);

// Quotes `text` if a shell needs that to read it as one word.
std::string shell_word(const std::string& text);

// The level for a value of --level; empty means the keyspace's default.
Result<Level> level_of(const std::string& text);

// Runs the whole program. Returns its exit code.
int run(int argc, char** argv);

}  // namespace rift::cli
