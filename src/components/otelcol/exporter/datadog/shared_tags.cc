#include "components/otelcol/exporter/datadog/shared_tags.h"

namespace alloy::otelcol::exporter_datadog {

SharedTags::SharedTags(Values values, Encode encode) {
  while (!values.empty()) {
    auto first = values.extract(values.begin());
    const size_t begin = encoded_.size();
    encode(first.key(), first.mapped()->to_text(), encoded_);
    tags_.emplace_hint(tags_.end(), std::move(first.key()),
                       Tag{first.mapped(), begin, encoded_.size()});
  }
}

const otlp::AnyValue* SharedTags::find(std::string_view name) const {
  const auto found = tags_.find(name);
  return found == tags_.end() ? nullptr : found->second.value;
}

void SharedTags::write(const Own& own, Encode encode_own, std::string& out) const {
  size_t done = 0;
  for (const auto& [name, value] : own) {
    const auto next = tags_.lower_bound(name);
    const size_t until = next == tags_.end() ? encoded_.size() : next->second.begin;
    out.append(encoded_, done, until - done);
    done = next != tags_.end() && next->first == name ? next->second.end : until;
    encode_own(name, value, out);
  }
  out.append(encoded_, done);
}

}  // namespace alloy::otelcol::exporter_datadog
