// Whatever stands in ~/.aws, reading it ends, and no profile has half a pair of keys.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "components/shared/aws/profiles.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::aws;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const size_t half = text.size() / 2;
  Profiles profiles;
  profiles.add(text.substr(0, half), Profiles::File::config);
  profiles.add(text.substr(half), Profiles::File::credentials);
  for (const auto& [name, section] : parse_profiles(text.substr(half))) {
    const Profile* profile = profiles.find(name);
    if (profile == nullptr) continue;
    if (profile->contains("aws_access_key_id") != profile->contains("aws_secret_access_key")) {
      std::abort();
    }
  }
  return 0;
}
