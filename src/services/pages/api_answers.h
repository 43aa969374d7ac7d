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

// The parts that are written later leave in pieces, as fast as the client reads and until `stop`.
net::ServerResponse json_answer(JsonWriter& json, const StopToken& stop = {});
// {"error": "…"}
net::ServerResponse error_answer(int status, std::string_view message);
// An answer that is there already, for a handler.
Task<net::ServerResponse> ready(net::ServerResponse response);

// A whole number among the parameters of a URL. The error names it; missing, it is the fallback, or
// an error without one.
Result<uint64_t> number_parameter(std::string_view query, std::string_view name,
                                  std::optional<uint64_t> fallback = {}, int base = 10);

// {"job": "shop", …}
void write_labels(JsonWriter& json, const LabelSet& labels);

// The requested part of a list: ?q=words&offset=100&limit=100.
struct ListQuery {
  std::string words;  // All of them have to occur, in any case of letters.
  size_t offset = 0;
  size_t limit = 100;
  // It changes the answer before it is shown. A search mustn't tell what it hides.
  std::function<std::string(std::string)> restate = nullptr;
  // It ends the list early, so json_answer() needs it too.
  StopToken stop = {};

  // Errors name the parameter.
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

// Lets `write` write its own copy of the item when the client has read what comes before it.
template <class Item, class Write>
void write_later(JsonWriter& json, Item item, Write write) {
  json.later([item = std::move(item), write = std::move(write)](JsonWriter& out) {
    write(out, item);
    return false;
  });
}

}  // namespace alloy::pages
