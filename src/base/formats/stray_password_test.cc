#include "base/formats/stray_password.h"

#include <doctest/doctest.h>

namespace alloy {
namespace {

TEST_CASE("a password in a name is hidden, whatever the setting is called") {
  CHECK(without_stray_password("db;trustStorePassword = a;b") == "db;trustStorePassword =xxxxx");
  CHECK(without_stray_password("db;user=ann") == "db;user=ann");
}

TEST_CASE("only the end of a password is replaced as a host") {
  CHECK(without_stray_host("sqlserver://db:1433;user=sa;password=P@ss") ==
        "sqlserver://db:1433;user=sa;password=P@xxxxx.invalid");
  CHECK(without_stray_host("db:1;trustStorePassword=P@ss").ends_with("P@xxxxx.invalid"));
  for (const std::string login : {"postgres://u:a;pwd=b@db:5432/app", "u:a&pwd=b@tcp(db:3306)",
                                  "postgres://db/app?user=u&password=P@ss", "u:abpwd=@(db)"})
    CHECK(without_stray_host(login) == login);
}

}  // namespace
}  // namespace alloy
