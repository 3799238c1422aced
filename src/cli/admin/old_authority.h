// The warning of the commands that issue certificates while the CA is being rotated.
#pragma once

#include <string>

#include "access/certificates.h"
#include "cli/command/streams.h"

namespace rift::cli {

// A rotation appends the new CA to ca.crt. So one that is not the last there is on its way out.
inline void warn_of_old_authority(const TlsFolder& folder, const access::KeyPair& authority,
                                  const std::string& authority_folder) {
  const std::string trusted = access::read_identity(folder).value_or(access::Identity()).authority;
  const std::size_t at = trusted.rfind(authority.certificate);
  if (at == trusted.npos || trusted.find("BEGIN CERTIFICATE", at + authority.certificate.size()) == trusted.npos)
    return;
  tell(
      "Warning: {} has a later CA than {}. If you are rotating the CA, replace that directory with the new CA, and "
      "repeat this command.\n",
      folder.authority(), authority_folder);
}

}  // namespace rift::cli
