// A recipe describes another store: how its nodes and clients start, and what each of its levels
// promises. docs/reference/recipes.md has the format.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace rift::chaos::stores {

struct StoreLevel {
  std::string name;
  std::string description;
  std::vector<std::string> promises;
};

struct Recipe {
  std::string name;
  std::string dir;  // absolute; empty for a built-in recipe
  std::string title;
  std::string install;  // advice, if `version` fails
  std::string settings;
  std::vector<std::string> ports;
  std::vector<StoreLevel> levels;
  // Shell commands.
  std::string version;
  std::vector<std::string> start;
  std::string client;
};

// Errors name `file`, the line and the column. Leaves `name` and `dir` empty.
Result<Recipe> parse_recipe(const std::string& text, const std::string& file);
// Accepts the name of a built-in recipe, or the path of a recipe or of its directory.
Result<Recipe> find_recipe(const std::string& name);
std::vector<Recipe> built_in_recipes();

// The directory `recipes`, by relative path. cmake/recipes.cmake defines it.
std::map<std::string, std::string_view> recipe_files();

}  // namespace rift::chaos::stores
