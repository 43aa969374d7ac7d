#include "base/memory/memory_ceiling.h"
#include "base/testing/large_test.h"
#include "components/otelcol/shared/testing/test_processor.h"
#include "signals/otlp/request_budget.h"

namespace alloy {

extern const ComponentType otelcol_processor_redaction;

namespace otelcol {

TEST_CASE("otelcol.processor.redaction makes no more masks than a small memory limit allows" *
          large_test()) {
  TestProcessor redaction(
      otelcol_processor_redaction,
      "blocked_values = [\"a\"]\nhash_function = \"hmac-sha512\"\nhmac_key = \"" +
          std::string(64, 'k') + "\"");
  const std::string record = R"({"body":{"stringValue":")" + std::string(50, 'a') + R"("}})";
  std::string records = record;
  for (int i = 1; i < 10'000; ++i) records += "," + record;
  otlp::RequestBudget::set_memory_limit(128 << 20);
  const auto sent = under_ceiling(
      56 << 20, [&] { return redaction.send(otlp::Signal::logs, logs_json(records)); });
  otlp::RequestBudget::set_memory_limit(0);
  REQUIRE((sent && !*sent));
  const std::string why = sent->error().message();
  CHECK_MESSAGE(why.contains("it would become more than 36 MiB"), why);
}

TEST_CASE("otelcol.processor.redaction removes keys, masks values and says so") {
  TestProcessor redaction(otelcol_processor_redaction, R"(
    allowed_keys   = ["card", "mail"]
    ignored_keys   = ["safe"]
    blocked_values = ["4[0-9]{3}", "@"]
    allowed_values = ["@ours$"]
    summary        = "debug")");
  const std::string logs = redaction.passed(otlp::Signal::logs, logs_json(R"(
    {"body":{"kvlistValue":{"values":[{"key":"card","value":{"stringValue":"4222"}},
                                      {"key":"gone","value":{"intValue":"1"}}]}},
     "attributes":[{"key":"card","value":{"stringValue":"no 4111, 4222"}},
                   {"key":"mail","value":{"stringValue":"me@ours"}},
                   {"key":"safe","value":{"stringValue":"4111"}},
                   {"key":"other","value":{"stringValue":"x"}}]})"));
  CHECK(logs.contains("no ****, ****"));
  CHECK(logs.contains("me@ours"));
  CHECK(logs.contains(R"("stringValue":"4111")"));
  CHECK(!logs.contains("4222"));
  CHECK(!logs.contains(R"("key":"other")"));
  CHECK(logs.contains(R"({"key":"redaction.redacted.keys","value":{"stringValue":"other"}})"));
  CHECK(logs.contains(R"({"key":"redaction.body.redacted.keys","value":{"stringValue":"gone"}})"));
  CHECK(logs.contains(R"({"key":"redaction.ignored.count","value":{"intValue":"1"}})"));
}

TEST_CASE("otelcol.processor.redaction doesn't copy a long key for each value below it") {
  const auto body = [](size_t key_bytes, int values, std::string_view value) {
    std::string list;
    for (int i = 0; i < values; ++i)
      list += fmt::format(R"({}{{"stringValue":"{}"}})", i == 0 ? "" : ",", value);
    return logs_json(R"({"body":{"kvlistValue":{"values":[{"key":")" + std::string(key_bytes, 'k') +
                     R"(","value":{"arrayValue":{"values":[)" + list + "]}}}]}}}");
  };
  const std::string arguments = "allow_all_keys = true\nblocked_values = [\"4111\"]\n";
  TestProcessor redaction(otelcol_processor_redaction, arguments);
  // The copies would be 200 GB.
  CHECK(redaction.send(otlp::Signal::logs, body(4 << 20, 50'000, "x")));

  TestProcessor debug(otelcol_processor_redaction, arguments + "summary = \"debug\"");
  CHECK(debug.passed(otlp::Signal::logs, body(2, 2, "4111")).contains(R"("kk.[0],kk.[1]")"));
  const auto sent = debug.send(otlp::Signal::logs, body(1 << 20, 200, "4111"));
  REQUIRE_FALSE(sent);
  CHECK(sent.error().message().contains("too large"));
}

TEST_CASE("otelcol.processor.redaction hashes, and says what expression is wrong") {
  TestProcessor redaction(otelcol_processor_redaction, R"(
    allow_all_keys       = true
    blocked_key_patterns = ["token"]
    hash_function        = "sha1")");
  CHECK(redaction
            .passed(otlp::Signal::traces,
                    spans_json(R"({"attributes":[{"key":"token","value":{"stringValue":"abc"}}]})"))
            .contains("a9993e364706816aba3e25717850c26c9cd0d89d"));
  CHECK(!redaction.update(R"(blocked_values = ["("])"));
}

TEST_CASE("otelcol.processor.redaction masks numbers, too") {
  TestProcessor redaction(otelcol_processor_redaction,
                          "allow_all_keys = true\nblocked_key_patterns = [\"token\"]");
  const std::string spans =
      redaction.passed(otlp::Signal::traces,
                       spans_json(R"({"attributes":[{"key":"token","value":{"intValue":"77"}}]})"));
  CHECK(spans.contains(R"({"key":"token","value":{"stringValue":"****"}})"));
}

TEST_CASE("otelcol.processor.redaction leaves names of spans that would lose all meaning") {
  TestProcessor redaction(otelcol_processor_redaction, R"(
    allow_all_keys = true
    url_sanitizer {
      enabled = true
    }
    db_sanitizer {
      mongo {
        enabled = true
      }
      redis {
        enabled = true
      }
    })");
  const std::string spans = redaction.passed(otlp::Signal::traces, spans_json(R"(
    {"name":"/17/4","kind":2},
    {"name":"/users/17","kind":2},
    {"name":"find orders","kind":3,
     "attributes":[{"key":"db.system","value":{"stringValue":"mongodb"}}]},
    {"name":"AUTH secret","kind":1,
     "attributes":[{"key":"db.system","value":{"stringValue":"Redis"}}]})"));
  for (const char* name : {"/17/4", "/users/*", "find orders", "AUTH ?"}) {
    CHECK_MESSAGE(spans.contains(name), name);
  }
}

TEST_CASE("otelcol.processor.redaction leaves the text of logs that is no query") {
  TestProcessor redaction(otelcol_processor_redaction, R"(
    allow_all_keys = true
    db_sanitizer {
      mongo {
        enabled = true
      }
      memcached {
        enabled = true
      }
    })");
  const std::string logs = redaction.passed(otlp::Signal::logs, logs_json(R"(
    {"body":{"stringValue":"logged in\nfrom here"}},
    {"body":{"stringValue":"{\"find\":\"secret\"}"}})"));
  CHECK(logs.contains(R"(logged in\nfrom here)"));
  CHECK(!logs.contains("secret"));
}

TEST_CASE("otelcol.processor.redaction finds URLs in bodies and queries in events") {
  TestProcessor redaction(otelcol_processor_redaction, R"(
    allow_all_keys = true
    url_sanitizer {
      enabled = true
    }
    db_sanitizer {
      redis {
        enabled    = true
        attributes = ["db.statement"]
      }
    })");
  const std::string logs = redaction.passed(otlp::Signal::logs, logs_json(R"(
    {"body":{"stringValue":"/users/2"}}, {"body":{"stringValue":"read 3 of /var/x7k"}})"));
  CHECK(logs.contains(R"("/users/*")"));
  CHECK(logs.contains("read 3 of /var/x7k"));
  const std::string spans = redaction.passed(otlp::Signal::traces, spans_json(R"(
    {"events":[{"attributes":[{"key":"db.system","value":{"stringValue":"redis"}},
                              {"key":"db.statement","value":{"stringValue":"AUTH secret"}}]}]})"));
  CHECK(spans.contains("AUTH ?"));
}

}  // namespace otelcol
}  // namespace alloy
