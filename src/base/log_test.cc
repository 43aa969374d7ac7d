#include "base/log.h"

#include <doctest/doctest.h>

namespace alloy {
namespace {

struct Captured {
  ManualClock clock;
  std::string out;
  std::shared_ptr<LogSink> sink =
      std::make_shared<LogSink>([this](std::string_view line) { out += line; }, clock);
  Logger logger = Logger(sink).with({{"component_id", "a.b"}});
};

TEST_CASE("records before the configuration come out in its format") {
  Captured log;
  log.logger.info("starting", {{"n", 3}, {"took", Duration(1200us)}});
  CHECK(log.out.empty());
  log.sink->configure(LogLevel::info, LogFormat::logfmt);
  CHECK(log.out ==
        "ts=2030-01-01T00:00:00Z level=info msg=starting component_id=a.b n=3 took=1.2ms\n");
}

TEST_CASE("logfmt quotes what would not read back") {
  Captured log;
  log.sink->configure(LogLevel::debug, LogFormat::logfmt);
  log.logger.debug("a b", {{"err", "x=\"1\"\n"}, {"empty", ""}});
  CHECK(log.out ==
        "ts=2030-01-01T00:00:00Z level=debug msg=\"a b\" component_id=a.b err=\"x=\\\"1\\\"\\n\" "
        "empty=\"\"\n");
}

TEST_CASE("json keeps numbers native and durations in nanoseconds") {
  Captured log;
  log.sink->configure(LogLevel::info, LogFormat::json);
  log.clock.advance(1500ms);
  log.logger.warn("m", {{"n", 1.5}, {"d", Duration(2us)}, {"ok", true}});
  CHECK(log.out ==
        "{\"ts\":\"2030-01-01T00:00:01.5Z\",\"level\":\"warn\",\"msg\":\"m\",\"component_id\":\"a."
        "b\","
        "\"n\":1.5,\"d\":2000,\"ok\":true}\n");
}

TEST_CASE("records below the level are not written") {
  Captured log;
  log.sink->configure(LogLevel::error, LogFormat::logfmt);
  log.logger.warn("quiet");
  CHECK(log.out.empty());
}

TEST_CASE("what somebody can cause without end is not written without end") {
  Captured log;
  log.sink->configure(LogLevel::info, LogFormat::logfmt);
  const auto lines = [&log] {
    const auto count = std::ranges::count(log.out, '\n');
    log.out.clear();
    return count;
  };
  const auto repeat = [&log](int times) {
    for (int i = 0; i < times; ++i) log.logger.warn("refused", {{"number", i}});
  };
  repeat(999);
  CHECK(lines() == 999);
  repeat(100'000);
  CHECK(log.out.ends_with("the rest of it is left out\" component_id=a.b\n"));
  CHECK(lines() == 2);
  // Other messages are not limited, and the limit ends after a minute.
  log.logger.warn("something else");
  Logger(log.sink).warn("refused");
  for (int i = 0; i < 2000; ++i) log.logger.info("received log entry");
  CHECK(lines() == 2002);
  log.clock.advance(1min);
  repeat(1);
  CHECK(lines() == 1);
}

TEST_CASE("a text of any length takes no line of any length") {
  Captured log;
  log.sink->configure(LogLevel::info, LogFormat::logfmt);
  log.logger.info("m", {{"series", std::string(10 << 20, 'x')}});
  CHECK(log.out.size() < 1'100'000);
  CHECK(log.out.ends_with("x... (10485760 bytes)\"\n"));
}

TEST_CASE("an added listener gets lines as long as it is kept") {
  Captured log;
  log.sink->configure(LogLevel::info, LogFormat::logfmt);
  std::string heard;
  auto listening =
      log.sink->add_listener([&](LogLevel, WallTime, std::string_view line) { heard += line; });
  log.logger.info("one");
  listening.reset();
  log.logger.info("two");
  CHECK(heard == "ts=2030-01-01T00:00:00Z level=info msg=one component_id=a.b");
}

TEST_CASE("errors and addresses are logged without the secrets in their URLs") {
  Captured log;
  log.sink->configure(LogLevel::info, LogFormat::logfmt);
  log.logger.with({{"url", "http://h/?k=private"}})
      .warn("failed", {{"err", Error("Post \"http://u:private@h/?k=private\": refused")},
                       {"entry", "GET http://h/?k=data"}});
  CHECK_FALSE(log.out.contains("private"));
  CHECK(log.out.contains("k=data"));
}

}  // namespace
}  // namespace alloy
