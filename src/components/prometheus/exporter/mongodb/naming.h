// Names the numbers in MongoDB's responses by their path. Names that dashboards for the exporter's
// first version use are added as second names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/prometheus/exporter/mongodb/document.h"
#include "components/shared/exporter/metrics.h"

namespace alloy::prometheus::exporter_mongodb {

// "serverStatus.wiredTiger.cache.bytes read into cache" is
// mongodb_ss_wt_cache_bytes_read_into_cache.
std::string name_of_path(std::string_view path);

using OwnedLabels = std::vector<std::pair<std::string, std::string>>;

class Naming {
 public:
  Naming(OwnedLabels labels, bool with_older_names, Metrics& out)
      : labels_(std::move(labels)), with_older_names_(with_older_names), out_(out) {}

  // Adds a metric for every number in a document. `path` is the document's path, and may be empty.
  void add(const Document& document, const std::string& path, const OwnedLabels& more = {});
  // Adds a metric that is computed from several fields. It doesn't get the server's labels.
  void add_own(MetricKind kind, std::string_view name, std::string_view help, Metrics::Pairs labels,
               double value) {
    out_.add(kind, name, help, {labels.begin(), labels.size()}, value);
  }
  bool with_older_names() const { return with_older_names_; }
  const OwnedLabels& labels() const { return labels_; }
  Metrics& out() { return out_; }

 private:
  void add_number(const std::string& parent, std::string_view key, double value,
                  const OwnedLabels& more);
  void add_items(const Document& array, const std::string& path, const OwnedLabels& more);
  void write(std::string_view name, const std::string& path, MetricKind kind,
             const OwnedLabels& more, LabelView own, double value);

  const OwnedLabels labels_;
  const bool with_older_names_;
  Metrics& out_;
};

// Adds metrics that are computed from several parts of the server's status, with new and old names.
void add_computed(const Document& status, Naming& naming);

}  // namespace alloy::prometheus::exporter_mongodb
