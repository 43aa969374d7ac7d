// Says which tenant a request is for, as far as that may be shown.
#pragma once

#include <string>
#include <string_view>

#include "base/ascii.h"

namespace alloy::cost {

// Other headers may choose a tenant too, but they may as well hold a token.
inline constexpr std::string_view tenant_header = "x-scope-orgid";

// The base class of OTLP senders whose `headers` may contain the tenant header.
struct ConfiguredTenant {
  static ConfiguredTenant in(const auto& headers) {
    for (const auto& [name, value] : headers)
      if (ascii::equals_ignoring_case(name, tenant_header)) return {value};
    return {};
  }

  std::string tenant;
};

}  // namespace alloy::cost
