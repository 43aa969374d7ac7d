// Common functions for the responses below /api/v1/: JSON, errors as JSON, and lists in pages.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "net/http/http_message.h"
#include "services/http/http_router.h"
#include "services/pages/json_writer.h"
#include "signals/labels.h"

namespace alloy::pages {

// Deferred parts of the JSON are sent in pieces, as fast as the client reads and until `stop`.
net::ServerResponse json_answer(JsonWriter& json, const StopToken& stop = {});
// Returns a response with the body {"error": "…"}.
net::ServerResponse error_answer(int status, std::string_view message);
// Wraps a finished response in a task, for handlers.
Task<net::ServerResponse> ready(net::ServerResponse response);

// Reads an integer parameter of a URL. Errors name it. If it is missing, the result is the
// fallback, or an error if there is none.
Result<uint64_t> number_parameter(std::string_view query, std::string_view name,
                                  std::optional<uint64_t> fallback = {}, int base = 10);

// Writes the labels as an object: {"job": "shop", …}.
void write_labels(JsonWriter& json, const LabelSet& labels);

// The requested part of a list: ?q=words&offset=100&limit=100.
struct ListQuery {
  std::string words;  // An item must contain all these words, ignoring case.
  size_t offset = 0;
  size_t limit = 100;
  // Rewrites the answer before it is shown. A search must not reveal the text that this hides.
  std::function<std::string(std::string)> restate = nullptr;
  // A stop cuts the list short, so json_answer() must get the same token.
  StopToken stop = {};

  // Parses a URL query. Errors name the invalid parameter.
  static Result<ListQuery> parse(std::string_view query,
                                 std::function<std::string(std::string)> restate = nullptr,
                                 StopToken stop = {});

  bool matches(std::string_view text) const;
};

// Writes {"total": …, "offset": …, "items": […]}: those of the list that match, as far as they are
// on the page. `text_of` says what is searched, `write` writes one item.
template <class List, class TextOf, class Write>
void write_list(JsonWriter& json, const List& list, const ListQuery& query, TextOf text_of,
                Write write) {
  size_t total = 0;
  json.open('{').key("items").open('[');
  for (const auto& item : list) {
    if (query.stop.stop_requested()) break;
    if (!query.words.empty() && !query.matches(text_of(item))) continue;
    if (total >= query.offset && total - query.offset < query.limit) write(json, item);
    ++total;
  }
  json.close(']').key("offset").count(query.offset).key("total").count(total).close('}');
}

// Defers writing a copy of the item until the client has read the preceding output.
template <class Item, class Write>
void write_later(JsonWriter& json, Item item, Write write) {
  json.later([item = std::move(item), write = std::move(write)](JsonWriter& out) {
    write(out, item);
    return false;
  });
}

}  // namespace alloy::pages
