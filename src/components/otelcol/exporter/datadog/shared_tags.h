// The tags that all items of a resource have. They are encoded once, and copied for each item.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "signals/otlp/any_value.h"

namespace alloy::otelcol::exporter_datadog {

class SharedTags {
 public:
  // The caller keeps the values alive.
  using Values = std::map<std::string, const otlp::AnyValue*, std::less<>>;
  using Own = std::map<std::string, std::string, std::less<>>;
  using Encode = void (*)(std::string_view name, std::string_view value, std::string& out);

  SharedTags(Values values, Encode encode);

  // Returns null if there is no such tag.
  const otlp::AnyValue* find(std::string_view name) const;
  size_t bytes() const { return encoded_.size(); }
  // Appends these tags and those of an item, ordered by name. The item's own replace shared ones.
  void write(const Own& own, Encode encode_own, std::string& out) const;

 private:
  struct Tag {
    const otlp::AnyValue* value = nullptr;
    size_t begin = 0;  // The tag's offset in `encoded_`.
    size_t end = 0;
  };

  std::map<std::string, Tag, std::less<>> tags_;
  std::string encoded_;
};

}  // namespace alloy::otelcol::exporter_datadog
