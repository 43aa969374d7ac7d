#include "components/otelcol/exporter/datadog/payload_packer.h"

#include <utility>

#include "net/http/body_codec.h"

namespace alloy::otelcol::exporter_datadog {

void PayloadPacker::add(std::string_view item) {
  if (!budget_.take(item.size())) return;
  const size_t frame = form_.opening.size() + form_.separator.size() + form_.closing.size();
  if (items_.size() + item.size() + frame > form_.bytes_max) close();
  items_ += item;
  items_ += form_.separator;
  ends_.push_back(items_.size());
}

void PayloadPacker::close() {
  if (!ends_.empty()) pack(0, ends_.size());
  items_.clear();
  ends_.clear();
}

void PayloadPacker::pack(size_t first, size_t last) {
  const size_t begin = first == 0 ? 0 : ends_[first - 1];
  std::string body(form_.opening);
  body.append(items_, begin, ends_[last - 1] - begin - form_.separator.size());
  body += form_.closing;
  auto packed = net::pack_body("gzip", body, 0);
  if (packed && packed->size() > form_.packed_bytes_max && last - first > 1) {
    const size_t middle = first + (last - first) / 2;
    pack(first, middle);
    pack(middle, last);
    return;
  }
  const bool is_packed = packed.has_value();
  payloads_.push_back({.path = std::string(form_.path),
                       .content_type = std::string(form_.content_type),
                       .body = is_packed ? *std::move(packed) : std::move(body),
                       .items = last - first,
                       .is_packed = is_packed});
}

std::vector<Payload> PayloadPacker::take() {
  close();
  return std::exchange(payloads_, {});
}

}  // namespace alloy::otelcol::exporter_datadog
