// Turns the summary of a kubelet into metrics with the names of the Collector's receiver.
#pragma once

#include <array>
#include <span>
#include <string_view>

#include "base/clock.h"
#include "schema/describe.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::receiver_kubeletstats {

enum class Group : unsigned char { container, pod, node, volume };
constexpr auto enum_names(Group) {
  return std::array{EnumName{Group::container, "container"}, EnumName{Group::pod, "pod"},
                    EnumName{Group::node, "node"}, EnumName{Group::volume, "volume"}};
}

Result<otlp::Part> read_summary(std::string_view json, std::span<const Group> groups,
                                std::string_view version, WallTime now);

}  // namespace alloy::otelcol::receiver_kubeletstats
