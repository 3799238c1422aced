// What the examples share: they run against a local cluster of five nodes (`rift cluster up`), and
// split it into a minority side, n1 and n2, and a majority side. They call the program `rift` for
// that. A program of your own needs none of this, only riftkv::Client::connect().
#pragma once

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>

#include <riftkv/client.h>

namespace lab {

// Runs a `rift` command and returns its output. Ends the example if it fails.
inline std::string rift(const std::string& words) {
  std::FILE* pipe = ::popen(("rift " + words).c_str(), "r");
  std::string output;
  for (int c = 0; pipe != nullptr && (c = std::fgetc(pipe)) != EOF;) output += static_cast<char>(c);
  if (pipe != nullptr && ::pclose(pipe) == 0) return output;
  std::cerr << "`rift " << words << "` failed. Is rift in PATH, and has `rift cluster up` been run?\n";
  std::exit(1);
}

// A fresh keyspace with a replica on every node. It is dropped when the example ends.
class Keyspace {
 public:
  Keyspace(const std::string& name, const std::string& mode, int partitions = 1) : name_("example_" + name) {
    rift("keyspace create " + name_ + " --copies 5 --partitions " + std::to_string(partitions) + " --mode " + mode);
    if (mode == "ap") return;
    large_side().scan("").next_page().or_throw();  // waits for the first leaders
    rift("members transfer " + name_ + " n5");     // puts them on the majority side
  }
  ~Keyspace() { (void)!std::system(("{ rift net heal && rift keyspace drop " + name_ + "; } >/dev/null").c_str()); }
  Keyspace(const Keyspace&) = delete;
  Keyspace& operator=(const Keyspace&) = delete;

  // Clients that reach only n1, and only n5. The first has a short deadline, because n1 will lose
  // its quorum.
  riftkv::Keyspace small_side() const { return at(0, std::chrono::seconds(3)); }
  riftkv::Keyspace large_side() const { return at(4, std::chrono::seconds(20)); }
  // Asks n1 once, and waits for its refusal. A short deadline could leave the outcome unknown.
  riftkv::Keyspace small_side_once() const { return at(0, std::chrono::seconds(20), 1); }
  // Waits until all replicas agree.
  void converge() const { rift("converge " + name_); }

 private:
  riftkv::Keyspace at(int index, riftkv::Duration deadline, std::uint32_t attempts = 0) const {
    const std::string status = rift("cluster status -o json");
    const std::string field = "\"listen\":\"";
    std::size_t begin = 0;
    for (int i = 0; i <= index; ++i) begin = status.find(field, begin) + field.size();
    const std::string address = status.substr(begin, status.find('"', begin) - begin);
    const riftkv::ClientOptions options{
        .endpoints = {address}, .pinned = true, .deadline = deadline, .retry = {.attempts_max = attempts}};
    return riftkv::Client::connect(options)->keyspace(name_);
  }

  std::string name_;
};

inline void split() {
  rift("net cut n1,n2 / n3,n4,n5");
  std::cout << "-- the network is partitioned: n1, n2 | n3, n4, n5\n";
}

inline void heal() {
  rift("net heal");
  std::cout << "-- the network is healed\n";
}

}  // namespace lab
