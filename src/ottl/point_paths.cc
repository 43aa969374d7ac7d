// The paths of data points and their exemplars. Not every kind of point has every path: reading one
// that is not there gives nil, writing it fails.
#include "ottl/message_fields.h"

namespace alloy::ottl {
namespace {

using otlp::Exemplar;
using otlp::ExponentialBuckets;
using otlp::ExponentialHistogramDataPoint;
using otlp::HistogramDataPoint;
using otlp::Lazy;
using otlp::List;
using otlp::NumberDataPoint;
using otlp::NumberValue;
using otlp::SummaryDataPoint;

std::unexpected<Error> has_none() { return fail("this kind of data point has no such field"); }

constexpr auto start_time = [](auto& point) -> auto& { return point.start_time_unix_nano; };
constexpr auto end_time = [](auto& point) -> auto& { return point.time_unix_nano; };

template <auto member>
int64_t read_time(Context& c) {
  return c.point.visit(
      [](const auto& point) { return static_cast<int64_t>(member(point.read())); });
}
template <auto member>
void set_time(Context& c, int64_t time) {
  c.point.visit([time](const auto& point) { member(point.edit()) = static_cast<uint64_t>(time); });
}

template <auto member>
constexpr Field point_time_field(std::string_view name) {
  return {
      .name = name,
      .get = [](Context& c) { return Value::time(Moment::of_nanoseconds(read_time<member>(c))); },
      .set = [](Context& c, const Value& value) -> Result<> {
        TRY(const int64_t time, expect_time(value));
        set_time<member>(c, time);
        return {};
      }};
}
template <auto member>
constexpr Field point_nanoseconds_field(std::string_view name) {
  return {.name = name,
          .get = [](Context& c) { return Value::integer(read_time<member>(c)); },
          .set = [](Context& c, const Value& value) -> Result<> {
            TRY(const int64_t time, expect_integer(value));
            set_time<member>(c, time);
            return {};
          }};
}

constexpr Field attributes_field = {
    .name = "attributes",
    .get =
        [](Context& c) {
          return Value(AnyValue::of(const_cast<Attributes&>(c.point.attributes())));
        },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const Attributes* map, expect_map(value));
      if (map == &c.point.attributes()) return {};
      const AnyValue copy = AnyValue::of(*const_cast<Attributes*>(map)).deep_copy(c.scratch);
      c.point.visit([&](const auto& point) { point.edit().attributes = copy.as_map(); });
      return {};
    },
    .edit_map = [](Context& c) -> Attributes* {
      return c.point.visit([](const auto& point) { return &point.edit().attributes; });
    }};

constexpr Field flags_field = {
    .name = "flags",
    .get =
        [](Context& c) {
          return Value::integer(
              c.point.visit([](const auto& point) { return point.read().flags; }));
        },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const int64_t flags, expect_integer(value));
      c.point.visit([&](const auto& point) { point.edit().flags = static_cast<uint32_t>(flags); });
      return {};
    }};

constexpr Field value_int_field = {
    .name = "value_int",
    .get =
        [](Context& c) {
          const auto* point = c.point.as<NumberDataPoint>();
          if (point == nullptr) return Value();
          const NumberValue value = point->read().value;
          return Value::integer(value.kind == NumberValue::Kind::integer ? value.integer : 0);
        },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const int64_t number, expect_integer(value));
      const auto* point = c.point.as<NumberDataPoint>();
      if (point == nullptr) return has_none();
      point->edit().value = NumberValue::of(number);
      return {};
    }};

constexpr Field value_double_field = {
    .name = "value_double",
    .get =
        [](Context& c) {
          const auto* point = c.point.as<NumberDataPoint>();
          if (point == nullptr) return Value();
          const NumberValue value = point->read().value;
          return Value::real(value.kind == NumberValue::Kind::real ? value.real : 0);
        },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const double number, expect_real(value));
      const auto* point = c.point.as<NumberDataPoint>();
      if (point == nullptr) return has_none();
      point->edit().value = NumberValue::of(number);
      return {};
    }};

// Calls `visit(point)` for histograms of both kinds and summaries; otherwise returns `otherwise`.
template <class T, class Visit>
T with_count(Context& c, T otherwise, const Visit& visit) {
  if (const auto* point = c.point.as<HistogramDataPoint>()) return visit(*point);
  if (const auto* point = c.point.as<ExponentialHistogramDataPoint>()) return visit(*point);
  if (const auto* point = c.point.as<SummaryDataPoint>()) return visit(*point);
  return otherwise;
}

constexpr Field count_field = {
    .name = "count",
    .get =
        [](Context& c) {
          return with_count(c, Value(), [](const auto& point) {
            return Value::integer(static_cast<int64_t>(point.read().count));
          });
        },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const int64_t count, expect_integer(value));
      return with_count(c, Result<>(has_none()), [&](const auto& point) -> Result<> {
        point.edit().count = static_cast<uint64_t>(count);
        return {};
      });
    }};

double real_of(double value) { return value; }
double real_of(std::optional<double> value) { return value.value_or(0); }

constexpr Field sum_field = {
    .name = "sum",
    .get =
        [](Context& c) {
          return with_count(
              c, Value(), [](const auto& point) { return Value::real(real_of(point.read().sum)); });
        },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const double sum, expect_real(value));
      return with_count(c, Result<>(has_none()), [&](const auto& point) -> Result<> {
        point.edit().sum = sum;
        return {};
      });
    }};

template <class T>
Value list_of(const List<T>& numbers, Scratch& scratch) {
  AnyValue list = AnyValue::array(scratch);
  for (const T number : numbers) {
    if constexpr (std::is_same_v<T, double>) {
      list.as_array().push_back(scratch, AnyValue::real(number));
    } else {
      list.as_array().push_back(scratch, AnyValue::integer(static_cast<int64_t>(number)));
    }
  }
  return list;
}

template <class T>
Result<List<T>> numbers_of(const Value& value, Scratch& scratch) {
  TRY(const AnyArray* list, expect_list(value));
  List<T> numbers;
  for (const AnyValue& element : *list) {
    if constexpr (std::is_same_v<T, double>) {
      TRY(const double number, expect_real(element));
      numbers.push_back(scratch, number);
    } else {
      TRY(const int64_t number, expect_integer(element));
      numbers.push_back(scratch, static_cast<T>(number));
    }
  }
  return numbers;
}

// A field for a list of numbers that only one kind of data point has.
template <auto member>
constexpr Field numbers_field(std::string_view name) {
  using Point = MemberOf<decltype(member)>::Message;
  using Numbers = MemberOf<decltype(member)>::Type;
  using Number = std::remove_cvref_t<decltype(std::declval<Numbers>()[0])>;
  return {.name = name,
          .get =
              [](Context& c) {
                const auto* point = c.point.as<Point>();
                return point ? list_of(point->read().*member, c.scratch) : Value();
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            const auto* point = c.point.as<Point>();
            if (point == nullptr) return has_none();
            TRY(const Numbers numbers, numbers_of<Number>(value, c.scratch));
            point->edit().*member = numbers;
            return {};
          }};
}

// Defines the path for a numeric field of an exponential histogram.
template <auto member>
constexpr Field exponential_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                const auto* point = c.point.as<ExponentialHistogramDataPoint>();
                return point ? Value::integer(static_cast<int64_t>(point->read().*member))
                             : Value();
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            const auto* point = c.point.as<ExponentialHistogramDataPoint>();
            if (point == nullptr) return has_none();
            TRY(const int64_t number, expect_integer(value));
            using Type = MemberOf<decltype(member)>::Type;
            point->edit().*member = static_cast<Type>(number);
            return {};
          }};
}

using BucketsMember = Lazy<ExponentialBuckets> ExponentialHistogramDataPoint::*;

template <BucketsMember member>
constexpr Field buckets_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                const auto* point = c.point.as<ExponentialHistogramDataPoint>();
                return point ? Value::part(PartKind::buckets, &(point->read().*member)) : Value();
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            const auto* point = c.point.as<ExponentialHistogramDataPoint>();
            if (point == nullptr) return has_none();
            if (value.part_kind() != PartKind::buckets) return fail("expects buckets");
            const auto* source = static_cast<const Lazy<ExponentialBuckets>*>(value.part_object());
            const ExponentialBuckets from = source->read();
            ExponentialBuckets copied = from;
            // The point needs its own counts, because they are changed in place.
            copied.bucket_counts = {};
            for (const uint64_t count : from.bucket_counts)
              copied.bucket_counts.push_back(c.scratch, count);
            (point->edit().*member).edit() = copied;
            return {};
          }};
}

template <BucketsMember member>
constexpr Field offset_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                const auto* point = c.point.as<ExponentialHistogramDataPoint>();
                return point ? Value::integer((point->read().*member).read().offset) : Value();
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            const auto* point = c.point.as<ExponentialHistogramDataPoint>();
            if (point == nullptr) return has_none();
            TRY(const int64_t offset, expect_integer(value));
            (point->edit().*member).edit().offset = static_cast<int32_t>(offset);
            return {};
          }};
}

template <BucketsMember member>
constexpr Field bucket_counts_field(std::string_view name) {
  return {.name = name,
          .get =
              [](Context& c) {
                const auto* point = c.point.as<ExponentialHistogramDataPoint>();
                return point ? list_of((point->read().*member).read().bucket_counts, c.scratch)
                             : Value();
              },
          .set = [](Context& c, const Value& value) -> Result<> {
            const auto* point = c.point.as<ExponentialHistogramDataPoint>();
            if (point == nullptr) return has_none();
            TRY(const List<uint64_t> counts, numbers_of<uint64_t>(value, c.scratch));
            (point->edit().*member).edit().bucket_counts = counts;
            return {};
          }};
}

constexpr Field exemplars_field = {
    .name = "exemplars",
    .get =
        [](Context& c) {
          return c.point.visit([](const auto& point) {
            if constexpr (requires { point.read().exemplars; }) {
              const auto& exemplars = point.read().exemplars;
              return Value::part(PartKind::exemplars, &exemplars, exemplars.size());
            } else {
              return Value();
            }
          });
        },
    // Exemplars could only be copied from another point, which no statement can name.
    .set = [](Context&, const Value&) -> Result<> { return fail("exemplars can't be set"); }};

constexpr Field quantiles_field = {
    .name = "quantile_values",
    .get =
        [](Context& c) {
          const auto* point = c.point.as<SummaryDataPoint>();
          if (point == nullptr) return Value();
          const auto& quantiles = point->read().quantile_values;
          return Value::part(PartKind::quantile_values, &quantiles, quantiles.size());
        },
    .set = [](Context&, const Value&) -> Result<> { return fail("quantiles can't be set"); }};

}  // namespace

std::span<const Field> point_fields() {
  using Point = ExponentialHistogramDataPoint;
  static constexpr Field fields[] = {
      attributes_field,
      point_time_field<start_time>("start_time"),
      point_nanoseconds_field<start_time>("start_time_unix_nano"),
      point_time_field<end_time>("time"),
      point_nanoseconds_field<end_time>("time_unix_nano"),
      value_int_field,
      value_double_field,
      flags_field,
      count_field,
      sum_field,
      numbers_field<&HistogramDataPoint::explicit_bounds>("explicit_bounds"),
      numbers_field<&HistogramDataPoint::bucket_counts>("bucket_counts"),
      exponential_field<&Point::scale>("scale"),
      exponential_field<&Point::zero_count>("zero_count"),
      buckets_field<&Point::positive>("positive"),
      offset_field<&Point::positive>("positive.offset"),
      bucket_counts_field<&Point::positive>("positive.bucket_counts"),
      buckets_field<&Point::negative>("negative"),
      offset_field<&Point::negative>("negative.offset"),
      bucket_counts_field<&Point::negative>("negative.bucket_counts"),
      quantiles_field,
      exemplars_field,
      cache_field};
  return fields;
}

std::span<const Field> exemplar_fields() {
  static constexpr Field fields[] = {
      time_field<&Exemplar::time_unix_nano>("time"),
      integer_field<&Exemplar::time_unix_nano>("time_unix_nano"),
      {.name = "int_value",
       .get =
           [](Context& c) {
             const NumberValue value = c.exemplar->read().value;
             return Value::integer(value.kind == NumberValue::Kind::integer ? value.integer : 0);
           },
       .set = [](Context& c, const Value& value) -> Result<> {
         TRY(const int64_t number, expect_integer(value));
         c.exemplar->edit().value = NumberValue::of(number);
         return {};
       }},
      {.name = "double_value",
       .get =
           [](Context& c) {
             const NumberValue value = c.exemplar->read().value;
             return Value::real(value.kind == NumberValue::Kind::real ? value.real : 0);
           },
       .set = [](Context& c, const Value& value) -> Result<> {
         TRY(const double number, expect_real(value));
         c.exemplar->edit().value = NumberValue::of(number);
         return {};
       }},
      id_field<&Exemplar::trace_id, ValueKind::trace_id>("trace_id"),
      id_text_field<&Exemplar::trace_id, ValueKind::trace_id>("trace_id.string"),
      id_field<&Exemplar::span_id, ValueKind::span_id>("span_id"),
      id_text_field<&Exemplar::span_id, ValueKind::span_id>("span_id.string"),
      map_field<&Exemplar::filtered_attributes>("filtered_attributes"),
      cache_field};
  return fields;
}

}  // namespace alloy::ottl
