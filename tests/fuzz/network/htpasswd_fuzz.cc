// The users of otelcol.auth.basic.
#include <cstddef>
#include <cstdint>

#include "base/error.h"
#include "components/otelcol/auth/basic/password_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::otelcol::auth_basic;
  for (const auto& [user, hash] : parse_htpasswd({reinterpret_cast<const char*>(data), size})) {
    ASSERT(!user.empty());
    const HashForm form = form_of(hash);
    // The file chooses how long these take, which may be days.
    if (form == HashForm::slow && !hash.starts_with("$apr1$")) continue;
    ASSERT(!fits_hash("", hash) || form != HashForm::plain);
    // Knowing an entry must not be enough, unless it is the password itself.
    ASSERT(fits_hash(hash, hash) == (form == HashForm::plain || form == HashForm::des));
  }
  return 0;
}
