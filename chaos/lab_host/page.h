// The files of the folder `page`, which cmake/lab.cmake puts into the program.
#pragma once

#include <map>
#include <string_view>

namespace rift::chaos::lab {

const std::map<std::string_view, std::string_view>& page_files();  // by name, such as "lab.css"

}  // namespace rift::chaos::lab
