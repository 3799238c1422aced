#include "cli/app.h"
#include "server/allocator.h"
#include "transport/channel.h"

int main(int argc, char** argv) {
  rift::transport::quiet_grpc_log();
  return rift::cli::run(argc, argv);
}
