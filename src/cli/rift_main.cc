#include "cli/verbs.h"
#include "server/allocator.h"

int main(int argc, char** argv) { return rift::cli::run(argc, argv); }
