#include "components/otelcol/processor/redaction/sanitize.h"

#include <doctest/doctest.h>

namespace alloy::otelcol::redaction {

TEST_CASE("sanitize_url keeps words and versions") {
  CHECK(sanitize_url("/users/123/profile?q=1#f") == "/users/*/profile");
  CHECK(sanitize_url("/v1/a/550e8400-e29b-41d4-a716-446655440000") == "/v1/a/*");
  CHECK(sanitize_url("https://joe:pw@h.example:80/users/5") == "https://h.example:80/users/*");
  CHECK(sanitize_url("GET /aBc9x/y") == "GET /*/y");
  CHECK(sanitize_url("not a url") == "not a url");
  CHECK(sanitize_url("") == "");
}

TEST_CASE("sanitize_url tells words from random letters") {
  for (const std::string_view kept :
       {"/api/shopping-cart", "/account/reset_password", "/k8s-nodes/index.php",
        "/usuarios/Benutzer", "POST /orders/"}) {
    CHECK(sanitize_url(kept) == kept);
  }
  CHECK(sanitize_url("/share/xkqzvbwt/v10/{id}") == "/share/*/*/*");
  CHECK(sanitize_url("/a/b/c/d/e/f/g/h/i/j/k") == "/a/b/c/d/e/f/g/h/i");
  CHECK(sanitize_url("/search&q=1") == "/search");
  CHECK(sanitize_url("/users/5?next=http://h/") == "/users/*");
}

TEST_CASE("sanitize_query leaves no credential in a command of Redis") {
  for (const auto& [command, left] : std::initializer_list<std::pair<const char*, const char*>>{
           {"HELLO 3 AUTH shop secret", "HELLO ?"},
           {"migrate h 6379 k 0 50 AUTH secret", "migrate ?"},
           {"ACL SETUSER shop on >secret", "ACL SETUSER ?"},
           {"ACL WHOAMI", "ACL WHOAMI"},
           {"CONFIG SET port 1 requirepass secret", "CONFIG SET port ? requirepass ?"},
           {"CONFIG GET port x", "CONFIG GET port x"},
           {"SENTINEL SET main auth-pass secret", "SENTINEL SET main auth-pass ?"},
           {"GET it's\r\nAUTH\tsecret", "GET it's\nAUTH ?"},
           {"SET k \"one\nsecret\" NX\n\n GET k", "SET k ? NX\nGET k"},
           {"SET k 'a secret' NX", "SET k ? NX"},
           {"ZADD k NX 1 a 2 b", "ZADD k NX 1 ? 2 ?"},
           {"ZADD k xx GT CH 1 a", "ZADD k xx GT CH 1 ?"},
           {"GEOADD k NX 1 2 a 3 4 b", "GEOADD k NX 1 2 ? 3 4 ?"},
           {"BITFIELD k GET u8 0 SET u8 0 5 SET u8 8 6",
            "BITFIELD k GET u8 0 SET u8 0 ? SET u8 8 ?"}}) {
    CHECK(sanitize_query(Database::redis, command) == left);
  }
}

TEST_CASE("sanitize_query knows all kinds of constants in SQL") {
  CHECK(sanitize_query(Database::sql,
                       " a IS null OR b IN (TRUE, -1.5e-3, 0x1F) OR c=-2 OR t.null ") ==
        "a IS ? OR b IN (?, ?, ?) OR c=-? OR t.null");
  CHECK(sanitize_query(Database::postgresql, "DO $func$ SELECT 'x' $func$") ==
        "DO $func$ SELECT ? $func$");
  CHECK(sanitize_query(Database::mongo, R"([{"$limit": 5}])") == R"([{"$limit":"?"}])");
}

TEST_CASE("sanitize_query takes the values out of queries") {
  const auto clean = [](std::string_view system, std::string_view query) {
    return sanitize_query(*database_named(system), query);
  };
  CHECK(clean("mysql", "SELECT a1 FROM t WHERE id = 5.5 AND n = 'it''s' -- 5") ==
        "SELECT a1 FROM t WHERE id = ? AND n = ? -- 5");
  CHECK(clean("postgresql", "SELECT \"c1\", 'open") == "SELECT \"c1\", ?");
  // Which quotes and escapes there are depends on the system.
  for (const std::string_view system : {"postgresql", "cockroachdb"}) {
    CHECK(clean(system, "SELECT $$it's$$, $a$x $$ y$a$, $1, b$c$ FROM t") ==
          "SELECT ?, ?, ?, b$c$ FROM t");
  }
  CHECK(clean("postgresql", "a = $$open") == "a = ?");
  CHECK(clean("postgresql", R"(a = 'C:\' AND b = 'x')") == "a = ? AND b = ?");
  CHECK(clean("postgresql", R"(a = E'it\'s' AND b = 'x')") == "a = E? AND b = ?");
  for (const std::string_view system : {"mysql", "mariadb"}) {
    CHECK(clean(system, R"(SELECT `a` WHERE b = "it's \" x" AND c = 'd\'e')") ==
          "SELECT `a` WHERE b = ? AND c = ?");
  }
  CHECK(clean("mssql", R"(SELECT "a" WHERE b = 'C:\' AND c = 'x')") ==
        R"(SELECT "a" WHERE b = ? AND c = ?)");
  CHECK(clean("redis", "SET key \"a b\" EX 60\nAUTH user pass") == "SET key ? EX 60\nAUTH ?");
  CHECK(clean("valkey", "HSET h f v g w") == "HSET h f ? g ?");
  CHECK(clean("redis", "sadd s a b c") == "sadd s ?");
  CHECK(clean("redis", "GET key") == "GET key");
  CHECK(clean("memcached", "set k 0 60 5\r\nvalue") == "set k 0 60 5");
  CHECK(clean("mongodb", R"({"find": "users", "filter": {"age": {"$gt": 5}, "n": ["a", 1]}})") ==
        R"({"find":"?","filter":{"age":{"$gt":"?"},"n":["?","?"]}})");
  CHECK(clean("elasticsearch", "{\"open") == "?");
  CHECK(!database_named("neo4j"));
}

}  // namespace alloy::otelcol::redaction
