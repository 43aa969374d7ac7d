#include "components/otelcol/shared/bulk/bulk_answer.h"

#include <fmt/format.h>

#include "base/text.h"
#include "text/json_document.h"

namespace alloy::otelcol {
namespace {

BulkResult bulk_result_of(const JsonNode& item) {
  const int64_t status = item["status"].integer();
  if (status >= 200 && status < 300) return {.status = status};
  const std::string_view type = item["error"]["type"].text();
  const std::string_view reason = item["error"]["reason"].text();
  const std::string_view cause = item["error"]["caused_by"]["reason"].text();
  // An index is blocked while its disk is full. An operator may reopen a closed one, or make room
  // for further shards.
  const bool is_temporary = status < 400 || status == 408 || status == 429 || status >= 500 ||
                            type == "cluster_block_exception" || type == "index_closed_exception" ||
                            (type == "validation_exception" && reason.contains("shards open"));
  return {.fate = is_temporary ? BulkResult::Fate::try_again : BulkResult::Fate::refused,
          .status = status,
          .problem = fmt::format("status {}, {}: {}{}{}", status, abridged(type), abridged(reason),
                                 cause.empty() ? "" : ": ", abridged(cause))};
}

}  // namespace

Result<std::vector<BulkResult>> read_bulk_answer(std::string_view body, size_t count) {
  TRY(const auto document, JsonDocument::parse(body));
  std::vector<BulkResult> results;
  for (const JsonNode item : document.root()["items"].elements())
    for (const auto& [action, result] : item.members()) results.push_back(bulk_result_of(result));
  TRY(document.check());
  if (results.size() == count) return results;
  return fail(fmt::format("it has {} results for {} documents", results.size(), count));
}

}  // namespace alloy::otelcol
