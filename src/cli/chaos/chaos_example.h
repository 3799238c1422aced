// `rift chaos example`: writes the files of a guide's application, for users without a clone. Main
// thread only.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace rift::cli {

// The examples' files by relative path, such as shop/NAME. cmake/recipes.cmake defines it.
std::map<std::string, std::string_view> example_files();

}  // namespace rift::cli
