// The entry points of the lab as WebAssembly, for worker.js. They are those of Session. A returned
// text stays valid until the next call.
#include <string>
#include <utility>

#include "chaos/lab/sim/session.h"

namespace {

rift::chaos::lab::Session& session() {
  static rift::chaos::lab::Session only({});
  return only;
}

const char* keep(std::string text) {
  static std::string kept;
  kept = std::move(text);
  return kept.c_str();
}

}  // namespace

extern "C" {
const char* lab_call(const char* name, const char* body) { return keep(session().call(name, body)); }
const char* lab_save_scenarios() { return keep(session().save_scenarios()); }
void lab_load_scenarios(const char* saved) { session().load_scenarios(saved); }
}
