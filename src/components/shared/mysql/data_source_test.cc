#include "components/shared/mysql/data_source.h"

#include <doctest/doctest.h>

namespace alloy::mysql {
namespace {

TEST_CASE("a data source of MySQL is read as Go's driver reads it") {
  const auto full = DataSource::parse(
      "me:p@ss/w:rd@tcp(db.example.com:3307)/shop?tls=skip-verify&"
      "parseTime=true&sql_mode=ANSI");
  REQUIRE(full);
  CHECK(full->user == "me");
  CHECK(full->password == "p@ss/w:rd");
  CHECK(full->tls == DataSource::Tls::unverified);
  CHECK(full->variables == std::map<std::string, std::string>{{"sql_mode", "ANSI"}});
  CHECK(full->instance() == "tcp(db.example.com:3307)/shop");
  CHECK(DataSource::parse("root@(h)/")->instance() == "tcp(h:3306)/");
  CHECK(DataSource::parse("/")->instance() == "tcp(127.0.0.1:3306)/");
  CHECK(DataSource::parse("me@unix(/run/mysqld.sock)/")->instance() == "unix(/run/mysqld.sock)/");
}

TEST_CASE("a data source of MySQL that can't be read is refused without showing it") {
  const auto no_slash = DataSource::parse("me:hidden@tcp(h:1)");
  REQUIRE_FALSE(no_slash);
  CHECK(no_slash.error().message() ==
        "invalid DSN: missing the slash separating the database name");
  for (const std::string_view text :
       {"me:hidden@tcp(h:1/", "me:hidden@udp(h)/", "u:hidden@/?tls=x"}) {
    const auto source = DataSource::parse(text);
    REQUIRE_FALSE(source);
    CHECK_FALSE(source.error().message().contains("hidden"));
  }
}

TEST_CASE("the name of a MySQL database is unescaped") {
  CHECK(DataSource::parse("u:p@tcp(db)/gr%C3%B6%C3%9Fe%2Fa+b?tls=true")->database == "größe/a+b");
  CHECK(DataSource::parse("u:p@tcp(db)/100%")->database == "100%");
}

}  // namespace
}  // namespace alloy::mysql
