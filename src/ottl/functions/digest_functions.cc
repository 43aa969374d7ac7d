// Converters that hash, encode and decode, and those that make ids.
#include <algorithm>
#include <random>

#include <fmt/format.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/formats/uuid.h"
#include "ottl/function.h"
#include "ottl/text/character_set.h"
#include "ottl/text/murmur.h"
#include "text/base64.h"
#include "text/digest.h"

namespace alloy::ottl {
namespace {

template <std::string (*digest)(std::string_view)>
Result<Value> hashed(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  return made_text(digest(text), context);
}

std::string murmur3_hex(std::string_view text) {
  return fmt::format("{:08x}", __builtin_bswap32(murmur3(text)));
}
std::string murmur3_128_hex(std::string_view text) {
  const auto [first, second] = murmur3_128(text);
  return fmt::format("{:016x}{:016x}", __builtin_bswap64(first), __builtin_bswap64(second));
}
std::string xxh3_hex(std::string_view text) {
  return fmt::format("{:016x}", XXH3_64bits(text.data(), text.size()));
}
std::string xxh128_hex(std::string_view text) {
  const XXH128_hash_t hash = XXH3_128bits(text.data(), text.size());
  return fmt::format("{:016x}{:016x}", hash.high64, hash.low64);
}

// FNV-1a of 64 bits (RFC 9923).
Result<Value> fnv(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  uint64_t hash = 0xcbf29ce484222325U;
  for (const char c : text) {
    hash ^= static_cast<unsigned char>(c);
    hash *= 0x100000001b3U;
  }
  return Value::integer(static_cast<int64_t>(hash));
}

struct Base64Variant {
  std::string_view name;
  Base64Alphabet alphabet;
  bool is_padded;
};
constexpr Base64Variant variants[] = {{"base64", Base64Alphabet::standard, true},
                                      {"base64-raw", Base64Alphabet::standard, false},
                                      {"base64-url", Base64Alphabet::url, true},
                                      {"base64-raw-url", Base64Alphabet::url, false}};

const Base64Variant* find_variant(std::string_view name) {
  const auto* found = std::ranges::find(variants, name, &Base64Variant::name);
  return found == std::end(variants) ? nullptr : found;
}

Result<Value> base64_encode(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  std::string_view name = "base64";
  if (call.has(1)) {
    TRY(name, call.text(1, context));
  }
  const Base64Variant* variant = find_variant(name);
  if (variant == nullptr) return fail(fmt::format("unsupported base64 variant: {}", name));
  std::string encoded = encode_base64(text, variant->alphabet);
  if (!variant->is_padded) encoded.erase(std::min(encoded.find('='), encoded.size()));
  return made_text(encoded, context);
}

Result<std::string> decode_variant(std::string_view text, const Base64Variant& variant) {
  if (variant.is_padded) return decode_base64(text, variant.alphabet);
  if (text.contains('=')) return fail("padding in base64 without padding");
  std::string padded(text);
  std::erase_if(padded, [](char c) { return c == '\r' || c == '\n'; });
  if (padded.size() % 4 == 1) return fail("the base64 ends too early");
  padded.append((4 - padded.size() % 4) % 4, '=');
  return decode_base64(padded, variant.alphabet);
}

Result<Value> base64_decode(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const std::string decoded, decode_variant(text, variants[0]));
  return made_text(decoded, context);
}

Result<Value> decode(const Call& call, Context& context) {
  TRY(const std::string_view data, call.data(0, context));
  TRY(const std::string_view encoding, call.text(1, context));
  const Base64Variant* variant = find_variant(encoding);
  TRY(const std::string decoded,
      variant ? decode_variant(data, *variant) : decode_characters(data, encoding));
  return made_text(decoded, context);
}

Result<std::shared_ptr<const void>> check_encoding(const Call& call) {
  const auto encoding = call.constant_text(1);
  if (!encoding || find_variant(*encoding) != nullptr) return nullptr;
  TRY(decode_characters("", *encoding));
  return nullptr;
}

Result<Value> uuid(const Call&, Context& context) { return made_text(random_uuid(), context); }

Result<Value> uuid_7(const Call&, Context& context) {
  return made_text(timed_uuid(context.clock.wall()), context);
}

}  // namespace

std::span<const Function> digest_functions() {
  static constexpr Function functions[] = {
      {"FNV", "target:text", fnv},
      {"MD5", "target:text", hashed<md5_hex>},
      {"SHA1", "target:text", hashed<sha1_hex>},
      {"SHA256", "target:text", hashed<sha256_hex>},
      {"SHA512", "target:text", hashed<sha512_hex>},
      {"Murmur3Hash", "target:text", hashed<murmur3_hex>},
      {"Murmur3Hash128", "target:text", hashed<murmur3_128_hex>},
      {"XXH3", "target:text", hashed<xxh3_hex>},
      {"XXH128", "target:text", hashed<xxh128_hex>},
      {"Base64Encode", "target:text variant?:text", base64_encode},
      {"Base64Decode", "target:text", base64_decode},
      {"Decode", "target:data encoding:text", decode, check_encoding},
      {"UUID", "", uuid},
      {"UUIDv7", "", uuid_7}};
  return functions;
}

}  // namespace alloy::ottl
