// The blocks of otelcol.connector.signaltometrics that make a gauge or a sum.
#pragma once

#include <string>

#include "schema/fields.h"

namespace alloy::otelcol::signaltometrics {

struct NumberArguments {
  std::string value;

  static constexpr auto schema() {
    return fields(required<&NumberArguments::value>("value", "OTTL expression for the value."));
  }
};

struct SumArguments {
  std::string value;
  bool monotonic = false;

  static constexpr auto schema() {
    using T = SumArguments;
    return fields(required<&T::value>("value", "OTTL expression for the value."),
                  optional<&T::monotonic>("monotonic", "Whether the sum is a counter.").ours());
  }
};

}  // namespace alloy::otelcol::signaltometrics
