// The labels by which the page "Cost" describes what is sent, besides those of the data itself.
#pragma once

#include <array>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "signals/labels.h"

namespace alloy::cost {

enum class Signal : uint8_t { metrics, logs, traces, profiles };
inline constexpr std::array<std::string_view, 4> signal_names = {"metrics", "logs", "traces",
                                                                 "profiles"};

inline constexpr std::string_view destination_label = "__destination__";
inline constexpr std::string_view tenant_label = "__tenant_id__";
// The value is the family of components that can change the data, such as `loki`.
inline constexpr std::string_view family_label = "__family__";
inline constexpr std::string_view otlp_family = "otelcol";
// The index is the signal.
inline constexpr std::array<std::string_view, 4> usual_families = {"prometheus", "loki",
                                                                   otlp_family, "pyroscope"};
// Marks the sums of what had no room to be counted with all its labels.
inline constexpr std::string_view overflow_label = "__overflow__";
inline constexpr std::string_view attribute_label = "__attribute__";
inline constexpr std::string_view scope_label = "__scope__";
inline constexpr std::string_view severity_label = "__severity__";
inline constexpr std::string_view resource_prefix = "resource.";
inline constexpr std::string_view event_prefix = "spanevent.";
inline constexpr std::string_view link_prefix = "spanlink.";
inline constexpr std::string_view otlp_service_label = "resource.service.name";
inline constexpr std::array<std::string_view, 3> stream_services = {"service_name", "app", "job"};
// This one isn't stored. It stands for the last of service_sources().
inline constexpr std::string_view service_label = "__service__";

// Senders have declared another type for these metrics than their names suggest. The value says
// whether one has also declared the suggested type.
using MisleadingNames = std::map<std::string, bool, std::less<>>;

// Returns the labels that may name the service, up to the first one that is set.
std::span<const std::string_view> service_sources(std::span<const Label> labels);
// Returns the value of a label or of service_label, or an empty text.
std::string_view value_in(std::span<const Label> labels, std::string_view name);
// Tells whether a label describes the sending, so that no rule or query can see it.
bool is_about_sending(std::string_view name);
// Tells whether the sums of overflow_label keep this label apart.
bool is_main_label(std::string_view name);
// The hash of a set of labels is the sum of these. They are stored.
uint64_t hash_of(const Label& label);

}  // namespace alloy::cost
