// Whatever the GraphQL request, reading and answering it ends, and an error has a reason and a
// place inside.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/error.h"
#include "services/graphql/api.h"
#include "text/graphql/parser.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::graphql;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto document = parse_document(text);
  if (!document) {
    const QueryError& error = document.error();
    ASSERT(!error.message.empty());
    ASSERT(error.place.line >= 1 && error.place.line <= size + 1);
    ASSERT(error.place.column >= 1 && error.place.column <= size + 1);
  }
  const Answer answer =
      answer_api_request({.query = std::string(text), .variables = R"({"id":"x"})"}, ProgramView(),
                         alloy::real_clock());
  ASSERT(answer.status == 200 || answer.status == 422);
  ASSERT(document.has_value() || answer.status == 422);
  if (const auto type = parse_type(text)) {
    const auto again = parse_type(type->text());
    ASSERT(again.has_value() && again->text() == type->text());
  }
  return 0;
}
