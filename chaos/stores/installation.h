// Where the other stores are installed, how they get there, and whether a recipe finds its store.
// For the thread that owns the shell.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "chaos/stores/shell.h"

namespace rift::chaos::stores {

// Absolute; it need not exist. docs/guides/other-stores.md lists the places.
std::filesystem::path stores_dir();

// Writes the built-in recipes, their scripts and the installer into `dir`.
Result<void> unpack_recipes(const std::filesystem::path& dir);

// The error says why the store cannot run here, and how to install it.
Result<std::string> installed_version(const Recipe& recipe, Shell& shell);

// Runs recipes/install.sh for a built-in recipe, and returns the store's version. `tell` gets each
// line that the installer prints.
Result<std::string> install_store(const Recipe& recipe, Shell& shell,
                                  const std::function<void(const std::string&)>& tell);

}  // namespace rift::chaos::stores
