// The services of AWS that have metrics: which of their resources can be found by tag, and which
// dimensions of a metric name such a resource.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::prometheus::exporter_cloudwatch {

struct Service {
  std::string_view metrics;         // The namespace of its metrics: "AWS/SQS".
  std::string_view alias;           // A short name such as "sqs".
  std::string_view resources = {};  // Resource types, such as "rds:db rds:cluster".
  // The formats of resource names, separated by "|". {Name} is the value of a dimension. See
  // services.cc.
  std::string_view names = {};
};

// Finds a service by its namespace or alias. Returns null for unknown names.
const Service* find_service(std::string_view name);

using Dimensions = std::map<std::string, std::string, std::less<>>;

// Returns the dimensions in an ARN that belong to the metrics of a service.
std::vector<Dimensions> read_arn(const Service& service, std::string_view arn);

struct Resource {
  std::string arn;
  std::map<std::string, std::string> tags;
};

// Finds the resource that a metric is about.
class Association {
 public:
  Association(const Service& service, const std::vector<Resource>& resources);

  // Returns the resource with the most common dimensions, or null.
  const Resource* find(const Dimensions& dimensions) const;
  // Tells whether metrics with these dimensions belong to resources. If so, a metric without a
  // known resource belongs to one that wasn't requested.
  bool is_about_resources(const Dimensions& dimensions) const;

 private:
  struct Entry {
    Dimensions dimensions;
    const Resource* resource;
  };
  std::vector<std::vector<std::string>> shapes_;  // The names of dimensions that occur together.
  std::vector<Entry> entries_;  // Sorted by their number of dimensions, descending.
};

}  // namespace alloy::prometheus::exporter_cloudwatch
