#include "components/prometheus/remote_write/encoding/request_parts.h"

#include <doctest/doctest.h>
#include <snappy.h>

#include "components/prometheus/remote_write/encoding/protocol_2.h"

namespace alloy::prometheus::remote_write {
namespace {

std::string request_part(PartKind kind, std::string_view bytes) {
  std::string part(part_head_bytes, '\0');
  write_part_head(part.data(), kind, bytes.size());
  return part.append(bytes);
}

TEST_CASE("plain and compressed parts become one request, in their order") {
  const std::string large(3000, 'a');
  // A literal of three bytes, and a copy of them.
  const std::string elements("\x08xyz\x0a\x03\x00", 7);
  const auto plain = [](std::string_view text) { return request_part(PartKind::plain, text); };
  const auto compressed = request_part(PartKind::compressed, elements);
  std::string parts = plain("one") + plain("two") + compressed + plain(large) + plain(large) +
                      plain("") + compressed + compressed + plain("end");
  const std::string expected = "onetwoxyzxyz" + large + large + "xyzxyzxyzxyzend";
  std::string scratch;
  const auto size = static_cast<uint32_t>(expected.size());
  std::string unpacked;
  const std::string request(join_parts(parts, size, scratch));
  REQUIRE(snappy::Uncompress(request.data(), request.size(), &unpacked));
  CHECK(unpacked == expected);
  CHECK(request.size() < 400);

  parts.pop_back();
  CHECK(join_parts(parts, size, scratch).empty());
}

TEST_CASE("an open request of earlier releases is plain as a whole") {
  const std::string plain("\x22\x00\x22\x02up", 6);
  std::string scratch;
  std::string unpacked;
  const std::string request(join_parts(plain, static_cast<uint32_t>(plain.size()), scratch));
  REQUIRE(snappy::Uncompress(request.data(), request.size(), &unpacked));
  CHECK(unpacked == plain);
}

}  // namespace
}  // namespace alloy::prometheus::remote_write
