#include "net/http/body_codec.h"

#include <algorithm>
#include <array>
#include <libdeflate.h>
#include <lz4frame.h>
#include <memory>

#include <fmt/format.h>
#include <snappy.h>
#include <zstd.h>

#include "net/grpc/compression.h"
#include "net/grpc/snappy_frames.h"
#include "net/gzip/telemetry_gzip.h"

namespace alloy::net {
namespace {

// Level 1 gives a quarter more bytes than level 6, in a third of the time.
constexpr int deflate_level_default = 1;

std::unexpected<Error> too_large(size_t size_max) {
  return fail(fmt::format("body is larger than {} bytes", size_max), ErrorKind::full);
}
std::unexpected<Error> broken(std::string_view encoding) {
  return fail(fmt::format("invalid {} body", encoding), ErrorKind::invalid);
}

// HTTP's "deflate" means zlib's format (RFC 9110, section 8.4.1.2), but some send it bare.
Result<std::string> unpack_zlib(std::string_view body, size_t size_max) {
  const std::unique_ptr<libdeflate_decompressor, decltype(&libdeflate_free_decompressor)> unpacker(
      libdeflate_alloc_decompressor(), libdeflate_free_decompressor);
  std::string out;
  for (size_t room = std::min(size_max, body.size() * 8 + 1024);;
       room = std::min(size_max, room * 4)) {
    auto result = LIBDEFLATE_BAD_DATA;
    out.resize_and_overwrite(room, [&](char* data, size_t size) {
      size_t written = 0;
      result = libdeflate_zlib_decompress(unpacker.get(), body.data(), body.size(), data, size,
                                          &written);
      if (result == LIBDEFLATE_BAD_DATA) {
        result = libdeflate_deflate_decompress(unpacker.get(), body.data(), body.size(), data, size,
                                               &written);
      }
      return result == LIBDEFLATE_SUCCESS ? written : 0;
    });
    if (result == LIBDEFLATE_SUCCESS) return out;
    if (result != LIBDEFLATE_INSUFFICIENT_SPACE) return broken("deflate");
    if (room == size_max) return too_large(size_max);
  }
}

Result<std::string> unpack_snappy(std::string_view body, size_t size_max) {
  size_t size = 0;
  if (!snappy::GetUncompressedLength(body.data(), body.size(), &size)) return broken("snappy");
  if (size > size_max) return too_large(size_max);
  std::string out;
  bool is_whole = false;
  out.resize_and_overwrite(size, [&](char* data, size_t) {
    is_whole = snappy::RawUncompress(body.data(), body.size(), data);
    return is_whole ? size : 0;
  });
  if (!is_whole) return broken("snappy");
  return out;
}

Result<std::string> unpack_lz4(std::string_view body, size_t size_max) {
  LZ4F_dctx* made = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&made, LZ4F_VERSION))) return broken("lz4");
  const std::unique_ptr<LZ4F_dctx, decltype(&LZ4F_freeDecompressionContext)> context(
      made, LZ4F_freeDecompressionContext);
  std::string out;
  std::array<char, 64 << 10> piece;
  size_t wanted = 1;
  while (wanted != 0 && !body.empty()) {
    size_t written = piece.size();
    size_t taken = body.size();
    wanted = LZ4F_decompress(context.get(), piece.data(), &written, body.data(), &taken, nullptr);
    if (LZ4F_isError(wanted) || (taken == 0 && written == 0)) return broken("lz4");
    if (out.size() + written > size_max) return too_large(size_max);
    out.append(piece.data(), written);
    body.remove_prefix(taken);
  }
  // The last block may have more data than fitted into the piece.
  while (wanted != 0) {
    size_t written = piece.size();
    size_t taken = 0;
    wanted = LZ4F_decompress(context.get(), piece.data(), &written, nullptr, &taken, nullptr);
    if (LZ4F_isError(wanted) || written == 0) return broken("lz4");
    if (out.size() + written > size_max) return too_large(size_max);
    out.append(piece.data(), written);
  }
  return out;
}

std::string pack_deflate(std::string_view encoding, std::string_view body, int level) {
  const int chosen = level > 0 ? std::min(level, 12) : deflate_level_default;
  const std::unique_ptr<libdeflate_compressor, decltype(&libdeflate_free_compressor)> packer(
      libdeflate_alloc_compressor(chosen), libdeflate_free_compressor);
  const bool is_gzip = encoding == "gzip";
  std::string out;
  const size_t bound = is_gzip ? libdeflate_gzip_compress_bound(packer.get(), body.size())
                               : libdeflate_zlib_compress_bound(packer.get(), body.size());
  out.resize_and_overwrite(bound, [&](char* data, size_t size) {
    const auto pack = is_gzip ? libdeflate_gzip_compress : libdeflate_zlib_compress;
    return pack(packer.get(), body.data(), body.size(), data, size);
  });
  return out;
}

}  // namespace

bool is_body_encoding(std::string_view name) {
  constexpr std::array<std::string_view, 9> names = {
      "", "identity", "gzip", "zstd", "zlib", "deflate", "snappy", "x-snappy-framed", "lz4"};
  return std::ranges::find(names, name) != names.end();
}

Result<std::string> unpack_body(std::string_view encoding, std::string_view body, size_t size_max) {
  if (encoding.empty() || encoding == "identity") {
    if (body.size() > size_max) return too_large(size_max);
    return std::string(body);
  }
  if (encoding == "gzip") return grpc::decompress(body, grpc::Compression::gzip, size_max);
  if (encoding == "zstd") return grpc::decompress(body, grpc::Compression::zstd, size_max);
  if (encoding == "zlib" || encoding == "deflate") return unpack_zlib(body, size_max);
  if (encoding == "snappy") return unpack_snappy(body, size_max);
  if (encoding == "x-snappy-framed") return grpc::decompress_snappy_frames(body, size_max);
  if (encoding == "lz4") return unpack_lz4(body, size_max);
  return fail(fmt::format("unsupported Content-Encoding: {}", encoding), ErrorKind::invalid);
}

Result<std::string> pack_body(std::string_view encoding, const Pieces& pieces, int level) {
  if (encoding == "gzip" && level <= 0) return gzip_telemetry(pieces);
  std::string memory;
  const std::string_view body = pieces.joined(memory);
  if (encoding.empty() || encoding == "identity") return std::string(body);
  if (encoding == "gzip" || encoding == "zlib" || encoding == "deflate") {
    return pack_deflate(encoding, body, level);
  }
  if (encoding == "snappy") {
    std::string out;
    snappy::Compress(body.data(), body.size(), &out);
    return out;
  }
  if (encoding == "x-snappy-framed") return grpc::compress_snappy_frames(body);
  std::string out;
  if (encoding == "zstd") {
    out.resize_and_overwrite(ZSTD_compressBound(body.size()), [&](char* data, size_t size) {
      const size_t written =
          ZSTD_compress(data, size, body.data(), body.size(), std::max(level, 1));
      return ZSTD_isError(written) ? 0 : written;
    });
  } else if (encoding == "lz4") {
    out.resize_and_overwrite(
        LZ4F_compressFrameBound(body.size(), nullptr), [&](char* data, size_t size) {
          const size_t written = LZ4F_compressFrame(data, size, body.data(), body.size(), nullptr);
          return LZ4F_isError(written) ? 0 : written;
        });
  }
  if (out.empty()) return fail(fmt::format("unknown compression {}", encoding), ErrorKind::invalid);
  return out;
}

}  // namespace alloy::net
