#include "components/database_observability/shared/statement_text.h"

#include <doctest/doctest.h>

namespace alloy::database_observability {
namespace {

using Tables = std::vector<std::string>;

TEST_CASE("the tables of a statement are found in all dialects") {
  CHECK(tables_of("SELECT c.city FROM orders o JOIN customers c ON c.id = o.customer_id",
                  Dialect::postgres) == Tables{"orders", "customers"});
  CHECK(tables_of("INSERT INTO `blog` . `posts` ( `title` ) VALUES (...)", Dialect::mysql) ==
        Tables{"blog.posts"});
  CHECK(tables_of("SELECT $2 FROM ONLY \"public\".\"customers\" x FOR KEY SHARE OF x",
                  Dialect::postgres) == Tables{"public.customers"});
  CHECK(tables_of("SELECT * FROM [dbo].[a] AS x, b y, c", Dialect::sql_server) ==
        Tables{"dbo.a", "b", "c"});
  CHECK(tables_of("INSERT INTO wide SELECT i FROM generate_series(1, 2) i", Dialect::postgres) ==
        Tables{"wide"});
  CHECK(tables_of("WITH recent AS (SELECT * FROM orders) SELECT * FROM recent",
                  Dialect::postgres) == Tables{"orders"});
  CHECK(tables_of("UPDATE churn SET n = n + 1 -- FROM nothing\n", Dialect::postgres) ==
        Tables{"churn"});
  CHECK(tables_of("SELECT 'FROM x', now()", Dialect::postgres).empty());
  CHECK(tables_of("", Dialect::postgres).empty());
}

TEST_CASE("values are taken out of statements") {
  CHECK(redact("SELECT * FROM t1 WHERE a = 'it''s' AND b > 1.5 AND c = $1", Dialect::postgres) ==
        "SELECT * FROM t1 WHERE a = ? AND b > ? AND c = $1");
  CHECK(redact("SELECT 'no end", Dialect::postgres) == "SELECT ?");
}

TEST_CASE("comments are taken out of statements") {
  CHECK(remove_comments("/* a */ SELECT '--x' -- b\n, 2 /* c", Dialect::postgres) ==
        "SELECT '--x' \n, 2");
  CHECK(remove_comments(" SELECT 1 - -1", Dialect::postgres) == " SELECT 1 - -1");
}

TEST_CASE("conditions are written as TiDB does") {
  CHECK(normalize_condition("((`a`.`B` <= -5) and (`c` in (1,2,3)) or (`d` is null))") ==
        "( ( `a` . `b` <= ? ) and ( `c` in ( ... ) ) or ( `d` is ? ) )");
  CHECK(normalize_condition("<if>(found_match(o), <cache>(`s`.`i`) <=> 'it''s', true)") ==
        "< if > ( `found_match` ( `o` ) , < cache > ( `s` . `i` ) <=> ? , true )");
  CHECK(normalize_condition("(`a`,`b`) in ((1,2),(3,4)) and count(0) > (`c` - 1)") ==
        "( `a` , `b` ) in ( ( ... ) ) and count ( ? ) > ( `c` - ? )");
  CHECK(normalize_condition("`a` = _utf8mb4'x'") == "`a` = (_charset) ?");
  CHECK(normalize_condition("").empty());
}

TEST_CASE("statements that change something are found") {
  CHECK_FALSE(has_reserved_word("SELECT * FROM a WHERE b = 'update'", Dialect::postgres));
  CHECK_FALSE(has_reserved_word("SELECT schema(), x.set FROM a FOR UPDATE", Dialect::postgres));
  CHECK(has_reserved_word("DELETE FROM a", Dialect::postgres));
  CHECK(has_reserved_word("WITH a AS (DELETE FROM b RETURNING *) SELECT * FROM a",
                          Dialect::postgres));
  CHECK(has_reserved_word("SELECT DATABASE()", Dialect::postgres));
  CHECK(has_reserved_word("call x()", Dialect::postgres));
}

TEST_CASE("a client's trace is found in a comment") {
  const std::string trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
  CHECK(traceparent_of("/*traceparent='" + trace + "'*/ SELECT 1") == trace);
  CHECK_FALSE(traceparent_of("/*traceparent='x'*/ SELECT 1"));
}

TEST_CASE("texts end where the server ends them") {
  const std::string_view folder = R"(a = 'C:\' AND b = 'private')";
  CHECK(redact(folder, Dialect::sql_server) == "a = ? AND b = ?");
  CHECK(redact(folder, Dialect::postgres) == "a = ? AND b = ?");
  CHECK(redact(R"(a = 'it\'s' AND b = 1)", Dialect::mysql) == "a = ? AND b = ?");
  CHECK(redact(R"(a = E'it\'s' AND b = $x$it's $$ $x$ AND c = ARRAY['d'] AND e = $1)",
               Dialect::postgres) == "a = ? AND b = ? AND c = ARRAY[?] AND e = $1");
  CHECK(redact("/* /* */ it's */ a = 'private' AND [it's] = $1.50", Dialect::sql_server) ==
        "/* /* */ it's */ a = ? AND [it's] = ?");
  CHECK(redact("SELECT [a = 'private'", Dialect::sql_server) == "SELECT ?");
}

}  // namespace
}  // namespace alloy::database_observability
