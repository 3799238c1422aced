// The variants of a recipe: one for each combination of the values that the user gives its
// parameters. Pure.
#pragma once

#include "chaos/experiment/experiment.h"
#include "chaos/stores/recipe.h"

namespace rift::chaos::stores {

constexpr std::size_t variants_max = 16;  // of one recipe

// Ignores the settings that are no parameters of this recipe. Fills the values into its texts.
Result<std::vector<Recipe>> variants_of(const Recipe& recipe, const experiment::Settings& settings);
// NAME=value, for the recipe's commands.
std::vector<std::string> parameter_variables(const Recipe& recipe);

}  // namespace rift::chaos::stores
