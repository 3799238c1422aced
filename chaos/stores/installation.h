// Where the other stores are installed, and whether a recipe finds its store there.
#pragma once

#include <filesystem>
#include <string>

#include "chaos/stores/shell.h"

namespace rift::chaos::stores {

std::filesystem::path stores_dir();

// Writes the built-in recipes and their scripts into `dir`.
Result<void> unpack_recipes(const std::filesystem::path& dir);

// The error says why the store cannot run here, and how to install it.
Result<std::string> installed_version(const Recipe& recipe, Shell& shell);

}  // namespace rift::chaos::stores
