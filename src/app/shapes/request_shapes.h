// For tests: OTLP requests that combine long texts with many small parts. A component that copies
// the texts for each part produces thousands of times the request's size.
#pragma once

#include <bit>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/contains.h"
#include "base/protobuf.h"
#include "signals/otlp/batch.h"
#include "signals/otlp/field_table.h"

namespace alloy::app {

struct RequestShape {
  std::string name;  // Such as "traces 1.2.2.11": the field numbers down to the repeated field.
  otlp::Signal signal;
  std::string encoded;
  bool is_alike = false;  // Another shape tests many attributes in a more typical field.
};

struct ShapeSize {
  size_t text_bytes = 0;
  size_t parts = 0;
  bool has_shared_key = false;  // All attribute maps have the key "k", for arguments to use.
};

class RequestShapes {
 public:
  // Returns one shape per repeated field, with all other texts long. If that field holds items, a
  // long resource would end the request early, so a second shape has a short resource.
  static std::vector<RequestShape> all(ShapeSize size) {
    using namespace otlp::field_table;
    std::vector<RequestShape> shapes;
    for (const auto& [signal, root] : {std::pair{otlp::Signal::traces, traces_data},
                                       std::pair{otlp::Signal::metrics, metrics_data},
                                       std::pair{otlp::Signal::logs, logs_data}}) {
      RequestShapes maker(size, signal, root, shapes);
      maker.explore(root);
    }
    return shapes;
  }

 private:
  using Shape = otlp::field_table::Shape;
  using enum otlp::field_table::Shape;
  enum class Resource : unsigned char { with_long_texts, with_short_texts };
  // The root, the resource and the scope come before the items.
  static constexpr size_t item_depth = 3;
  static constexpr size_t off_path = SIZE_MAX;

  RequestShapes(ShapeSize size, otlp::Signal signal, Shape root, std::vector<RequestShape>& shapes)
      : size_(size), signal_(signal), root_(root), shapes_(shapes) {}

  static bool is_packed(Shape shape) { return shape == packed_fixed64 || shape == packed_varint; }
  static bool is_data(Shape shape) { return shape >= numbers && shape <= summary; }
  static bool is_repeated(Shape message, Shape field) {
    constexpr Shape single[] = {array_value, map_value, resource,
                                scope,       status,    exponential_buckets};
    if (field == any_value) return message == array_value;
    return is_packed(field) || (field > any_value && !contains(single, field) && !is_data(field));
  }

  // Attributes are explored only once, within an item. Fields are visited from last to first, so a
  // metric's sum comes before its simpler gauge.
  void explore(Shape message) {
    const auto& fields = otlp::field_table::fields_of[message];
    for (auto number = static_cast<uint32_t>(fields.size() - 1); number > 0; --number) {
      const Shape field = fields[number];
      if (field < any_value && !is_packed(field)) continue;
      if (!seen_.emplace(message, number).second) continue;
      path_.push_back(number);
      if (is_repeated(message, field)) add_shapes(message, field);
      const bool is_item = otlp::field_table::is_item(message);
      if (field >= any_value && (field != key_value || is_item)) explore(field);
      path_.pop_back();
    }
  }

  void add_shapes(Shape message, Shape field) {
    const std::string name = fmt::format("{} {}", otlp::name_of(signal_), fmt::join(path_, "."));
    const bool is_around_items = message == resource || message == scope || message == metric;
    const bool is_point = message >= histogram_point && message <= summary_point;
    resource_ = Resource::with_long_texts;
    shapes_.push_back({name, signal_, write(root_, 0, 0, true),
                       field == key_value && (is_around_items || is_point)});
    if (!otlp::field_table::is_item(field) || path_.size() <= item_depth) return;
    resource_ = Resource::with_short_texts;
    shapes_.push_back({name + " with a short resource", signal_, write(root_, 0, 0, true)});
  }

  // `index` tells repeated parts apart.
  std::string write(Shape message, size_t depth, size_t index, bool is_long) const {
    if (depth != off_path) is_long = depth >= item_depth || resource_ == Resource::with_long_texts;
    const uint32_t next = depth == off_path ? 0 : path_[depth];
    const auto& fields = otlp::field_table::fields_of[message];
    const bool has_many_buckets = depth != off_path && is_packed(fields[next]);
    ProtobufWriter out;
    for (uint32_t number = 1; number < fields.size(); ++number) {
      const Shape field = fields[number];
      if (number != next && is_left_out(message, number, next)) continue;
      if (field == key_value && size_.has_shared_key)
        out.text(number, attribute("k", text_of(index, is_long)));
      if (field < any_value) {
        write_plain({message, number, index, is_long, has_many_buckets ? size_.parts : 1}, out);
      } else if (number != next) {
        out.text(number, write(field, off_path, index, is_long));
      } else if (depth + 1 < path_.size()) {
        out.text(number, write(field, depth + 1, index, is_long));
      } else {
        for (size_t i = 0; i < size_.parts; ++i) out.text(number, write(field, off_path, i, false));
      }
    }
    if (message == resource) {
      out.text(1, attribute("service.name", text_of(0, is_long)));
      out.text(1, attribute("loki.format", "logfmt"));  // Only logfmt repeats attribute keys.
    }
    return out.bytes();
  }

  // A value or metric gets just one of its oneof fields, and items only get requested sub-parts.
  static bool is_left_out(Shape message, uint32_t number, uint32_t next) {
    const auto& fields = otlp::field_table::fields_of[message];
    const Shape field = fields[number];
    constexpr uint32_t sum_field = 7;
    if (message == any_value) return next != 0 || field != text;
    if (is_data(field)) return is_data(fields[next]) || number != sum_field;
    return field == span_event || field == span_link || field == exemplar;
  }

  std::string text_of(size_t index, bool is_long) const {
    return fmt::format("t{}{}", index, std::string(is_long ? size_.text_bytes : 0, 'x'));
  }

  static std::string attribute(std::string_view key, std::string_view content) {
    ProtobufWriter value;
    value.text(1, content);
    ProtobufWriter pair;
    pair.text(1, key);
    pair.message(2, value);
    return pair.bytes();
  }

  struct Plain {
    Shape message;
    uint32_t number;
    size_t index;
    bool is_long;
    size_t buckets;
  };

  void write_plain(const Plain& plain, ProtobufWriter& out) const {
    const auto [message, number, index, is_long, buckets] = plain;
    const Shape field = otlp::field_table::fields_of[message][number];
    if (field == text) out.text(number, text_of(index, is_long));
    if (field == varint)
      out.number(number, 2);  // 2 means cumulative as a temporality, and gives a point a value.
    if (field == packed_varint) out.text(number, std::string(buckets, '\0'));
    if (field == fixed64) out.fixed64(number, fixed_number(message, number, index));
    if (field == binary) {
      const bool is_trace = number == (message == log_record ? 9U : message == exemplar ? 5U : 1U);
      out.text(number, fmt::format("{:0{}}", index, is_trace ? 16 : 8));
    }
    if (field != packed_fixed64) return;
    constexpr uint32_t bounds_field = 7;
    std::vector<double> values(number == bounds_field ? buckets : buckets + 1);
    for (size_t i = 0; number == bounds_field && i < buckets; ++i)
      values[i] = static_cast<double>(i);
    out.text(number,
             {reinterpret_cast<const char*>(values.data()), values.size() * sizeof(double)});
  }

  // All buckets are empty, so the counts are 0.
  uint64_t fixed_number(Shape message, uint32_t number, size_t index) const {
    if (message == quantile)
      return std::bit_cast<uint64_t>(static_cast<double>(index) / static_cast<double>(size_.parts));
    const bool is_point = message >= number_point && message <= summary_point;
    return is_point && number > 3 ? 0 : 1'750'000'000'000'000'000 + number;
  }

  const ShapeSize size_;
  const otlp::Signal signal_;
  const Shape root_;
  std::vector<RequestShape>& shapes_;
  std::set<std::pair<Shape, uint32_t>> seen_;
  std::vector<uint32_t> path_;
  Resource resource_ = Resource::with_long_texts;
};

}  // namespace alloy::app
