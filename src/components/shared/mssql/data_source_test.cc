#include "components/shared/mssql/data_source.h"

#include <doctest/doctest.h>

namespace alloy::mssql {
namespace {

TEST_CASE("connection strings of SQL Server are URLs") {
  const auto source = DataSource::parse(
      "sqlserver://sa:p%7Dw%3B@db.example.com:1444?database=shop&encrypt=true&app+name=x");
  REQUIRE(source);
  CHECK(source->address == "db.example.com:1444");
  CHECK(source->connection_string() ==
        "DRIVER=FreeTDS;SERVER={db.example.com};TDS_Version=7.4;ClientCharset=UTF-8;APP={x};"
        "Encryption=require;PORT=1444;DATABASE={shop};UID={sa};PWD={p}}w;}");
  CHECK(DataSource::parse("sqlserver://sa@db")->port == 1433);
  CHECK(DataSource::parse("sqlserver://sa@db/EXPRESS")
            ->connection_string()
            .contains("SERVER={db\\EXPRESS}"));
}

TEST_CASE("the driver gets a login in Latin-1") {
  const auto source = DataSource::parse("sqlserver://m%C3%B6:%C2%A7@db");
  REQUIRE(source);
  CHECK(source->connection_string().ends_with("UID={m\xf6};PWD={\xa7}"));
  CHECK_FALSE(source->has_login_beyond_latin1());
  CHECK(DataSource::parse("sqlserver://sa:%E2%82%AC@db")->has_login_beyond_latin1());
}

TEST_CASE("errors about connection strings don't show the password") {
  for (const char* text : {"postgres://sa:hidden@db", "sqlserver://sa:hidden@db:x",
                           "sqlserver://sa:hidden@db?encrypt=strict", "sa:hidden@db"}) {
    const auto source = DataSource::parse(text);
    REQUIRE_FALSE(source);
    CHECK_FALSE(source.error().message().contains("hidden"));
  }
}

TEST_CASE("connection strings that count on a verified certificate are known") {
  const auto expects = [](const std::string& query) {
    return DataSource::parse("sqlserver://sa@db?" + query)->expects_verification();
  };
  for (const char* query : {"encrypt=true", "certificate=/ca.pem", "TrustServerCertificate=false"})
    CHECK_MESSAGE(expects(query), query);
  CHECK_FALSE(expects(""));
  CHECK_FALSE(expects("encrypt=true&TrustServerCertificate=true"));
}

}  // namespace
}  // namespace alloy::mssql
