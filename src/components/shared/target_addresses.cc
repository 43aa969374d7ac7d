#include "components/shared/target_addresses.h"

#include <fmt/format.h>

#include "base/text.h"

namespace alloy {

std::vector<FieldError> check_addresses(const TargetList& targets) {
  std::vector<FieldError> errors;
  for (const Target& target : targets) {
    const std::string_view address = target.get("__address__");
    if (address.empty()) {
      errors.push_back({"targets", "a target has no \"__address__\""});
    } else if (address.contains('/')) {
      errors.push_back(
          {"targets", fmt::format("{} is not a valid hostname: \"__address__\" is only host:port; "
                                  "the scheme and the path are arguments of their own",
                                  quote(address))});
    }
  }
  return errors;
}

}  // namespace alloy
