#include "net/http/whole_gzip_decoder.h"

#include "net/gzip/member.h"

namespace alloy::net {
namespace {

// A larger body is decoded as a stream, so that the limit of the sink ends an endless one.
constexpr size_t collected_bytes_max = 4 << 20;
// Deflate can't compress better than this, so a larger size in the trailer is wrong.
constexpr size_t compression_ratio_max = 1032;

// Any unusual body is passed to the streaming decoder, which decodes it or reports the error.
class WholeGzipDecoder final : public ContentDecoder {
 public:
  Result<> decode(std::string_view piece, BodySink& sink) override {
    sink_ = &sink;
    if (!stream_ && collected_.size() + piece.size() > collected_bytes_max) TRY(begin_stream());
    if (stream_) return stream_->decode(piece, sink);
    collected_ += piece;
    return {};
  }

  Result<> finish() override {
    if (stream_) return stream_->finish();
    TRY(const bool is_done, decode_at_once());
    if (is_done) return {};
    TRY(begin_stream());
    return stream_->finish();
  }

  void reset() override {
    collected_.clear();
    stream_.reset();
  }

 private:
  Result<> begin_stream() {
    stream_ = make_gzip_decoder();
    if (collected_.empty()) return {};
    return stream_->decode(std::exchange(collected_, {}), *sink_);
  }

  // Returns false, with nothing written, if the body needs the streaming decoder.
  Result<bool> decode_at_once() {
    if (collected_.size() < gzip_member_bytes_min) return false;
    const size_t size = size_in_gzip_trailer(collected_);
    if (size > sink_->room() || size / compression_ratio_max > collected_.size()) return false;
    bool is_done = false;
    TRY(sink_->write_with(size, [&](char* out, size_t) {
      std::string_view rest = collected_;
      is_done = inflate_gzip_member(rest, {out, size}) == size && rest.empty();
      return is_done ? size : 0;
    }));
    return is_done;
  }

  std::string collected_;
  BodySink* sink_ = nullptr;  // Set when the first piece arrives.
  std::unique_ptr<ContentDecoder> stream_;
};

}  // namespace

std::unique_ptr<ContentDecoder> make_whole_gzip_decoder() {
  return std::make_unique<WholeGzipDecoder>();
}

}  // namespace alloy::net
