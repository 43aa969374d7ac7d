// One name for all statements that differ only in values, as PostgreSQL's own parser sees them.
#include <pg_query.h>

#include "base/system/dynamic_library.h"
#include "components/database_observability/postgres/collectors.h"

namespace alloy::database_observability::postgres {
namespace {

struct Parser {
  explicit Parser(const DynamicLibrary& loaded) : file(loaded) {
    file.symbol("pg_query_scan");  // Library versions without it return other results.
  }

  const DynamicLibrary& file;
  decltype(&pg_query_fingerprint) fingerprint = file["pg_query_fingerprint"];
  decltype(&pg_query_free_fingerprint_result) free_result =
      file["pg_query_free_fingerprint_result"];
};

// Debian has the parser of PostgreSQL 15. A newer one is taken if it is installed by the plain
// name.
Result<Parser> load_parser() {
  static const DynamicLibrary newest("libpg_query.so");
  static const DynamicLibrary packaged("libpg_query.so.1504.0");
  std::optional<Parser> parser;
  if (newest.load([&] { parser.emplace(newest); })) return *parser;
  TRY(packaged.load([&] { parser.emplace(packaged); }));
  return *parser;
}

const Result<Parser>& parser() {
  static const Result<Parser> loaded = load_parser();
  return loaded;
}

}  // namespace

Result<> check_parser() {
  if (!parser()) return std::unexpected(parser().error());
  return {};
}

std::string fingerprint_of(const std::string& statement) {
  // The library recurses for each UNION and each operator, without a limit for some of them.
  constexpr size_t statement_bytes_max = 256 << 10;
  if (!parser() || statement.size() > statement_bytes_max) return "";
  const Parser& library = *parser();
  const PgQueryFingerprintResult result = library.fingerprint(statement.c_str());
  std::string text =
      result.error == nullptr && result.fingerprint_str != nullptr ? result.fingerprint_str : "";
  library.free_result(result);
  return text;
}

}  // namespace alloy::database_observability::postgres
