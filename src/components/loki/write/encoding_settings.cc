#include "components/loki/write/encoding_settings.h"

#include <algorithm>

#include <fmt/format.h>

#include "queue/record.h"

namespace alloy::loki::write {

uint64_t EncodingSettings::hash() const {
  // Each part has a length prefix, so that different settings never give the same text.
  std::string text = "logproto.PushRequest\n";
  const auto add = [&](std::string_view part) {
    text += fmt::format("{}:{}\n", part.size(), part);
  };
  for (const auto& [name, value] : external_labels) {
    add(name);
    add(value);
  }
  add("tenant");
  add(tenant_id);
  add(drops_for);
  text += fmt::format("{} {} {} {} {}", batch_bytes, batch_wait.count(), streams_max,
                      std::max<size_t>(lanes, 1), capacity_bytes);
  if (lanes == 1) text += " fixed";
  return queue::checksum(text);
}

}  // namespace alloy::loki::write
