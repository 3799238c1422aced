// Writes the text of a configuration file, with every key explained. Pure.
#pragma once

#include <map>
#include <string>

#include "server/config.h"

namespace rift::server {

// `settings` are TOML values by key, such as {"node.id", "2"}. The other keys are commented out.
std::string config_text(const std::map<std::string, std::string>& settings);
// One key as that file has it.
std::string key_text(const ConfigKey& key);
std::string toml_string(const std::string& text);

}  // namespace rift::server
