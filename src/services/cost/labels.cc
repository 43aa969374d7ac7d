#include "services/cost/labels.h"

#include "base/contains.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::cost {

std::span<const std::string_view> service_sources(std::span<const Label> labels) {
  const std::string_view family = value_of(labels, family_label);
  if (family == otlp_family) return {&otlp_service_label, 1};
  if (family == "prometheus") return std::span(stream_services).last(1);
  size_t count = 1;
  while (count < stream_services.size() && value_of(labels, stream_services[count - 1]).empty())
    ++count;
  return std::span(stream_services).first(count);
}

std::string_view value_in(std::span<const Label> labels, std::string_view name) {
  return value_of(labels, name == service_label ? service_sources(labels).back() : name);
}

bool is_about_sending(std::string_view name) {
  return name == destination_label || name == tenant_label || name == family_label ||
         name == overflow_label;
}

bool is_main_label(std::string_view name) {
  return is_about_sending(name) || name == metric_name_label || name == attribute_label ||
         name == otlp_service_label || contains(stream_services, name);
}

uint64_t hash_of(const Label& label) { return stable_hash({&label, 1}); }

}  // namespace alloy::cost
