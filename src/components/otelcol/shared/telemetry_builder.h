// Telemetry that a component makes of something else, such as what other protocols bring.
//
//   TelemetryBuilder<otlp::Span> spans;
//   auto& resource = spans.add_resource();
//   put(spans.scratch(), resource.resource.edit().attributes, "service.name", AnyValue::text("a"));
//   spans.add(spans.add_scope(resource)).name = "GET /";
//   otlp::Part part = spans.build();
#pragma once

#include <string>
#include <string_view>

#include "signals/otlp/batch.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol {

// Texts that are given to it are borrowed until build(), or kept in its scratch memory.
template <class Item>
class TelemetryBuilder {
 public:
  using ResourceItems = otlp::ResourceItems<Item>;
  using ScopeItems = otlp::ScopeItems<Item>;

  static constexpr otlp::Signal signal = std::is_same_v<Item, otlp::Span> ? otlp::Signal::traces
                                         : std::is_same_v<Item, otlp::LogRecord>
                                             ? otlp::Signal::logs
                                             : otlp::Signal::metrics;

  TelemetryBuilder() { telemetry_.edit(); }

  Scratch& scratch() { return scratch_; }
  bool empty() const { return telemetry_.read().resources.empty(); }

  // The returned object's address stays valid.
  ResourceItems& add_resource() { return append(telemetry_.edit().resources); }
  ScopeItems& add_scope(ResourceItems& resource) { return append(resource.scopes); }
  Item& add(ScopeItems& scope) { return append(scope.items); }
  template <class Message>
  Message& append(otlp::Messages<Message>& list) {
    return list.push_back(scratch_, otlp::Lazy<Message>::create(scratch_)).edit();
  }

  // Returns all telemetry encoded, with its number of items.
  otlp::Part build() const {
    otlp::Part part;
    telemetry_.append_to(part.encoded);
    part.items = otlp::count_items(signal, part.encoded);
    return part;
  }

 private:
  Scratch scratch_;
  otlp::Lazy<otlp::Telemetry<Item>> telemetry_{scratch_};
};

// Sets an attribute. In a very long list, duplicate keys are no longer looked for, so that a sender
// with a hundred thousand can't keep a CPU busy. The first duplicate then counts.
inline void put(Scratch& scratch, otlp::Attributes& attributes, std::string_view key,
                const otlp::AnyValue& value) {
  constexpr uint32_t searched_max = 512;
  if (attributes.size() < searched_max) {
    attributes.set(scratch, key, value);
  } else {
    attributes.push_back(scratch, {key, value});
  }
}

}  // namespace alloy::otelcol
