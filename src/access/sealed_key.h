// Encrypts a private key with a random secret, as PKCS #8 in PEM text. Any thread.
#pragma once

#include <string>

#include "base/result.h"

namespace rift::access {

// Errors of both: invalid.
Result<std::string> seal_key(const std::string& key, const std::string& secret);
Result<std::string> unseal_key(const std::string& sealed, const std::string& secret);

}  // namespace rift::access
