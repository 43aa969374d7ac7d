#include "components/shared/target_addresses.h"

#include <fmt/format.h>

#include "base/text.h"

namespace alloy {

std::vector<FieldMistake> check_addresses(const TargetList& targets) {
  std::vector<FieldMistake> mistakes;
  for (const Target& target : targets) {
    const std::string_view address = target.get("__address__");
    if (address.empty()) {
      mistakes.push_back({"targets", "a target has no \"__address__\""});
    } else if (address.contains('/')) {
      mistakes.push_back(
          {"targets", fmt::format("{} is not a valid hostname: \"__address__\" is only host:port; "
                                  "the scheme and the path are arguments of their own",
                                  quote(address))});
    }
  }
  return mistakes;
}

}  // namespace alloy
