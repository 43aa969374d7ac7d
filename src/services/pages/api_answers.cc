#include "services/pages/api_answers.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/memory/memory_ceiling.h"
#include "base/text.h"
#include "services/http/served_page.h"

namespace alloy::pages {
namespace {

constexpr size_t limit_max = 1000;
// Each word is looked for in each item.
constexpr ptrdiff_t search_words_max = 32;
constexpr size_t search_bytes_max = 2 << 10;

Result<std::string> next_piece_of(JsonWriter& json, const StopToken& stop) {
  if (stop.stop_requested()) return fail("the request was stopped");
  // The request's memory ceiling only covers the first pieces, so each piece gets its own.
  TRY(std::string piece, under_ceiling(4 * JsonWriter::bytes_max, [&] { return json.take(); }));
  if (piece.size() <= JsonWriter::bytes_max) return piece;
  return fail("the answer, or one item of it, would have more than 128 MiB");
}

}  // namespace

net::ServerResponse json_answer(JsonWriter& json, const StopToken& stop) {
  net::ServerResponse response{.compress = true};
  if (json.is_whole()) {
    auto body = next_piece_of(json, stop);
    if (!body) return error_answer(500, body.error().message());
    response.body = *std::move(body);
    response.headers.set("Content-Type", "application/json");
  } else {
    const auto rest = std::make_shared<JsonWriter>(std::move(json));
    response = answer_in_pieces(
        "application/json", [rest, stop] { return next_piece_of(*rest, stop); },
        rest->kept_bytes());
    if (response.status != 200) return error_answer(response.status, trim(response.body));
  }
  response.headers.set("Cache-Control", "no-store");
  return response;
}

net::ServerResponse error_answer(int status, std::string_view message) {
  JsonWriter json;
  json.open('{').key("error").text(message).close('}');
  net::ServerResponse response = json_answer(json);
  response.status = status;
  return response;
}

Task<net::ServerResponse> ready(net::ServerResponse response) { co_return response; }

void write_labels(JsonWriter& json, const LabelSet& labels) {
  json.open('{');
  for (size_t i = 0; i < labels.size(); ++i) json.key(labels[i].name).text(labels[i].value);
  json.close('}');
}

Result<uint64_t> number_parameter(std::string_view query, std::string_view name,
                                  std::optional<uint64_t> fallback, int base) {
  const auto text = query_parameter(query, name);
  if (!text && fallback) return *fallback;
  uint64_t value = 0;
  const std::string digits = text.value_or("");
  const char* end = digits.data() + digits.size();
  const auto [at, error] = std::from_chars(digits.data(), end, value, base);
  if (error != std::errc() || at != end) return fail(fmt::format("{} must be a number", name));
  return value;
}

Result<ListQuery> ListQuery::parse(std::string_view query,
                                   std::function<std::string(std::string)> restate,
                                   StopToken stop) {
  ListQuery out{.words = query_parameter(query, "q").value_or(""),
                .restate = std::move(restate),
                .stop = std::move(stop)};
  if (out.words.size() > search_bytes_max || std::ranges::count(out.words, ' ') >= search_words_max)
    return fail("q can have 32 words and 2 KiB at most");
  std::ranges::transform(out.words, out.words.begin(), ascii::to_lower);
  TRY(out.offset, number_parameter(query, "offset", out.offset));
  TRY(out.limit, number_parameter(query, "limit", out.limit));
  out.limit = std::min(out.limit, limit_max);
  return out;
}

bool ListQuery::matches(std::string_view text) const {
  std::string shown;
  std::string wanted = words;
  if (restate) {
    append_json_string(shown, text);
    shown = restate(std::move(shown));
    text = shown;
    wanted.clear();
    append_json_string(wanted, words);
    wanted = wanted.substr(1, wanted.size() - 2);
  }
  return std::ranges::all_of(split(wanted, ' '), [&](std::string_view word) {
    return !std::ranges::search(text, word, {}, ascii::to_lower).empty() || word.empty();
  });
}

}  // namespace alloy::pages
