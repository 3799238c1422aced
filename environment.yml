# The compiler and the libraries from conda-forge, for any Linux and without root. scripts/setup
# installs them into build/env. The lower bounds keep the solver from choosing old packages.
name: riftkv
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gxx >=16
  - binutils
  - cmake >=3.25
  - ninja
  - ccache
  - mold
  - pkg-config
  - asio >=1.36
  - cli11
  - cpp-expected
  - fmt
  - jemalloc
  - libedit
  - libgrpc >=1.83
  - libhiredis
  - libprotobuf
  - lua 5.1.*
  - nlohmann_json
  - openssl
  - prometheus-cpp
  - rocksdb >=11
  - spdlog >=1.17
  - tomlplusplus
  - xxhash
  - zlib
  # For scripts/test.
  - benchmark
  - curl
  - fish
  - flake8
  - git
  - gmock
  - grpcio
  - gtest
  - jsonschema
  - mypy
  - nodejs
  - prometheus
  - protobuf
  - pytest
  - python
  - rapidcheck
  - redis-py
  - redis-server
  - zsh
  # scripts/setup adds MkDocs when it is needed. Its small compiled dependencies are listed here, so
  # that the solver chooses a Python for which they exist.
  - markupsafe
  - pyyaml
  - watchdog
