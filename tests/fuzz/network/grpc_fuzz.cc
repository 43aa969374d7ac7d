// Fuzzes the readers of gRPC: message frames that are cut anywhere, and the details of a status.
#include <cstdlib>
#include <string_view>
#include <vector>

#include "net/grpc/compression.h"
#include "net/grpc/message_reader.h"
#include "net/grpc/metadata.h"
#include "net/grpc/status.h"

namespace {

using namespace alloy::net::grpc;

constexpr size_t message_bytes_max = 1 << 16;

struct Seen {
  std::vector<std::string> messages;
  bool is_broken = false;
  bool is_whole = false;
};

// Reads the way a connection does: messages are taken while others still come in.
Seen read(std::string_view text, size_t step) {
  MessageReader reader(message_bytes_max);
  Seen seen;
  for (; !text.empty() && !seen.is_broken; text.remove_prefix(std::min(step, text.size()))) {
    Status status = reader.add(text.substr(0, step));
    seen.is_broken = !status.is_ok();
    while (reader.ready() > 0 && !seen.is_broken) {
      seen.messages.push_back(reader.take(status).bytes);
      seen.is_broken = !status.is_ok();
    }
  }
  seen.is_whole = reader.is_between_messages();
  return seen;
}

void check_details(std::string_view text) {
  Status status{static_cast<Code>(text.empty() ? 0 : text[0]), "before"};
  const Status before = status;
  if (!decode_details(text.substr(1), status)) {
    if (status != before) std::abort();
    return;
  }
  Status again{status.code, status.message};
  const std::string encoded = encode_details(status);
  if (!encoded.empty() && (!decode_details(encoded, again) || again != status)) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 2) return 0;
  const size_t step = data[0] % 37 + 1;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  const Seen at_once = read(text, text.size());
  const Seen in_pieces = read(text, step);
  if (at_once.is_broken != in_pieces.is_broken) std::abort();
  if (!at_once.is_broken &&
      (at_once.messages != in_pieces.messages || at_once.is_whole != in_pieces.is_whole))
    std::abort();
  check_details(text);
  for (const Compression compression :
       {Compression::gzip, Compression::snappy, Compression::zstd}) {
    const auto unpacked = decompress(text, compression, message_bytes_max);
    if (unpacked && unpacked->size() > message_bytes_max) std::abort();
  }
  if (decode_message(encode_message(text)) != text) std::abort();
  (void)decode_timeout(text);
  if (decode_value("x-bin", encode_value("x-bin", text)) != text) std::abort();
  return 0;
}
