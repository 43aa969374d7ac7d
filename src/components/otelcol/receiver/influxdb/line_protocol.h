// Reads points in InfluxDB's line protocol
// (docs.influxdata.com/influxdb/v2/reference/syntax/line-protocol):
//   cpu,host=a usage=1.5,idle=98i 1750000000000000000
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "base/error.h"
#include "base/memory/scratch.h"

namespace alloy::otelcol::receiver_influxdb {

using FieldValue = std::variant<double, int64_t, bool, std::string_view>;

struct Point {
  struct Tag {
    std::string_view key;
    std::string_view value;
  };
  struct Field {
    std::string_view key;
    FieldValue value;
  };
  std::string_view measurement;
  std::vector<Tag> tags;
  std::vector<Field> fields;
  std::optional<int64_t> time;  // In the request's precision unit.

  const Field* find(std::string_view key) const {
    for (const Field& field : fields)
      if (field.key == key) return &field;
    return nullptr;
  }
  const Tag* find_tag(std::string_view key) const {
    for (const Tag& tag : tags)
      if (tag.key == key) return &tag;
    return nullptr;
  }
};

class LineReader {
 public:
  // Texts of points lie in `text` or in `scratch`.
  LineReader(std::string_view text, Scratch& scratch) : rest_(text), scratch_(scratch) {}

  // Reads the next point, or returns false. Errors contain the number of the point from 0, as in
  // Grafana Alloy.
  Result<bool> next(Point& point);

 private:
  std::unexpected<Error> refuse(std::string_view what) const;
  std::string_view take_name(std::string_view ends, std::string_view escaped = ",= ");
  std::optional<FieldValue> take_value();
  std::optional<std::string_view> take_quoted();
  bool skip(char c);

  std::string_view rest_;
  Scratch& scratch_;
  int line_ = -1;
};

}  // namespace alloy::otelcol::receiver_influxdb
