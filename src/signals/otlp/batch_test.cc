#include "signals/otlp/batch.h"

#include <doctest/doctest.h>

#include "base/protobuf.h"
#include "signals/otlp/bucket_limit.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/pieces.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otlp {
namespace {

// Resources with scopes with records, whose bodies count from 0.
std::string logs(int resources, int scopes, int records) {
  Scratch scratch;
  const auto root = Lazy<Telemetry<LogRecord>>::create(scratch);
  int64_t number = 0;
  for (int r = 0; r < resources; ++r) {
    const auto resource = Lazy<ResourceItems<LogRecord>>::create(scratch);
    resource.edit().resource.edit().attributes.set(scratch, "r", AnyValue::integer(r));
    for (int s = 0; s < scopes; ++s) {
      const auto scope = Lazy<ScopeItems<LogRecord>>::create(scratch);
      scope.edit().scope.edit().name = "lib";
      for (int i = 0; i < records; ++i) {
        const auto record = Lazy<LogRecord>::create(scratch);
        record.edit().body = AnyValue::integer(number++);
        scope.edit().items.push_back(scratch, record);
      }
      resource.edit().scopes.push_back(scratch, scope);
    }
    root.edit().resources.push_back(scratch, resource);
  }
  std::string encoded;
  root.append_to(encoded);
  return encoded;
}

// "0.lib.0 0.lib.1": resource, scope and body of each record.
std::string records_of(std::string_view encoded) {
  Scratch scratch;
  std::string text;
  const Lazy<Telemetry<LogRecord>> root(encoded, scratch);
  for (const auto& resource : root.read().resources) {
    for (const auto& scope : resource.read().scopes) {
      for (const auto& record : scope.read().items) {
        text += resource.read().resource.read().attributes.find("r")->to_text() + "." +
                std::string(scope.read().scope.read().name) + "." + record.read().body.to_text() +
                " ";
      }
    }
  }
  return text;
}

TEST_CASE("otlp: items are counted, and what is malformed is refused") {
  const std::string encoded = logs(2, 2, 3);
  CHECK(check_and_count(Signal::logs, encoded) == 12);
  CHECK(count_items(Signal::logs, encoded) == 12);
  CHECK(check_and_count(Signal::logs, "") == 0);
  CHECK(!check_and_count(Signal::logs, std::string_view(encoded).substr(0, encoded.size() - 1)));
  CHECK(!check_and_count(Signal::traces, "\x0a\xff"));
}

TEST_CASE("otlp: an attribute of any form is accepted, and with a wrong size anywhere refused") {
  // A record with one attribute.
  const auto logs_with = [](std::string_view attribute) {
    ProtobufWriter record;
    record.text(6, attribute);
    ProtobufWriter records;
    records.message(2, record);
    ProtobufWriter scopes;
    scopes.message(2, records);
    ProtobufWriter all;
    all.message(1, scopes);
    return all.bytes();
  };
  const std::string long_text(200, '\x07');  // No tag looks like this.
  ProtobufWriter long_value;
  long_value.text(1, long_text);
  ProtobufWriter long_attribute;
  long_attribute.text(1, "key");
  long_attribute.message(2, long_value);
  using namespace std::string_view_literals;
  for (const std::string_view attribute :
       {"\x0a\x03key\x12\x06\x0a\x04text"sv, "\x0a\x03key\x12\x02\x0a\x00"sv,
        "\x0a\x03key\x12\x02\x10\x01"sv, "\x0a\x03key\x12\x02\x18\x07"sv,
        "\x0a\x03key\x12\x03\x18\x80\x01"sv, "\x0a\x03key\x12\x09\x21\0\0\0\0\0\0\0\0"sv,
        "\x12\x02\x18\x07\x0a\x03key"sv, std::string_view(long_attribute.bytes())}) {
    CAPTURE(attribute);
    CHECK(check_and_count(Signal::logs, logs_with(attribute)) == 1);
    CHECK(!check_and_count(Signal::logs, logs_with(attribute.substr(0, attribute.size() - 1))));
    CHECK(!check_and_count(Signal::logs, logs_with(std::string(attribute) + '\x08')));
    for (size_t place = 0; place + 1 < attribute.size(); ++place) {
      if (attribute[place] != '\x0a' && attribute[place] != '\x12') continue;
      std::string changed(attribute);
      changed[place + 1] = '\x7f';
      CHECK(!check_and_count(Signal::logs, logs_with(changed)));
    }
  }
}

TEST_CASE("otlp: the buckets of each exponential histogram have a limit, in any form") {
  const auto field = [](uint32_t number, std::string_view bytes) {
    std::string encoded;
    protobuf::append_bytes_field(encoded, number, bytes);
    return encoded;
  };
  const auto check_points = [&](const std::string& points) {
    return check_and_count(Signal::metrics, field(1, field(2, field(2, field(10, points)))));
  };
  const std::string counts = field(2, std::string(point_buckets_max * 2 / 3, '\1'));
  const std::string positive = field(8, counts);
  CHECK(check_points(field(1, positive) + field(1, positive)) == 2);
  std::string unpacked;
  for (size_t i = 0; i < point_buckets_max; ++i) protobuf::append_varint_field(unpacked, 2, 1);
  for (const std::string& wide : {field(8, counts + counts), positive + positive,
                                  positive + field(9, counts), field(8, unpacked)}) {
    const auto checked = check_points(field(1, wide) + field(1, ""));
    REQUIRE(!checked);
    CHECK(checked.error().is_too_large());
  }
}

TEST_CASE("otlp: a small memory limit allows fewer items that are nearly empty") {
  const auto is_taken = [](std::string_view record) {
    std::string encoded;
    for (int i = 0; i < 100'000; ++i) protobuf::append_bytes_field(encoded, 2, record);
    for (const uint32_t field : {2U, 1U})
      protobuf::append_bytes_field(encoded, field, std::exchange(encoded, {}));
    CHECK(check_accepted(Signal::logs, encoded) == 100'000);
    const bool is_fetched = check_and_count(Signal::logs, encoded).has_value();
    CHECK(check_and_repair(Signal::logs, encoded).has_value() == is_fetched);
    return is_fetched;
  };
  CHECK(is_taken(""));
  RequestBudget::set_memory_limit(64 << 20);
  CHECK_FALSE(is_taken(""));
  CHECK(
      is_taken("\x1a\x0c"
               "twelve bytes"));
  RequestBudget::set_memory_limit(0);
}

TEST_CASE("otlp: a batch is cut into parts that have all items once and in order") {
  const std::string encoded = logs(2, 2, 3);
  const std::string whole = records_of(encoded);
  for (const size_t size : {1, 2, 5, 12, 100}) {
    CAPTURE(size);
    std::string joined;
    size_t items = 0;
    for (const Part& part : split(Signal::logs, encoded, size)) {
      CHECK(part.items <= size);
      CHECK(check_and_count(Signal::logs, part.encoded) == part.items);
      joined += records_of(part.encoded);
      items += part.items;
    }
    CHECK(items == 12);
    CHECK(joined == whole);
  }
}

TEST_CASE("otlp: pieces of a size have all items, and end when nobody wants more") {
  const std::string whole = logs(5, 3, 100);
  std::string joined;
  for_each_piece(Signal::logs, whole, {.bytes = 500}, [&](const Part& piece) {
    CHECK(piece.encoded.size() < 600);
    CHECK(piece.items == count_items(Signal::logs, piece.encoded));
    joined += piece.encoded;
    return true;
  });
  CHECK(records_of(joined) == records_of(whole));
  CHECK(joined.size() < whole.size() * 11 / 10);
  int calls = 0;
  for_each_piece(Signal::logs, whole, {.bytes = 500}, [&](const Part&) { return ++calls < 2; });
  CHECK(calls == 2);
}

TEST_CASE("otlp: parts that are in memory together repeat their resource within the limit") {
  const auto field = [](uint32_t number, std::string_view content) {
    std::string out;
    protobuf::append_bytes_field(out, number, content);
    return out;
  };
  std::string records;
  for (int i = 0; i < 50; ++i) records += field(2, "");
  const std::string whole = field(1, field(3, std::string(1 << 20, 'x')) + field(2, records));
  RequestBudget::set_memory_limit(64 << 20);
  const std::vector<Part> parts = split(Signal::logs, whole, 1);
  size_t passing = 0;
  for_each_piece(Signal::logs, whole, {1, 1}, [&](const Part&) { return ++passing > 0; });
  RequestBudget::set_memory_limit(0);
  REQUIRE(parts.size() == 9);
  CHECK(parts.back().items == 42);
  CHECK(passing == 50);
}

TEST_CASE("otlp: a metric with many points is cut, too") {
  Scratch scratch;
  const auto root = Lazy<Telemetry<Metric>>::create(scratch);
  const auto resource = Lazy<ResourceItems<Metric>>::create(scratch);
  const auto scope = Lazy<ScopeItems<Metric>>::create(scratch);
  const auto metric = Lazy<Metric>::create(scratch);
  metric.edit().name = "m";
  metric.edit().sum = Lazy<Sum>::create(scratch);
  metric.edit().sum.edit().is_monotonic = true;
  for (int i = 0; i < 5; ++i) {
    const auto point = Lazy<NumberDataPoint>::create(scratch);
    point.edit().value = NumberValue::of(int64_t{i});
    metric.edit().sum.edit().points.push_back(scratch, point);
  }
  scope.edit().items.push_back(scratch, metric);
  resource.edit().scopes.push_back(scratch, scope);
  root.edit().resources.push_back(scratch, resource);
  std::string encoded;
  root.append_to(encoded);

  const std::vector<Part> parts = split(Signal::metrics, encoded, 2);
  REQUIRE(parts.size() == 3);
  const Lazy<Telemetry<Metric>> last(parts[2].encoded, scratch);
  const Metric& cut = last.read().resources[0].read().scopes[0].read().items[0].read();
  CHECK(cut.name == "m");
  CHECK(cut.sum.read().is_monotonic);
  CHECK(cut.sum.read().points[0].read().value.integer == 4);
}

}  // namespace
}  // namespace alloy::otlp
