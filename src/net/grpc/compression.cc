#include "net/grpc/compression.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>
#include <zstd.h>

#include "net/grpc/snappy_frames.h"
#include "net/gzip/member.h"
#include "net/gzip/telemetry_gzip.h"

namespace alloy::net::grpc {
namespace {

// The cheapest level: links between collectors are fast, processors are not.
constexpr int zstd_level = 1;
// The window size of zstd's level 22. Only the part that the message fills takes memory.
constexpr int zstd_window_log_max = 27;
// A thread doesn't keep a decoder whose history is larger than usual (RFC 8878, 3.1.1.1.2).
constexpr size_t zstd_kept_bytes_max = 12 << 20;
constexpr size_t first_guess_min = 4 << 10;

// Consumes one gzip member from `message`, and appends its decompressed bytes to `out`.
Result<> add_member(std::string& out, std::string_view& message, size_t room) {
  const size_t before = out.size();
  size_t size = std::min(room, std::max(size_in_gzip_trailer(message), first_guess_min));
  while (true) {
    Result<size_t> written;
    out.resize_and_overwrite(before + size, [&](char* data, size_t) {
      written = inflate_gzip_member(message, {data + before, size});
      return before + written.value_or(0);
    });
    if (written) return {};
    if (written.error().kind() != ErrorKind::full || size == room)
      return std::unexpected(std::move(written).error());
    size = std::min(room, size * 4);
  }
}

Result<std::string> decompress_gzip(std::string_view message, size_t size_max) {
  if (message.empty()) return fail("EOF");
  std::string out;
  while (!message.empty()) {
    if (message.size() < 2 || !message.starts_with("\x1f\x8b")) return fail("gzip: invalid header");
    if (message.size() < gzip_member_bytes_min) return fail("unexpected EOF");
    TRY(add_member(out, message, size_max - out.size()));
  }
  return out;
}

std::string compress_zstd(std::string_view message) {
  thread_local const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(),
                                                                                  ZSTD_freeCCtx);
  std::string out;
  out.resize_and_overwrite(ZSTD_compressBound(message.size()), [&](char* data, size_t size) {
    return ZSTD_compressCCtx(context.get(), data, size, message.data(), message.size(), zstd_level);
  });
  return out;
}

Result<std::string> decompress_zstd_with(ZSTD_DCtx* context, std::string_view message,
                                         size_t size_max) {
  ZSTD_DCtx_reset(context, ZSTD_reset_session_only);
  ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, zstd_window_log_max);
  const auto announced = ZSTD_getFrameContentSize(message.data(), message.size());
  const bool is_announced =
      announced != ZSTD_CONTENTSIZE_UNKNOWN && announced != ZSTD_CONTENTSIZE_ERROR;
  size_t room = is_announced ? static_cast<size_t>(announced) : message.size() * 4;
  std::string out;
  ZSTD_inBuffer in{message.data(), message.size(), 0};
  while (true) {
    // One byte beyond the limit reveals a message that is too large.
    room = std::min(std::max(room, first_guess_min), size_max + 1);
    size_t left = 0;
    bool is_full = false;
    const size_t before = out.size();
    out.resize_and_overwrite(room, [&](char* data, size_t size) {
      ZSTD_outBuffer buffer{data, size, before};
      left = ZSTD_decompressStream(context, &buffer, &in);
      is_full = buffer.pos == size;
      return buffer.pos;
    });
    if (ZSTD_isError(left)) return fail(fmt::format("zstd: {}", ZSTD_getErrorName(left)));
    if (out.size() > size_max) return fail("zstd: too large", ErrorKind::full);
    if (left == 0 && in.pos == in.size) return out;
    if (is_full) {
      room = room * 2;
    } else if (in.pos == in.size) {
      return fail("unexpected EOF");
    }
  }
}

Result<std::string> decompress_zstd(std::string_view message, size_t size_max) {
  thread_local std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(nullptr, ZSTD_freeDCtx);
  if (!context) context.reset(ZSTD_createDCtx());
  if (!context) return fail("zstd: out of memory");
  auto out = decompress_zstd_with(context.get(), message, size_max);
  if (ZSTD_sizeof_DCtx(context.get()) > zstd_kept_bytes_max) context.reset();
  return out;
}

}  // namespace

std::string_view name_of(Compression compression) {
  switch (compression) {
    case Compression::gzip:
      return "gzip";
    case Compression::snappy:
      return "snappy";
    case Compression::zstd:
      return "zstd";
    case Compression::none:
      break;
  }
  return "identity";
}

std::optional<Compression> compression_by_name(std::string_view name) {
  if (name.empty()) return Compression::none;
  for (const Compression each :
       {Compression::none, Compression::gzip, Compression::snappy, Compression::zstd}) {
    if (name == name_of(each)) return each;
  }
  return std::nullopt;
}

std::string_view accepted_compressions() { return "gzip,snappy,zstd"; }

std::string compress(const Pieces& pieces, Compression compression) {
  if (compression == Compression::gzip) return gzip_telemetry(pieces);
  std::string memory;
  const std::string_view message = pieces.joined(memory);
  switch (compression) {
    case Compression::snappy:
      return compress_snappy_frames(message);
    case Compression::zstd:
      return compress_zstd(message);
    case Compression::gzip:
    case Compression::none:
      break;
  }
  return std::string(message);
}

Result<std::string> decompress(std::string_view message, Compression compression, size_t size_max) {
  switch (compression) {
    case Compression::gzip:
      return decompress_gzip(message, size_max);
    case Compression::snappy:
      return decompress_snappy_frames(message, size_max);
    case Compression::zstd:
      return decompress_zstd(message, size_max);
    case Compression::none:
      break;
  }
  return std::string(message);
}

}  // namespace alloy::net::grpc
