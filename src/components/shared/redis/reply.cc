#include "components/shared/redis/reply.h"

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "text/number_text.h"

namespace alloy::redis {
namespace {

constexpr size_t line_size_max = 64 << 10;
// These limits apply to a whole reply. The byte limit equals Redis's own limit for a string.
constexpr size_t answer_bytes_max = 512 << 20;
constexpr size_t items_max = 4'000'000;
constexpr size_t depth_max = 32;

}  // namespace

std::optional<double> Reply::number() const {
  if (kind != Kind::text && kind != Kind::number) return std::nullopt;
  return parse_double(text);
}

const Reply* Reply::find(std::string_view name) const {
  for (size_t i = 0; i + 1 < items.size(); i += 2)
    if (items[i].text == name) return &items[i + 1];
  return nullptr;
}

// A value is copied several times on its way to a page.
size_t ReplyReader::bytes_max() {
  return bytes_of_share({.parts = 6, .bytes_max = answer_bytes_max});
}

Result<std::optional<ReplyReader::Open>> ReplyReader::element() {
  if (at_ > bytes_max()) return fail("an answer of Redis is too large");
  const size_t end = buffer_.find("\r\n", at_);
  if (end == buffer_.npos) {
    if (buffer_.size() - at_ > line_size_max)
      return fail("not an answer of Redis: a line is too long");
    return std::nullopt;
  }
  if (end == at_) return fail("not an answer of Redis: an empty line");
  const char type = buffer_[at_];
  const std::string_view rest = std::string_view(buffer_).substr(at_ + 1, end - at_ - 1);
  Open element;
  const auto simple = [&](Reply::Kind kind) {
    element.reply.kind = kind;
    element.reply.text = rest;
    at_ = end + 2;
    return element;
  };
  if (type == '+') return simple(Reply::Kind::text);
  if (type == '-') return simple(Reply::Kind::error);
  if (type == ':') return simple(Reply::Kind::number);
  const auto count = parse_integer(rest);
  if ((type != '$' && type != '*') || !count) return fail("not an answer of Redis");
  if (*count < -1) return fail("not an answer of Redis: a negative size");
  if (*count == -1) return simple(Reply::Kind::null);
  const auto size = static_cast<size_t>(*count);
  if (type == '*') {
    const size_t allowed =
        bytes_of_share({.parts = 2, .bytes_max = items_max * sizeof(Reply)}) / sizeof(Reply);
    if (size > allowed - items_ || open_.size() >= depth_max)
      return fail("an answer of Redis is too large");
    element.reply.kind = Reply::Kind::array;
    element.missing = size;
    items_ += size;
    at_ = end + 2;
    return element;
  }
  if (at_ + size > bytes_max()) return fail("an answer of Redis is too large");
  if (buffer_.size() - end - 2 < size + 2) return std::nullopt;
  element.reply.kind = Reply::Kind::text;
  element.reply.text = buffer_.substr(end + 2, size);
  at_ = end + 2 + size + 2;
  return element;
}

Result<std::optional<Reply>> ReplyReader::next() {
  while (true) {
    TRY(std::optional<Open> found, element());
    if (!found) return std::nullopt;
    if (found->missing > 0) {
      open_.push_back(*std::move(found));
      continue;
    }
    Reply done = std::move(found->reply);
    bool is_whole = open_.empty();
    while (!is_whole) {
      Open& outer = open_.back();
      outer.reply.items.push_back(std::exchange(done, {}));
      if (--outer.missing > 0) break;
      done = std::move(outer.reply);
      open_.pop_back();
      is_whole = open_.empty();
    }
    if (!is_whole) continue;
    buffer_.erase(0, std::exchange(at_, 0));
    items_ = 0;
    return done;
  }
}

Info read_info(std::string_view text) {
  Info info;
  for (std::string_view line : split(text, '\n')) {
    line = trim(line, "\r ");
    const size_t colon = line.find(':');
    if (line.starts_with('#') || colon == line.npos) continue;
    info.insert_or_assign(std::string(line.substr(0, colon)), std::string(line.substr(colon + 1)));
  }
  return info;
}

std::string write_command(const std::vector<std::string>& words) {
  std::string out = fmt::format("*{}\r\n", words.size());
  for (const std::string& word : words)
    fmt::format_to(std::back_inserter(out), "${}\r\n{}\r\n", word.size(), word);
  return out;
}

}  // namespace alloy::redis
