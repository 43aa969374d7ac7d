#include "components/otelcol/processor/tail_sampling/phrase_book.h"

#include <algorithm>
#include <cstring>
#include <random>
#include <utility>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "signals/otlp/byte_writer.h"
#include "signals/otlp/first_field.h"

namespace alloy::otelcol::tail_sampling {
namespace {

// The short form is a list of codes. One below phrases_max is the number of a phrase. Any other is
// phrases_max plus the number of plain bytes that follow it.
using PhraseCode = uint16_t;
constexpr size_t plain_run_max = UINT16_MAX - PhraseBook::phrases_max;

// Span ids, times and numbers are too short to become phrases.
constexpr size_t phrase_bytes_min = 12;
constexpr size_t phrase_bytes_max = 4 << 10;

}  // namespace

class PhraseBook::Shortener {
 public:
  // `out` has room for the worst case.
  Shortener(PhraseBook& book, char* out) : book_(book), out_(out) {}

  // Returns the end of the output.
  char* write(std::string_view encoded) {
    unwritten_ = encoded.data();
    replace_fields<0>(encoded);
    write_plain_until(encoded.data() + encoded.size());
    return out_;
  }

 private:
  // These fields lead from a request to its resources, to their scopes, and to their spans.
  static constexpr std::array<uint32_t, 3> way_to_spans = {1, 2, 2};

  template <size_t depth>
  void replace_fields(std::string_view message) {
    const char* const end = message.data() + message.size();
    for (const char* at = message.data(); at != end;) {
      const otlp::FoundField field = otlp::first_field(at, end);
      if (field.end == nullptr) return;
      const std::string_view whole(std::exchange(at, field.end), field.end);
      if (whole.size() < phrase_bytes_min) continue;
      if constexpr (depth == way_to_spans.size()) {
        // Trace ids repeat too, but would soon fill the dictionary.
        if (field.number != otlp::SpanField::trace_id) replace(whole);
      } else if (field.number == way_to_spans[depth]) {
        replace_fields<depth + 1>(field.bytes());
      } else {
        replace(whole);
      }
    }
  }

  [[gnu::flatten, gnu::always_inline]] void replace(std::string_view field) {
    if (field.size() > phrase_bytes_max) return;
    const uint64_t hash = XXH3_64bits_withSeed(field.data(), field.size(), book_.seed_);
    const auto known = book_.numbers_.find(hash);
    if (known == book_.numbers_.end()) return book_.learn(field, hash);
    if (book_.phrases_[known->second] != field) return;
    write_plain_until(field.data());
    write_code(known->second);
    unwritten_ += field.size();
  }

  void write_plain_until(const char* end) {
    while (unwritten_ != end) {
      const size_t size = std::min(static_cast<size_t>(end - unwritten_), plain_run_max);
      write_code(static_cast<PhraseCode>(phrases_max + size));
      out_ = std::copy_n(unwritten_, size, out_);
      unwritten_ += size;
    }
  }
  void write_code(PhraseCode code) {
    std::memcpy(out_, &code, sizeof code);
    out_ += sizeof code;
  }

  PhraseBook& book_;
  char* out_;
  const char* unwritten_ = nullptr;
};

PhraseBook::PhraseBook() : seed_(std::random_device()()) {}

void PhraseBook::shorten(std::string_view encoded, std::string& out) {
  // Phrase codes never grow the output, so only long literal stretches need extra room.
  const size_t codes_max = encoded.size() / plain_run_max + 1;
  otlp::ByteWriter writer(out);
  char* const room = writer.room(encoded.size() + codes_max * sizeof(PhraseCode));
  writer.advance_to(Shortener(*this, room).write(encoded));
}

[[gnu::noinline]] void PhraseBook::learn(std::string_view field, uint64_t hash) {
  const auto mark = static_cast<uint32_t>(hash >> 32);
  if (is_full() || std::exchange(seen_once_[hash % seen_once_.size()], mark) != mark) return;
  phrases_.push_back(texts_.keep(field));
  numbers_.emplace(hash, static_cast<uint16_t>(phrases_.size() - 1));
}

Result<> PhraseBook::expand(std::string_view shortened, size_t size, std::string& out) const {
  constexpr auto broken = "shortened spans are broken";
  otlp::ByteWriter writer(out);
  char* at = writer.room(size);
  const char* const end = at + size;
  for (PhraseCode code = 0; shortened.size() >= sizeof code;) {
    std::memcpy(&code, shortened.data(), sizeof code);
    shortened.remove_prefix(sizeof code);
    std::string_view bytes;
    if (code < phrases_.size()) {
      bytes = phrases_[code];
    } else if (code > phrases_max) {
      bytes = shortened.substr(0, code - phrases_max);
      shortened.remove_prefix(bytes.size());
    }
    if (bytes.empty() || bytes.size() > static_cast<size_t>(end - at)) return fail(broken);
    at = otlp::ByteWriter::write(at, bytes);
  }
  if (at != end || !shortened.empty()) return fail(broken);
  writer.advance_to(at);
  return {};
}

}  // namespace alloy::otelcol::tail_sampling
