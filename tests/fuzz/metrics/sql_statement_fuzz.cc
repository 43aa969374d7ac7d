// Statements that others send to a database, and lines of its log.
#include <cstddef>
#include <cstdint>

#include "components/database_observability/postgres/server_log.h"
#include "components/database_observability/shared/statement_text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::database_observability;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const Dialect dialect : {Dialect::mysql, Dialect::postgres, Dialect::sql_server}) {
    for (const std::string& table : tables_of(text, dialect)) ASSERT(!table.empty());
    ASSERT(redact(text, dialect).size() <= size);
    (void)has_reserved_word(text, dialect);
    (void)remove_comments(text, dialect);
  }
  (void)traceparent_of(text);
  (void)normalize_condition(text);
  (void)postgres::read_log_line(text, *alloy::TimeZone::utc());
  return 0;
}
