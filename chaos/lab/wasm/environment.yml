# What builds the lab for the browser. `scripts/setup --site` installs it into build/emscripten.
# Of the libraries, only the headers are used.
name: riftkv-emscripten
channels:
  - conda-forge
  - nodefaults
dependencies:
  - emscripten 4.0.9
  - esbuild
  - cpp-expected
  - fmt 12.2.*
  - nlohmann_json
  - tomlplusplus
  - xxhash
