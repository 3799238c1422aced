// The entry point of the lab as WebAssembly. worker.js calls it.
#include <string>

#include "chaos/lab/sim/session.h"

// Takes and returns JSON. The answer stays valid until the next call.
extern "C" const char* lab_call(const char* name, const char* body) {
  static rift::chaos::lab::Session session({});
  static std::string answer;
  answer = session.call(name, body);
  return answer.c_str();
}
