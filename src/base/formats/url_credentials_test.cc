#include "base/formats/url_credentials.h"

#include <doctest/doctest.h>

namespace alloy {

TEST_CASE("passwords and tokens in URLs are hidden wherever they stand") {
  CHECK(hide_url_credentials("https://ann:pw@host/x?a=b@c") == "https://ann:xxxxx@host/x?a=b@c");
  CHECK(hide_url_credentials("https://token@host") == "https://xxxxx@host");
  CHECK(hide_url_credentials("https://:pw@host") == "https://:xxxxx@host");
  CHECK(hide_url_credentials("https://a:p@w:x@host") == "https://a:xxxxx@host");
  CHECK(hide_url_credentials("one \"http://a:b@c\" and ftp://d:e@f, g@h") ==
        "one \"http://a:xxxxx@c\" and ftp://d:xxxxx@f, g@h");
}

TEST_CASE("a password is hidden although its signs aren't escaped") {
  for (const std::string password :
       {"a/b", "a'b", "1'b", "a,b/c", "a<b>", "a\\b", "a@b/c", "a:1/b", "a#b", "a?b"}) {
    CHECK(hide_url_credentials("http://u:" + password + "@h/p") == "http://u:xxxxx@h/p");
    CHECK(hide_url_credentials("http://u@c.d:" + password + "@h") == "http://u@c.d:xxxxx@h");
  }
  CHECK(hide_url_credentials("db://a:1,b/c?d=e@f") == "db://a:1,b/c?d=e@f");
}

TEST_CASE("other texts stay as they are") {
  for (const char* text : {"", "://", "http://@host", "http://host:80/a@b", "ann:pw@host",
                           "http://host and ann@host", "https://ann:xxxxx@host"})
    CHECK(hide_url_credentials(text) == text);
}

TEST_CASE("keys in the query of a URL are hidden") {
  CHECK(hide_url_credentials("Post \"https://h/p?tenant=a&api-Key=k&sig=s#top\": why?key=v") ==
        "Post \"https://h/p?tenant=a&api-Key=xxxxx&sig=xxxxx#top\": why?key=v");
  CHECK(hide_url_credentials("http://h/?a=1#access_token=t&b=2") ==
        "http://h/?a=1#access_token=xxxxx&b=2");
  for (const char* url : {"http://h/#a=b?token=S", "http://a/#x,http://b/,http://u:S@c/"})
    CHECK_FALSE(hide_url_credentials(url).contains('S'));
  CHECK(hide_url_credentials(R"("http://h?a=1\u0026token=t")") ==
        R"("http://h?a=1\u0026token=xxxxx")");
  CHECK(hide_url_credentials("http://h/probe?target=http://a:b@c/") ==
        "http://h/probe?target=http://a:xxxxx@c/");
  CHECK(hide_url_credentials("http://h/probe?target=http%3A%2F%2Fa%3Ab%40c%2Fd%40e") ==
        "http://h/probe?target=http%3A%2F%2Fa%3Axxxxx%40c%2Fd%40e");
  CHECK(hide_url_credentials("http://h/?target=http%3A%2F%2Fc%3Fa%3D1%26key%3Dk%26b%3D2&c=3") ==
        "http://h/?target=http%3A%2F%2Fc%3Fa%3D1%26key%3Dxxxxx%26b%3D2&c=3");
  CHECK(hide_url_credentials("http://h/?target=http://c/p?token=t") ==
        "http://h/?target=http://c/p?token=xxxxx");
  CHECK(hide_url_secrets("http://u:***@h/p?k=v&empty=&flag x=1") ==
        "http://u:***@h/p?k=xxxxx&empty=&flag x=1");
}

}  // namespace alloy
