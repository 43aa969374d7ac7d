#include "components/shared/file_tail/decoding/byte_source.h"

#include <algorithm>
#include <bzlib.h>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <optional>
#include <unistd.h>
#include <vector>

#include <zlib.h>
#include <zstd.h>

namespace alloy::file_tail {
namespace {

class PlainSource final : public ByteSource {
 public:
  explicit PlainSource(int descriptor) : descriptor_(descriptor) {}

  Result<size_t> read(int64_t position, std::span<char> into) override {
    size_t filled = 0;
    while (filled < into.size()) {
      const ssize_t size = ::pread(descriptor_, into.data() + filled, into.size() - filled,
                                   position + static_cast<int64_t>(filled));
      if (size < 0 && errno == EINTR) continue;
      if (size < 0) return std::unexpected(Error::from_errno("read"));
      if (size == 0) break;
      filled += static_cast<size_t>(size);
    }
    return filled;
  }

 private:
  const int descriptor_;
};

// Decompresses a sequence of concatenated streams.
class Inflater {
 public:
  virtual ~Inflater() = default;
  // Decompresses from `in` to `out`, and advances both spans. Returns true at the end of a stream;
  // the next call then begins the next stream.
  virtual Result<bool> inflate(std::span<char>& in, std::span<char>& out) = 0;
};

class ZlibInflater final : public Inflater {
 public:
  // 15 selects the largest window, and adding 16 selects the gzip header instead of zlib's.
  explicit ZlibInflater(Compression compression) {
    ASSERT(::inflateInit2(&stream_, compression == Compression::gz ? 15 + 16 : 15) == Z_OK);
  }
  ~ZlibInflater() override { ::inflateEnd(&stream_); }

  Result<bool> inflate(std::span<char>& in, std::span<char>& out) override {
    stream_.next_in = reinterpret_cast<Bytef*>(in.data());
    stream_.avail_in = static_cast<uInt>(in.size());
    stream_.next_out = reinterpret_cast<Bytef*>(out.data());
    stream_.avail_out = static_cast<uInt>(out.size());
    const int result = ::inflate(&stream_, Z_NO_FLUSH);
    in = in.last(stream_.avail_in);
    out = out.last(stream_.avail_out);
    if (result == Z_STREAM_END) {
      ::inflateReset(&stream_);
      return true;
    }
    if (result == Z_OK || result == Z_BUF_ERROR) return false;
    return fail(stream_.msg != nullptr ? stream_.msg : "invalid compressed data",
                ErrorKind::invalid);
  }

 private:
  z_stream stream_ = {};
};

class ZstdInflater final : public Inflater {
 public:
  ZstdInflater() {
    ASSERT(stream_ != nullptr);
    constexpr int window_bits_max = 23;  // Enough for all levels without --ultra or --long.
    ::ZSTD_DCtx_setParameter(stream_, ZSTD_d_windowLogMax, window_bits_max);
  }
  ~ZstdInflater() override { ::ZSTD_freeDStream(stream_); }

  Result<bool> inflate(std::span<char>& in, std::span<char>& out) override {
    ZSTD_inBuffer from{in.data(), in.size(), 0};
    ZSTD_outBuffer to{out.data(), out.size(), 0};
    const size_t result = ::ZSTD_decompressStream(stream_, &to, &from);
    if (::ZSTD_isError(result) != 0) return fail(::ZSTD_getErrorName(result), ErrorKind::invalid);
    in = in.subspan(from.pos);
    out = out.subspan(to.pos);
    return result == 0;
  }

 private:
  ZSTD_DStream* const stream_ = ::ZSTD_createDStream();
};

class Bzip2Inflater final : public Inflater {
 public:
  Bzip2Inflater() { start(); }
  ~Bzip2Inflater() override { ::BZ2_bzDecompressEnd(&stream_); }

  Result<bool> inflate(std::span<char>& in, std::span<char>& out) override {
    stream_.next_in = in.data();
    stream_.avail_in = static_cast<unsigned>(in.size());
    stream_.next_out = out.data();
    stream_.avail_out = static_cast<unsigned>(out.size());
    const int result = ::BZ2_bzDecompress(&stream_);
    in = in.last(stream_.avail_in);
    out = out.last(stream_.avail_out);
    if (result == BZ_STREAM_END) {
      ::BZ2_bzDecompressEnd(&stream_);
      start();
      return true;
    }
    if (result == BZ_OK) return false;
    return fail("invalid compressed data", ErrorKind::invalid);
  }

 private:
  void start() {
    stream_ = {};
    ASSERT(::BZ2_bzDecompressInit(&stream_, 0, 0) == BZ_OK);
  }

  bz_stream stream_ = {};
};

constexpr int64_t tar_block_size = 512;

struct TarMember {
  int64_t size = 0;      // The size includes the header and the padding.
  bool is_file = false;  // Other members hold long names and attributes.
};

// Reads a header of POSIX's format ustar, or of GNU's variant.
std::optional<TarMember> read_tar_header(std::string_view block) {
  using namespace std::string_view_literals;
  const std::string_view magic = block.substr(257, 8);
  if (!magic.starts_with("ustar\0"sv) && magic != "ustar  \0"sv) return std::nullopt;
  const std::string_view digits = block.substr(124, 12);
  int64_t size = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), size, 8);
  if (size < 0) return std::nullopt;
  return TarMember{.size = (size + 2 * tar_block_size - 1) / tar_block_size * tar_block_size,
                   .is_file = !"xgLK"sv.contains(block[156])};
}

// Decompresses a file while it is read. The last window is kept, so that it can be read again.
class CompressedSource final : public ByteSource {
 public:
  CompressedSource(int descriptor, Compression compression, TarHeaders headers, Range packed)
      : file_(descriptor), compression_(compression), headers_(headers), packed_(packed) {}

  Result<size_t> read(int64_t position, std::span<char> into) override {
    if (inflater_ == nullptr || position < window_begin_) {
      note_step_back(position);
      restart();
    }
    while (position + static_cast<int64_t>(into.size()) > ready_end() && !is_at_end_) {
      // Data well before the requested position is no longer needed.
      const int64_t used = std::min(position, ready_end()) - kept_behind_ - window_begin_;
      if (used > kept_behind_ / 4) {
        window_.erase(0, static_cast<size_t>(used));
        window_begin_ += used;
      }
      TRY(inflate_more());
      zero_tar_headers();
    }
    if (position >= window_end()) return size_t{0};
    const std::string_view found =
        std::string_view(window_).substr(static_cast<size_t>(position - window_begin_));
    const size_t size = std::min(found.size(), into.size());
    std::memcpy(into.data(), found.data(), size);
    return size;
  }

 private:
  static constexpr size_t step = size_t{64} << 10;

  int64_t window_end() const { return window_begin_ + static_cast<int64_t>(window_.size()); }
  // Returns the end of the usable data. A possible tar header is held back until it is complete.
  int64_t ready_end() const { return std::min(window_end(), next_header_.value_or(window_end())); }

  // A reader returns to the start of a long line once it has found the end. Unless that data is
  // kept, the file would be unpacked from its start for each such line.
  void note_step_back(int64_t position) {
    constexpr int64_t kept_behind_max = 17 << 20;
    const int64_t distance = window_end() - position;
    if (position > 0 && distance <= kept_behind_max)
      kept_behind_ = std::max(kept_behind_, std::min(distance + distance / 2, kept_behind_max));
  }

  void zero_tar_headers() {
    const auto offset = [&](int64_t at) {
      return std::clamp(at, window_begin_, window_end()) - window_begin_;
    };
    while (next_header_) {
      std::fill(window_.begin() + offset(zeros_.first), window_.begin() + offset(zeros_.second),
                '\0');
      const int64_t at = *next_header_;
      if (at + tar_block_size > window_end()) return;
      const auto member = read_tar_header({window_.data() + offset(at), size_t{tar_block_size}});
      if (!member) return next_header_.reset();
      next_header_ = at + member->size;
      zeros_ = {at, at + (member->is_file ? tar_block_size : member->size)};
    }
  }

  void restart() {
    if (headers_ == TarHeaders::zeroed) next_header_ = 0;
    zeros_ = {};
    if (compression_ == Compression::zstd)
      inflater_ = std::make_unique<ZstdInflater>();
    else if (compression_ == Compression::bz2)
      inflater_ = std::make_unique<Bzip2Inflater>();
    else
      inflater_ = std::make_unique<ZlibInflater>(compression_);
    window_.clear();
    window_begin_ = 0;
    input_.resize(step);
    pending_ = {};
    file_position_ = packed_.begin;
    is_at_end_ = false;
    is_between_streams_ = true;
    has_stream_ = false;
  }

  Result<> inflate_more() {
    if (pending_.empty()) {
      const auto wanted = std::min(step, static_cast<size_t>(packed_.end - file_position_));
      TRY(const size_t size, file_.read(file_position_, std::span(input_).first(wanted)));
      file_position_ += static_cast<int64_t>(size);
      pending_ = std::span(input_).first(size);
      if (size == 0) {
        if (!is_between_streams_ || !has_stream_) return fail("unexpected EOF", ErrorKind::invalid);
        is_at_end_ = true;
        return {};
      }
    }
    const size_t before = window_.size();
    window_.resize(before + step);
    std::span<char> out = std::span(window_).subspan(before);
    const auto ended = inflater_->inflate(pending_, out);
    window_.resize(window_.size() - out.size());
    // Data after a complete stream that isn't another stream is padding.
    if (!ended && is_between_streams_ && has_stream_)
      is_at_end_ = true;
    else if (!ended)
      return std::unexpected(ended.error());
    is_between_streams_ = ended.value_or(true);
    has_stream_ = true;
    return {};
  }

  PlainSource file_;
  const Compression compression_;
  const TarHeaders headers_;
  const Range packed_;
  std::optional<int64_t> next_header_;  // Unset if the data isn't a tar archive.
  std::pair<int64_t, int64_t> zeros_;   // The start and end offsets of the last tar header.
  std::unique_ptr<Inflater> inflater_;
  std::string window_;  // The decompressed data from `window_begin_` on.
  int64_t window_begin_ = 0;
  int64_t kept_behind_ = 0;
  std::vector<char> input_;
  std::span<char> pending_;  // The input that hasn't been decompressed yet.
  int64_t file_position_ = 0;
  bool is_at_end_ = false;
  bool is_between_streams_ = true;
  bool has_stream_ = false;
};

}  // namespace

std::unique_ptr<ByteSource> ByteSource::create(int descriptor, Compression compression,
                                               TarHeaders headers, Range packed) {
  if (compression == Compression::none) return std::make_unique<PlainSource>(descriptor);
  return std::make_unique<CompressedSource>(descriptor, compression, headers, packed);
}

}  // namespace alloy::file_tail
