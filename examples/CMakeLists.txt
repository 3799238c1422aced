# Each example is a program against the public SDK: build/release/examples/NAME.
file(GLOB examples CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
foreach(source IN LISTS examples)
  get_filename_component(name "${source}" NAME_WE)
  add_executable(example_${name} "${source}")
  set_target_properties(example_${name} PROPERTIES OUTPUT_NAME ${name})
  target_compile_options(example_${name} PRIVATE -O0 ${rift_warnings} -Wno-switch-enum)
  target_link_libraries(example_${name} PRIVATE riftkv::client)
endforeach()
