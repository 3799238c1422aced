#include "chaos/live/rift_services.h"

#include "chaos/live/placeholders.h"

namespace rift::chaos::live {

Result<std::unique_ptr<ServiceHost>> host_services(const experiment::Experiment& experiment, LocalCluster& cluster,
                                                   const std::string& folder) {
  struct Addresses {
    std::string grpc;
    std::string redis;
  };
  std::map<NodeId, Addresses> of_instance;
  const cluster::Plan plan = cluster.plan();
  for (const ServiceHost::Instance& one : experiment.instances()) {
    for (const cluster::NodePlan& node : plan.nodes) {
      // Faults also name the links to the other nodes.
      const std::string grpc = TRY(add_way(cluster.network(), {one.id, node.node}, node.listen));
      if (node.node != one.home) continue;
      of_instance[one.id] = {.grpc = grpc, .redis = TRY(add_way(cluster.network(), {one.id, node.node}, node.redis))};
    }
  }
  const auto launch = [&cluster, of_instance](const ServiceHost::Instance& one, cluster::ProcessOptions process) {
    const Addresses& to = of_instance.at(one.id);
    std::string& script = process.command.back();
    for (const char* placeholder : {"{endpoint}", "{grpc}"}) replace_all(script, placeholder, to.grpc);
    replace_all(script, "{redis}", "redis://" + to.redis + "/0");
    replace_all(script, "{redis_port}", to.redis.substr(to.redis.rfind(':') + 1));
    process.command.insert(process.command.begin(), {"/usr/bin/env", "RIFT_ENDPOINTS=" + to.grpc});
    process.network = cluster.namespace_of(one.id);
    return cluster::ProcessTree::start(std::move(process));
  };
  return ServiceHost::create({.services = experiment.services,
                              .network = cluster.network(),
                              .folder = folder,
                              .shared_dir = cluster.dir() + "/shared",
                              .launch = launch});
}

}  // namespace rift::chaos::live
