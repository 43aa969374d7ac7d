// Reads Datadog's columnar metrics (github.com/DataDog/agent-payload,
// proto/metrics/intake_v3.proto). Strings are in a dictionary, whose entry 0 is empty. References
// and times are delta-encoded.
#include <bit>
#include <vector>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "components/otelcol/receiver/datadog/metrics.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

using Texts = std::vector<std::string_view>;

// One byte can stand for a set of tags or for a series, which takes this much memory.
constexpr size_t set_bytes = 128;

std::unexpected<Error> refuse_columns(std::string_view what) {
  return fail(fmt::format("v3 payload: {}", what), ErrorKind::invalid);
}

// Numbers of one column, each taken once.
class Column {
 public:
  void read(const ProtobufReader& field) {
    if (!field.is_bytes()) return void(values_.push_back(field.number()));
    ProtobufReader numbers(field.bytes());
    while (!numbers.at_end()) values_.push_back(numbers.varint());
  }
  void read_fixed(const ProtobufReader& field, size_t width) {
    if (!field.is_bytes()) return void(values_.push_back(field.number()));
    ProtobufReader numbers(field.bytes());
    while (!numbers.at_end()) values_.push_back(numbers.fixed(width));
  }
  size_t left() const { return values_.size() - next_; }
  // Returns 0 past the end, which left() reveals.
  uint64_t take() { return next_ < values_.size() ? values_[next_++] : 0; }
  int64_t take_signed() { return ProtobufReader::decode_zigzag(take()); }
  // Reads the next value of a delta-encoded column.
  int64_t take_reference() {
    sum_ = static_cast<int64_t>(static_cast<uint64_t>(sum_) + static_cast<uint64_t>(take_signed()));
    return sum_;
  }
  void restart_references() { sum_ = 0; }

 private:
  std::vector<uint64_t> values_;
  size_t next_ = 0;
  int64_t sum_ = 0;
};

Result<Texts> read_dictionary(std::string_view bytes) {
  Texts texts = {""};
  ProtobufReader reader(bytes);
  while (!reader.at_end()) texts.push_back(reader.take(reader.varint()));
  if (reader.is_broken()) return refuse_columns("unexpected end of column");
  return texts;
}

class ColumnReader {
 public:
  explicit ColumnReader(MetricWriter& writer) : writer_(writer) {}

  void read_metadata(std::string_view message) {
    ProtobufReader field(message);
    while (field.next()) {
      if (field.field() == 1) common_tags_.push_back(field.bytes());
      if (field.field() == 2) common_resources_.push_back(field.bytes());
    }
  }

  Result<> read(std::string_view message) {
    std::array<std::string_view, 32> texts;
    ProtobufReader field(message);
    while (field.next()) {
      const uint32_t number = field.field();
      if (number >= columns_.size()) continue;
      if (number == 18 || number == 19) {
        columns_[number].read_fixed(field, number == 18 ? 4 : 8);
      } else if (number == 1 || number == 2 || number == 4 || number == 8 || number == 25) {
        texts[number] = field.bytes();
      } else {
        columns_[number].read(field);
      }
    }
    if (field.is_broken()) return refuse_columns("cannot parse invalid wire-format data");
    TRY(names_, read_dictionary(texts[1]));
    TRY(const Texts tags, read_dictionary(texts[2]));
    TRY(const Texts resources, read_dictionary(texts[4]));
    TRY(sources_, read_dictionary(texts[8]));
    TRY(read_tag_sets(tags));
    TRY(read_resource_sets(resources));
    while (columns_[types].left() > 0) TRY(read_one());
    return {};
  }

 private:
  enum Number : uint8_t {
    tag_sets = 3,
    resource_sizes = 5,
    resource_types = 6,
    resource_names = 7,
    types = 10,
    name_places = 11,
    tag_places = 12,
    resource_places = 13,
    intervals = 14,
    point_counts = 15,
    times = 16,
    integers = 17,
    short_reals = 18,
    reals = 19,
    source_places = 23,
  };

  template <class T>
  static const T* at(const std::vector<T>& list, int64_t place) {
    return place >= 0 && static_cast<uint64_t>(place) < list.size()
               ? &list[static_cast<size_t>(place)]
               : nullptr;
  }

  // Each set consists of its size and as many indexes. A negative index refers to a whole earlier
  // set.
  Result<> read_tag_sets(const Texts& tags) {
    Column& column = columns_[tag_sets];
    size_t total = 0;
    tag_sets_.emplace_back();
    while (column.left() > 0) {
      const int64_t size = column.take_signed();
      if (size < 0 || static_cast<uint64_t>(size) > column.left())
        return refuse_columns("unexpected end of column");
      if (!writer_.repeat(set_bytes)) return refuse_columns("too many sets");
      Texts set;
      column.restart_references();
      for (int64_t i = 0; i < size; ++i) {
        const int64_t place = column.take_reference();
        if (place >= 0) {
          const auto* tag = at(tags, place);
          if (tag == nullptr) return refuse_columns("invalid dictionary reference");
          set.push_back(*tag);
        } else {
          const auto* earlier = place == INT64_MIN ? nullptr : at(tag_sets_, -place);
          if (earlier == nullptr) return refuse_columns("invalid dictionary reference");
          set.insert(set.end(), earlier->begin(), earlier->end());
        }
        // Tag sets can include other tag sets, so their total size needs a limit.
        constexpr size_t tags_max = 4'000'000;
        if (total + set.size() > tags_max) return refuse_columns("too many tags");
      }
      total += set.size();
      tag_sets_.push_back(std::move(set));
    }
    return {};
  }

  Result<> read_resource_sets(const Texts& texts) {
    resource_sets_.emplace_back();
    while (columns_[resource_sizes].left() > 0) {
      const uint64_t size = columns_[resource_sizes].take();
      if (size > columns_[resource_types].left() || size > columns_[resource_names].left())
        return refuse_columns("unexpected end of column");
      columns_[resource_types].restart_references();
      columns_[resource_names].restart_references();
      if (!writer_.repeat(set_bytes)) return refuse_columns("too many sets");
      Texts& set = resource_sets_.emplace_back();
      for (uint64_t i = 0; i < size; ++i) {
        const auto* type = at(texts, columns_[resource_types].take_reference());
        const auto* name = at(texts, columns_[resource_names].take_reference());
        if (type == nullptr || name == nullptr)
          return refuse_columns("invalid dictionary reference");
        set.push_back(*type);
        set.push_back(*name);
      }
    }
    return {};
  }

  // Series share tags and resources by their number.
  void add_tags(const Texts& tags, TagAttributes& attributes) {
    for (const std::string_view tag : tags) {
      if (!writer_.repeat(tag.size())) return;
      attributes.add(tag, writer_.scratch());
    }
  }
  void add_resources(const Texts& pairs, TagAttributes& attributes) {
    for (size_t i = 0; i + 1 < pairs.size(); i += 2) {
      if (!writer_.repeat(pairs[i].size() + pairs[i + 1].size())) return;
      if (pairs[i] == "host") {
        attributes.set_host(pairs[i + 1], writer_.scratch());
      } else {
        put(writer_.scratch(), attributes.resource, pairs[i], otlp::AnyValue::text(pairs[i + 1]));
      }
    }
  }

  Result<> read_one() {
    const uint64_t packed_type = columns_[types].take();
    const auto* name = at(names_, columns_[name_places].take_reference());
    const auto* tags = at(tag_sets_, columns_[tag_places].take_reference());
    const auto* resources = at(resource_sets_, columns_[resource_places].take_reference());
    const auto* source = at(sources_, columns_[source_places].take_reference());
    if (name == nullptr || tags == nullptr || resources == nullptr || source == nullptr)
      return refuse_columns("invalid dictionary reference");
    const uint64_t type = packed_type & 0xf;
    if (type > 3) {
      return refuse_columns(
          fmt::format("{} is a distribution, which has no place among series", *name));
    }
    if (!writer_.repeat(set_bytes + name->size() + source->size()))
      return refuse_columns("too many series");
    TagAttributes attributes;
    add_tags(*tags, attributes);
    add_tags(common_tags_, attributes);
    add_resources(*resources, attributes);
    add_resources(common_resources_, attributes);
    put(writer_.scratch(), attributes.resource, "source", otlp::AnyValue::text(*source));
    const auto series =
        writer_.series(*name,
                       type == 1   ? SeriesType::count
                       : type == 2 ? SeriesType::rate
                                   : SeriesType::gauge,
                       attributes, static_cast<int64_t>(columns_[intervals].take()));
    const uint64_t points = columns_[point_counts].take();
    if (points > columns_[times].left()) return refuse_columns("unexpected end of column");
    for (uint64_t i = 0; i < points; ++i) {
      const int64_t time = columns_[times].take_reference();
      TRY(const double value, read_value(packed_type & 0xf0));
      writer_.add(series, time, value);
    }
    return {};
  }

  Result<double> read_value(uint64_t type) {
    if (type == 0) return 0.0;
    const Number column = type == 0x10 ? integers : type == 0x20 ? short_reals : reals;
    if (type > 0x30 || columns_[column].left() == 0)
      return refuse_columns("unexpected end of column");
    if (column == integers) return static_cast<double>(columns_[integers].take_signed());
    if (column == reals) return std::bit_cast<double>(columns_[reals].take());
    return static_cast<double>(
        std::bit_cast<float>(static_cast<uint32_t>(columns_[short_reals].take())));
  }

  MetricWriter& writer_;
  std::array<Column, 32> columns_;  // Indexed by protobuf field number.
  Texts common_tags_;
  Texts common_resources_;
  Texts names_;
  Texts sources_;
  std::vector<Texts> tag_sets_;
  std::vector<Texts> resource_sets_;  // Each set alternates resource types and names.
};

}  // namespace

Result<> read_series_v3(std::string_view protobuf, MetricWriter& writer) {
  ColumnReader reader(writer);
  std::string_view data;
  ProtobufReader fields(protobuf);
  while (fields.next()) {
    if (fields.field() == 2) reader.read_metadata(fields.bytes());
    if (fields.field() == 3) data = fields.bytes();
  }
  if (fields.is_broken()) return refuse_columns("cannot parse invalid wire-format data");
  return reader.read(data);
}

}  // namespace alloy::otelcol::receiver_datadog
