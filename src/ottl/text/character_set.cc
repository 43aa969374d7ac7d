#include "ottl/text/character_set.h"

#include <cerrno>
#include <iconv.h>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/formats/unicode.h"

namespace alloy::ottl {
namespace {

constexpr std::string_view replacement = "\xef\xbf\xbd";

class Converter {
 public:
  explicit Converter(const std::string& encoding)
      : handle_(iconv_open("UTF-8", encoding.c_str())) {}
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;
  ~Converter() {
    if (is_known()) iconv_close(handle_);
  }
  bool is_known() const { return handle_ != reinterpret_cast<iconv_t>(-1); }

  std::string convert(std::string_view bytes) const {
    std::string out;
    char* next = const_cast<char*>(bytes.data());  // iconv() doesn't modify its input.
    size_t left = bytes.size();
    while (left > 0) {
      char buffer[1024];
      char* end = buffer;
      size_t room = sizeof buffer;
      const size_t result = iconv(handle_, &next, &left, &end, &room);
      out.append(buffer, end);
      if (result != static_cast<size_t>(-1) || errno == E2BIG) continue;
      out += replacement;
      if (errno == EINVAL) break;  // The text ends within a character.
      ++next;
      --left;
    }
    return out;
  }

 private:
  iconv_t handle_;
};

}  // namespace

Result<std::string> decode_characters(std::string_view bytes, std::string_view encoding) {
  std::string name = ascii::lower(encoding);
  for (const std::string_view alias : {"", "utf-8", "utf8", "ascii", "us-ascii"}) {
    if (name == alias) return valid_utf8(bytes);
  }
  for (const std::string_view alias : {"nop", "utf-8-raw", "utf8-raw"}) {
    if (name == alias) return std::string(bytes);
  }
  // A byte order mark doesn't decide: it is part of the text, as in Grafana Alloy.
  if (name == "utf-16" || name == "utf16") name = "utf-16le";
  // A slash would begin options of iconv().
  const Converter converter(name.contains('/') ? "?" : name);
  if (!converter.is_known()) return fail(fmt::format("unsupported encoding '{}'", encoding));
  return converter.convert(bytes);
}

}  // namespace alloy::ottl
