// Digests and encodings: Alloy's Hash and Sha2Hash, and sprig's.
#include <algorithm>

#include <zlib.h>

#include "text/base64.h"
#include "text/digest.h"
#include "text/template/convert.h"
#include "text/template/functions.h"

namespace alloy::go_template {
namespace {

constexpr std::string_view base32_alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
constexpr unsigned base32_bits = 5;
constexpr size_t base32_group = 8;  // Padding fills the last group of letters.

bool sha1(Arguments in, Value& out, Failure&) { return give(sha1_hex(in[0].as_text()), out); }
bool sha256(Arguments in, Value& out, Failure&) { return give(sha256_hex(in[0].as_text()), out); }
bool sha512(Arguments in, Value& out, Failure&) { return give(sha512_hex(in[0].as_text()), out); }
bool salted_sha3(Arguments in, Value& out, Failure&) {
  return give(sha3_256_hex(in[0].as_text() + in[1].as_text()), out);
}
bool salted_sha2(Arguments in, Value& out, Failure&) {
  return give(sha256_hex(in[0].as_text() + in[1].as_text()), out);
}

bool adler32_sum(Arguments in, Value& out, Failure&) {
  const std::string& text = in[0].as_text();
  const auto* bytes = reinterpret_cast<const Bytef*>(text.data());
  return give(std::to_string(::adler32_z(1, bytes, text.size())), out);
}

std::string encode_base32(std::string_view bytes) {
  std::string text;
  uint32_t open = 0;
  unsigned count = 0;
  for (const char byte : bytes) {
    open = open << 8 | static_cast<unsigned char>(byte);
    count += 8;
    while (count >= base32_bits) {
      count -= base32_bits;
      text += base32_alphabet[open >> count & ((1U << base32_bits) - 1)];
    }
  }
  if (count > 0) text += base32_alphabet[open << (base32_bits - count) & ((1U << base32_bits) - 1)];
  while (text.size() % base32_group != 0) text += '=';
  return text;
}

// Returns the decoded bytes, or else the error message, as the original Go functions do.
std::string decode_base32(std::string_view text) {
  std::string bytes;
  uint32_t open = 0;
  unsigned count = 0;
  size_t letters = 0;
  const auto wrong = [](size_t place) {
    return "illegal base32 data at input byte " + std::to_string(place);
  };
  size_t i = 0;
  for (; i < text.size() && text[i] != '='; ++i) {
    if (text[i] == '\n' || text[i] == '\r') continue;
    const size_t value = base32_alphabet.find(text[i]);
    if (value == std::string_view::npos) return wrong(i);
    open = open << base32_bits | static_cast<uint32_t>(value);
    count += base32_bits;
    ++letters;
    if (count >= 8) {
      count -= 8;
      bytes += static_cast<char>(open >> count & 255);
    }
  }
  size_t padding = 0;
  for (size_t p = i; p < text.size(); ++p) {
    if (text[p] == '\n' || text[p] == '\r') continue;
    if (text[p] != '=') return wrong(p);
    ++padding;
  }
  // Leftover bits mean that a letter is missing; the padding fills the group.
  if ((letters + padding) % base32_group != 0 || padding >= base32_group || count >= base32_bits) {
    return wrong(i - std::min(i, letters % base32_group));
  }
  return bytes;
}

bool base64_encode(Arguments in, Value& out, Failure&) {
  return give(encode_base64(in[0].as_text(), Base64Alphabet::standard), out);
}
bool base64_decode(Arguments in, Value& out, Failure&) {
  auto bytes = decode_base64(in[0].as_text(), Base64Alphabet::standard);
  return give(bytes ? *std::move(bytes) : bytes.error().message(), out);
}
bool base32_encode(Arguments in, Value& out, Failure&) {
  return give(encode_base32(in[0].as_text()), out);
}
bool base32_decode(Arguments in, Value& out, Failure&) {
  return give(decode_base32(in[0].as_text()), out);
}

}  // namespace

const Function encoding_functions[] = {
    {"Hash", "ss", salted_sha3},
    {"Sha2Hash", "ss", salted_sha2},
    {"adler32sum", "s", adler32_sum},
    {"b32dec", "s", base32_decode},
    {"b32enc", "s", base32_encode},
    {"b64dec", "s", base64_decode},
    {"b64enc", "s", base64_encode},
    {"sha1sum", "s", sha1},
    {"sha256sum", "s", sha256},
    {"sha512sum", "s", sha512},
    {},
};

}  // namespace alloy::go_template
