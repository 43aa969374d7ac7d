#include "net/http/content_decoder.h"

#include <algorithm>

#include <fmt/format.h>
#include <zlib.h>
#include <zstd.h>

#include "base/memory/memory_limit.h"

namespace alloy::net {
namespace {

// The number of bytes that are decoded at once.
constexpr size_t step = 32 << 10;
// Growing costs little below this size.
constexpr size_t large_body = 1 << 20;
// The window of zstd's level 22. Only the part that the body fills takes memory.
constexpr int zstd_window_log_max = 27;

// gzip (RFC 1952): members one after the other.
class GzipDecoder final : public ContentDecoder {
 public:
  GzipDecoder() { ASSERT(inflateInit2(&stream_, 16 + MAX_WBITS) == Z_OK); }
  ~GzipDecoder() override { inflateEnd(&stream_); }

  Result<> decode(std::string_view piece, BodySink& sink) override {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(piece.data()));
    stream_.avail_in = static_cast<uInt>(piece.size());
    while (true) {
      if (is_between_members_) {
        if (stream_.avail_in == 0) return {};
        inflateReset(&stream_);
        is_between_members_ = false;
      }
      int code = Z_OK;
      bool is_full = false;
      TRY(sink.write_with(step, [&](char* out, size_t size) {
        stream_.next_out = reinterpret_cast<Bytef*>(out);
        stream_.avail_out = static_cast<uInt>(size);
        code = inflate(&stream_, Z_NO_FLUSH);
        is_full = stream_.avail_out == 0;
        return size - stream_.avail_out;
      }));
      if (code == Z_STREAM_END) {
        is_between_members_ = true;
        has_member_ = true;
      } else if (code != Z_OK && code != Z_BUF_ERROR) {
        const bool in_header = stream_.total_out == 0;
        return fail(in_header ? "gzip: invalid header" : "gzip: invalid data", ErrorKind::failed);
      } else if (!is_full && stream_.avail_in == 0) {
        return {};
      }
    }
  }

  Result<> finish() override {
    if (is_between_members_ && has_member_) return {};
    return fail(stream_.total_in == 0 ? "EOF" : "unexpected EOF");
  }

  void reset() override {
    inflateReset(&stream_);
    is_between_members_ = false;
    has_member_ = false;
  }

 private:
  z_stream stream_{};
  bool is_between_members_ = false;
  bool has_member_ = false;
};

// The bare stream of RFC 1951, which Go's servers call "deflate".
class DeflateDecoder final : public ContentDecoder {
 public:
  DeflateDecoder() { ASSERT(inflateInit2(&stream_, -MAX_WBITS) == Z_OK); }
  ~DeflateDecoder() override { inflateEnd(&stream_); }

  // Data after the end of the stream is ignored.
  Result<> decode(std::string_view piece, BodySink& sink) override {
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(piece.data()));
    stream_.avail_in = static_cast<uInt>(piece.size());
    bool is_full = true;
    while (!is_at_end_ && (stream_.avail_in > 0 || is_full)) {
      int code = Z_OK;
      TRY(sink.write_with(step, [&](char* out, size_t size) {
        stream_.next_out = reinterpret_cast<Bytef*>(out);
        stream_.avail_out = static_cast<uInt>(size);
        code = inflate(&stream_, Z_NO_FLUSH);
        is_full = stream_.avail_out == 0;
        return size - stream_.avail_out;
      }));
      is_at_end_ = code == Z_STREAM_END;
      if (code != Z_OK && code != Z_BUF_ERROR && code != Z_STREAM_END)
        return fail("flate: corrupt input");
    }
    return {};
  }

  Result<> finish() override {
    if (is_at_end_) return {};
    return fail("unexpected EOF");
  }

  void reset() override {
    inflateReset(&stream_);
    is_at_end_ = false;
  }

 private:
  z_stream stream_{};
  bool is_at_end_ = false;
};

class ZstdDecoder final : public ContentDecoder {
 public:
  ZstdDecoder() : context_(ZSTD_createDCtx()) {
    ASSERT(context_ != nullptr);
    ZSTD_DCtx_setParameter(context_, ZSTD_d_windowLogMax, zstd_window_log_max);
  }
  ~ZstdDecoder() override { ZSTD_freeDCtx(context_); }

  Result<> decode(std::string_view piece, BodySink& sink) override {
    ZSTD_inBuffer in{piece.data(), piece.size(), 0};
    bool is_full = true;
    while (in.pos < in.size || is_full) {
      size_t left = 0;
      TRY(sink.write_with(step, [&](char* out, size_t size) {
        ZSTD_outBuffer buffer{out, size, 0};
        left = ZSTD_decompressStream(context_, &buffer, &in);
        is_full = buffer.pos == buffer.size;
        return buffer.pos;
      }));
      if (ZSTD_isError(left)) return fail(fmt::format("zstd: {}", ZSTD_getErrorName(left)));
      is_at_frame_end_ = left == 0;
    }
    return {};
  }

  Result<> finish() override {
    if (is_at_frame_end_) return {};
    return fail("unexpected EOF");
  }

  void reset() override {
    ZSTD_DCtx_reset(context_, ZSTD_reset_session_only);
    is_at_frame_end_ = false;
  }

 private:
  ZSTD_DCtx* context_;
  bool is_at_frame_end_ = false;
};

}  // namespace

Result<> BodySink::count(size_t size) {
  size_ += size;
  if (size_ > size_max_) return fail("body size limit exceeded", ErrorKind::full);
  return {};
}

// A reused buffer already has its memory. Freed series may stay resident and still count as free
// (app/used_memory.h), so the limit may be exceeded by 5%.
void BodySink::keep_within(uint64_t memory_limit) {
  if (memory_limit == 0 || into_ == nullptr) return;
  resident_bytes_max_ = memory_limit + memory_limit / 20;
  unchecked_size_max_ = std::max(into_->capacity(), large_body);
}

// A growing string briefly holds its bytes twice. So its last growth comes at half the limit, and
// reserves more than the limit; memory that is never written to costs nothing.
Result<> BodySink::make_room(std::string& target, size_t size) {
  const size_t next = target.size() + size;
  // Other bodies may have grown since the last check, so a large copy gets a check of its own.
  const bool copies_much = next > std::max(target.capacity(), large_body);
  if (next > unchecked_size_max_ || (copies_much && resident_bytes_max_ > 0)) {
    // Resident memory covers all other arriving bodies, but not the temporary copies that this
    // buffer and another need in order to grow.
    if (resident_bytes() + 2 * next > resident_bytes_max_)
      return std::unexpected(Error::postponed("not enough memory for the response"));
    unchecked_size_max_ = next + large_body / 4;
  }
  if (target.capacity() - target.size() >= size) return {};
  size_t capacity = std::max(target.size() + size, target.capacity() * 2);
  if (!receive_ && capacity > std::max<uint64_t>(size_max_ / 2, large_body))
    capacity = std::max<size_t>(target.size() + size, size_max_ + step);
  target.reserve(capacity);
  return {};
}

Result<> BodySink::write(std::string_view piece) {
  TRY(count(piece.size()));
  if (receive_) return receive_(piece);
  TRY(make_room(*into_, piece.size()));
  into_->append(piece);
  return {};
}

Result<> BodySink::write_with(size_t size, const std::function<size_t(char*, size_t)>& fill) {
  std::string& target = receive_ ? scratch_ : *into_;
  if (receive_) scratch_.clear();
  const size_t before = target.size();
  // Use all spare capacity. Resizing must neither clear bytes nor copy them each time.
  TRY(make_room(target, size));
  const size_t room = std::min(target.capacity() - before, std::max(size, size_t{256} << 10));
  target.resize_and_overwrite(
      before + room, [&](char* data, size_t) { return before + fill(data + before, room); });
  if (Result<> counted = count(target.size() - before); !counted) {
    target.resize(before);  // As in write(), a piece that passes the limit isn't kept.
    return counted;
  }
  if (receive_ && !scratch_.empty()) return receive_(scratch_);
  return {};
}

std::unique_ptr<ContentDecoder> make_gzip_decoder() { return std::make_unique<GzipDecoder>(); }
std::unique_ptr<ContentDecoder> make_deflate_decoder() {
  return std::make_unique<DeflateDecoder>();
}
std::unique_ptr<ContentDecoder> make_zstd_decoder() { return std::make_unique<ZstdDecoder>(); }

}  // namespace alloy::net
