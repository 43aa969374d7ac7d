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
// The usual component family for each signal, indexed by signal.
inline constexpr std::array<std::string_view, 4> usual_families = {"prometheus", "loki",
                                                                   otlp_family, "pyroscope"};
// Labels the sums of data whose own label set didn't fit into the table.
inline constexpr std::string_view overflow_label = "__overflow__";
inline constexpr std::string_view attribute_label = "__attribute__";
inline constexpr std::string_view scope_label = "__scope__";
inline constexpr std::string_view severity_label = "__severity__";
inline constexpr std::string_view resource_prefix = "resource.";
inline constexpr std::string_view event_prefix = "spanevent.";
inline constexpr std::string_view link_prefix = "spanlink.";
inline constexpr std::string_view otlp_service_label = "resource.service.name";
inline constexpr std::array<std::string_view, 3> stream_services = {"service_name", "app", "job"};
// This label is virtual: its value is that of the last label that service_sources() returns.
inline constexpr std::string_view service_label = "__service__";

// Metrics whose declared type differs from the one their name suggests. The value says whether some
// sender has declared the suggested type as well.
using MisleadingNames = std::map<std::string, bool, std::less<>>;

// Returns the labels that may name the service, up to the first one that is set.
std::span<const std::string_view> service_sources(std::span<const Label> labels);
// Returns the value of a label or of service_label, or an empty text.
std::string_view value_in(std::span<const Label> labels, std::string_view name);
// Tells whether a label only describes how data is sent, so that no rule or query can see it.
bool is_about_sending(std::string_view name);
// Tells whether the sums for data that overflowed the table still keep this label.
bool is_main_label(std::string_view name);
// A label set's hash is the sum of its labels' hashes. Hashes are stored on disk.
uint64_t hash_of(const Label& label);

}  // namespace alloy::cost
