// The common part of the events of all signals: the sender and the fields.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "components/otelcol/exporter/splunkhec/events.h"
#include "signals/otlp/any_value.h"

namespace alloy::otelcol::exporter_splunkhec {

// Maps field names to their values, encoded as JSON.
using Fields = std::map<std::string, std::string, std::less<>>;

std::string json_text(std::string_view text);
std::string json_of(const otlp::AnyValue& value);

class Origin {
 public:
  Origin(const EventSettings& settings, OutputBudget& budget)
      : settings_(settings),
        budget_(budget),
        source_(settings.source),
        source_type_(settings.source_type),
        index_(settings.index) {}

  // Sets the event's origin from the attributes that name it. The others become fields, with maps
  // flattened, or as strings with Values::texts.
  enum class Values : unsigned char { as_they_are, texts };
  void take(const otlp::Attributes& attributes, Values values, Fields& fields);

  size_t bytes() const {
    return host_.size() + source_.size() + source_type_.size() + index_.size() + token_.size();
  }
  const std::string& token() const { return token_; }
  // `event` is JSON. If the time is 0, Splunk sets it.
  std::string event(uint64_t time_unix_nano, std::string_view event, const Fields& fields) const;

 private:
  const EventSettings& settings_;
  OutputBudget& budget_;
  std::string host_ = "unknown";
  std::string source_;
  std::string source_type_;
  std::string index_;
  std::string token_;
};

// These add the events of metrics and spans. Logs are handled in events.cc.
void add_metric_events(std::string_view encoded, const EventSettings& settings,
                       OutputList<HecEvent>& out);
void add_span_events(std::string_view encoded, const EventSettings& settings,
                     OutputList<HecEvent>& out);

}  // namespace alloy::otelcol::exporter_splunkhec
