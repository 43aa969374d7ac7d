#include "components/prometheus/exporter/snmp/samples.h"

#include <algorithm>

#include "base/contains.h"
#include "base/text.h"
#include "components/prometheus/exporter/snmp/value_text.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_snmp {
namespace {

using OwnedLabels = std::vector<std::pair<std::string, std::string>>;

// The type of a value. That of an InetAddress or LldpPortId depends on the object before it.
ValueType resolve_type(ValueType type, ObjectId object, std::span<const uint32_t> row,
                       const Values& values, ValueType otherwise) {
  const bool depends = type == ValueType::address || type == ValueType::address_without_size ||
                       type == ValueType::lldp_port;
  if (!depends || object.empty()) return type;
  --object.back();
  object.insert(object.end(), row.begin(), row.end());
  const auto kind = values.find(object);
  if (kind == values.end()) return otherwise;
  return find_type(type, static_cast<int64_t>(kind->second.number)).value_or(otherwise);
}

// The labels of a table row, derived from the index that follows the column's object id.
class Row {
 public:
  Row(const Metric& metric, std::span<const uint32_t> numbers, const Values& values);
  OwnedLabels take() { return std::move(labels_); }

 private:
  void look_up(const Lookup& lookup, const Values& values);

  OwnedLabels labels_;
  std::map<std::string, std::vector<uint32_t>> numbers_;  // The OID index parts per label.
};

Row::Row(const Metric& metric, std::span<const uint32_t> numbers, const Values& values) {
  for (const Index& index : metric.indexes) {
    const auto before = numbers;
    std::string text = take_index(numbers, index);
    const auto used = before.first(before.size() - numbers.size());
    numbers_[index.label].assign(used.begin(), used.end());
    labels_.emplace_back(index.label, std::move(text));
  }
  for (const Lookup& lookup : metric.lookups) look_up(lookup, values);
}

void Row::look_up(const Lookup& lookup, const Values& values) {
  if (lookup.labels.empty()) {
    std::erase_if(labels_, [&](const auto& label) { return label.first == lookup.label; });
    return;
  }
  std::vector<uint32_t> row;
  for (const std::string& label : lookup.labels)
    row.insert(row.end(), numbers_[label].begin(), numbers_[label].end());
  ObjectId id = lookup.object;
  id.insert(id.end(), row.begin(), row.end());
  const auto found = values.find(id);
  std::string text;
  if (found != values.end()) {
    const ValueType type = resolve_type(lookup.type, lookup.object, row, values, lookup.type);
    text = text_of(found->second, type, lookup.values);
  }
  // Later lookups may use this value as their index.
  if (found != values.end() && found->second.kind == net::SnmpVariable::Kind::number)
    numbers_[lookup.label] = {static_cast<uint32_t>(found->second.number)};
  const auto known =
      std::ranges::find(labels_, lookup.label, &std::pair<std::string, std::string>::first);
  if (known == labels_.end()) {
    labels_.emplace_back(lookup.label, std::move(text));
  } else {
    known->second = std::move(text);
  }
}

class Writer {
 public:
  // `text_type` says how to interpret the value if the metric is a string.
  Writer(const Metric& metric, ValueType text_type, OwnedLabels labels, Metrics& out)
      : metric_(metric), text_type_(text_type), labels_(std::move(labels)), out_(out) {}

  void write(const net::SnmpVariable& variable);

 private:
  void add(const std::string& name, MetricKind kind, double value, LabelView more = {},
           std::string_view help_end = "");
  void add_number(std::optional<double> value);
  void add_states(const net::SnmpVariable& variable);
  void add_bits(const net::SnmpVariable& variable);
  void add_text(const net::SnmpVariable& variable);
  void add_extracts(const std::string& text);
  std::string name_of_value(double number) const;

  const Metric& metric_;
  const ValueType text_type_;
  const OwnedLabels labels_;
  Metrics& out_;
};

void Writer::add(const std::string& name, MetricKind kind, double value, LabelView more,
                 std::string_view help_end) {
  std::vector<LabelView> labels(labels_.begin(), labels_.end());
  if (!more.first.empty()) {
    // An enum state's label replaces a lookup label of the same name.
    std::erase_if(labels, [&](const LabelView& label) { return label.first == more.first; });
    labels.push_back(more);
  }
  out_.add(kind, name, metric_.help + std::string(help_end), labels, value);
}

// Adds a scaled sample, unless the value couldn't be read.
void Writer::add_number(std::optional<double> value) {
  if (!value) return;
  if (metric_.scale != 0) *value *= metric_.scale;
  add(metric_.name, metric_.type == ValueType::counter ? MetricKind::counter : MetricKind::gauge,
      *value + metric_.offset);
}

std::string Writer::name_of_value(double number) const {
  const auto known = metric_.values.find(static_cast<int64_t>(number));
  return known == metric_.values.end() ? format_double(number) : known->second;
}

// Adds one series per possible state of an enum value.
void Writer::add_states(const net::SnmpVariable& variable) {
  constexpr std::string_view help_end = " (EnumAsStateSet)";
  const std::string state = name_of_value(variable.number);
  add(metric_.name, MetricKind::gauge, 1, {metric_.name, state}, help_end);
  for (const auto& [number, name] : metric_.values)
    if (name != state) add(metric_.name, MetricKind::gauge, 0, {metric_.name, name}, help_end);
}

// A series for each bit, of which the first is the highest of the first byte.
void Writer::add_bits(const net::SnmpVariable& variable) {
  for (const auto& [number, name] : metric_.values) {
    const auto byte = static_cast<size_t>(number / 8);
    const bool is_on =
        byte < variable.bytes.size() &&
        (static_cast<unsigned char>(variable.bytes[byte]) >> (7 - number % 8) & 1) != 0;
    add(metric_.name, MetricKind::gauge, is_on ? 1 : 0, {metric_.name, name}, " (Bits)");
  }
}

void Writer::add_extracts(const std::string& text) {
  for (const auto& [suffix, extracts] : metric_.extracts) {
    for (const Extract& extract : extracts) {
      if (!extract.expression.matches(text)) continue;
      const auto value = parse_double(extract.expression.replace_all(text, extract.value));
      if (!value) continue;
      add(metric_.name + suffix, MetricKind::gauge, *value, {}, " (regex extracted)");
      break;
    }
  }
}

void Writer::add_text(const net::SnmpVariable& variable) {
  const std::string text = text_of(variable, text_type_, {});
  if (!metric_.extracts.empty()) {
    add_extracts(text);
  } else if (contains(labels_, metric_.name, &std::pair<std::string, std::string>::first)) {
    add(metric_.name, MetricKind::gauge, 1);  // The value is already a label of the row.
  } else {
    add(metric_.name, MetricKind::gauge, 1, {metric_.name, text});
  }
}

void Writer::write(const net::SnmpVariable& variable) {
  switch (metric_.type) {
    case ValueType::counter:
    case ValueType::gauge:
      return add_number(variable.number);  // A string variable has the number 0.
    case ValueType::date:
      return add_number(read_date(variable.bytes));
    case ValueType::parsed_date:
      return add_number(read_patterned_date(variable.bytes, metric_.date_pattern));
    case ValueType::ntp_time:
      return add_number(read_ntp_time(variable.bytes));
    case ValueType::enum_info:
      return add(metric_.name + "_info", MetricKind::gauge, 1,
                 {metric_.name, name_of_value(variable.number)}, " (EnumAsInfo)");
    case ValueType::enum_states:
      return add_states(variable);
    case ValueType::bits:
      return add_bits(variable);
    default:
      return add_text(variable);
  }
}

// The metric whose object a value is of: the shortest that its id begins with.
const Metric* find_metric(const std::map<ObjectId, const Metric*>& metrics, const ObjectId& id) {
  ObjectId start;
  for (const uint32_t number : id) {
    start.push_back(number);
    if (const auto found = metrics.find(start); found != metrics.end()) return found->second;
  }
  return nullptr;
}

}  // namespace

void add_samples(const Module& module, const Values& values, Metrics& out) {
  std::map<ObjectId, const Metric*> metrics;
  for (const Metric& metric : module.metrics) metrics.insert_or_assign(metric.object, &metric);
  for (const auto& [id, variable] : values) {
    const Metric* metric = find_metric(metrics, id);
    if (metric == nullptr) continue;
    const auto row = std::span(id).subspan(metric->object.size());
    const ValueType text_type =
        resolve_type(metric->type, metric->object, row, values, ValueType::octet_string);
    Writer(*metric, text_type, Row(*metric, row, values).take(), out).write(variable);
  }
}

}  // namespace alloy::prometheus::exporter_snmp
