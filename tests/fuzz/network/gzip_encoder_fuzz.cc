// Whatever our gzip encoder is given, in whatever pieces, zlib has to decode to the same text.
#include <string>
#include <string_view>

#include "net/gzip/telemetry_gzip.h"
#include "net/http/content_decoder.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::net;
  if (size < 2) return 0;
  // Repeats make texts that are longer than the window and than a block.
  const std::string_view seed(reinterpret_cast<const char*>(data) + 2, size - 2);
  std::string text(seed);
  for (unsigned i = 0; i < data[0] && text.size() < 200'000; ++i)
    text.append(seed.substr(i % (seed.size() + 1))).push_back(static_cast<char>(i));
  Pieces pieces;
  const size_t piece_size = data[1] == 0 ? text.size() : size_t{data[1]} * data[1];
  for (size_t at = 0; at < text.size(); at += piece_size)
    pieces.add(std::string_view(text).substr(at, piece_size));

  std::string decoded;
  BodySink sink(decoded, 0);
  const auto zlib = make_gzip_decoder();
  ASSERT(zlib->decode(gzip_telemetry(pieces), sink) && zlib->finish());
  ASSERT(decoded == text);
  return 0;
}
