// MurmurHash3 (github.com/aappleby/smhasher), seed 0, in its forms for 32 and, on 64-bit machines,
// for 128 bits.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

namespace alloy::ottl {

uint32_t murmur3(std::string_view text);
std::pair<uint64_t, uint64_t> murmur3_128(std::string_view text);

}  // namespace alloy::ottl
