// OTLP in JSON, as browsers and other programs send it.
#include "wire/otlp_json.h"

#include <doctest/doctest.h>

namespace alloy::wire {
namespace {

// Returns the body of the only log record of a request.
std::string body_of(std::string_view text) {
  std::string json = R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":")";
  json += text;
  json += R"("}}]}]}]})";
  const auto encoded = otlp_from_json(otlp::Signal::logs, json);
  if (!encoded) return encoded.error().message();
  std::string out;
  append_otlp_json(otlp::Signal::logs, *encoded, out);
  const size_t begin = out.find(R"("stringValue":")") + 15;
  return out.substr(begin, out.find('"', begin) - begin);
}

TEST_CASE("a text of an OTLP request may be cut in the middle of a character") {
  CHECK(body_of("x \\ud83d") == "x \xef\xbf\xbd");
  CHECK(body_of("x \\ud83d\\ude00") == "x \xf0\x9f\x98\x80");
  CHECK(body_of("caf\xe9") == "caf\xef\xbf\xbd");
  CHECK(body_of("\\q").starts_with("invalid JSON"));
}

// Returns the request with a record of this body, as it was understood.
std::string understood(const std::string& body, std::string_view behind = "") {
  const std::string json = R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":)" + body +
                           "}]}]}]}" + std::string(behind);
  const auto encoded = otlp_from_json(otlp::Signal::logs, json);
  if (!encoded) return encoded.error().message();
  if (!otlp::check_and_count(otlp::Signal::logs, *encoded)) return "not OTLP";
  std::string out;
  append_otlp_json(otlp::Signal::logs, *encoded, out);
  return out;
}

TEST_CASE("an odd number doesn't cost the whole OTLP request") {
  CHECK(understood(R"({"doubleValue":"+Inf"})").contains(R"("doubleValue":"Infinity")"));
  CHECK(understood(R"({"intValue":1e21})").contains(R"("doubleValue":1)"));
  CHECK(understood(R"({"intValue":9223372036854775808})").contains(R"("doubleValue":9)"));
  CHECK(understood(R"({"intValue":"9223372036854775807"})").contains("9223372036854775807"));
  CHECK(understood(R"({"intValue":"many"})").starts_with("invalid JSON"));
}

TEST_CASE("a NUL may follow an OTLP request") {
  CHECK(understood(R"({"boolValue":true})", {"\0", 1}).contains("boolValue"));
}

TEST_CASE("values of OTLP may be nested deeply") {
  std::string body = R"({"stringValue":"core"})";
  for (int i = 0; i < 120; ++i)
    body = R"({"kvlistValue":{"values":[{"key":"k","value":)" + body + "}]}}";
  CHECK(understood(body).contains("core"));
}

}  // namespace
}  // namespace alloy::wire
