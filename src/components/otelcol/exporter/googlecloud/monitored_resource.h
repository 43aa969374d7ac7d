// Maps a resource to Google Cloud's monitored resource, its labels and its project.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/protobuf.h"
#include "components/otelcol/exporter/googlecloud/arguments.h"
#include "signals/otlp/messages.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::exporter_googlecloud {

using Labels = std::map<std::string, std::string>;

struct MonitoredResource {
  std::string type;  // A resource type such as "k8s_container".
  Labels labels;
};

enum class Service : unsigned char { monitoring, logging };
MonitoredResource monitored_resource_of(const otlp::Resource& resource, Service service);
MonitoredResource prometheus_target_of(const otlp::Resource& resource);

// Encodes a google.api.MonitoredResource.
ProtobufWriter resource_message(const MonitoredResource& resource);
// The entries of a map<string, string>.
void write_labels(ProtobufWriter& out, uint32_t field, const Labels& labels);

// Returns a name of only letters, digits and underscores that doesn't begin with a digit.
std::string label_name(std::string_view attribute);

// Picks the resource attributes that become labels.
class ResourceLabels {
 public:
  static Result<ResourceLabels> create(const std::vector<ResourceFilter>& filters,
                                       bool has_service_labels);
  // The keys are the names of the attributes.
  Labels of(const otlp::Resource& resource) const;

 private:
  struct Filter {
    std::string prefix;
    SearchExpression expression;
  };
  bool has_service_labels_ = true;
  std::vector<Filter> filters_;
};

// The project that the resource names itself (gcp.project.id), or the usual one.
std::string project_of(const otlp::Resource& resource, const std::string& usual);

}  // namespace alloy::otelcol::exporter_googlecloud
