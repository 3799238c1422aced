# find_package(riftkv) defines the target riftkv::client.
include("${CMAKE_CURRENT_LIST_DIR}/sdk_packages.cmake")
include("${CMAKE_CURRENT_LIST_DIR}/riftkv-targets.cmake")
