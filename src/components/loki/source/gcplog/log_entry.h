// Parses the LogEntry JSON that Google Cloud Logging publishes.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "signals/log_batch_builder.h"
#include "signals/relabel.h"

namespace alloy::loki::source_gcplog {

struct EntryOptions {
  std::map<std::string, std::string> labels;  // Labels for every entry; they take precedence.
  RelabelRulesPointer rules;
  bool use_incoming_timestamp = false;
  bool use_full_line = false;
};

// Turns the name of a label or attribute of Google Cloud into a part of a label's name. As in
// Grafana Alloy, each capital begins a new word.
std::string label_part(std::string_view name);

// Parses a LogEntry and appends it to `entries`. `labels` has the labels from outside its text.
Result<> add_log_entry(std::string_view text, LabelBuilder& labels, const EntryOptions& options,
                       SeriesStore& store, int64_t now_ns, LogBatchBuilder& entries);

}  // namespace alloy::loki::source_gcplog
