#include "components/otelcol/receiver/datadog/stats.h"

#include <cctype>
#include <map>
#include <span>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/formats/message_pack.h"
#include "base/protobuf.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

constexpr std::string_view metric_name = "dd.internal.stats.payload";

// The same messages exist in MessagePack, where members have names, and in protobuf, where they
// have numbers (github.com/DataDog/datadog-agent, pkg/proto/datadog/trace/stats.proto).
struct Member {
  enum class Type : uint8_t { text, number, flag, texts, group, bucket };
  std::string_view name;
  uint32_t field;
  Type type = Type::text;
};
using enum Member::Type;

constexpr std::array payload_members = std::to_array<Member>({
    {"Hostname", 1},
    {"Env", 2},
    {"Version", 3},
    {"Stats", 4, bucket},
    {"Lang", 5},
    {"TracerVersion", 6},
    {"RuntimeID", 7},
    {"Sequence", 8, number},
    {"AgentAggregation", 9},
    {"Service", 10},
    {"ContainerID", 11},
    {"Tags", 12, texts},
    {"GitCommitSha", 13},
    {"ImageTag", 14},
    {"ProcessTagsHash", 15, number},
    {"ProcessTags", 16},
});
constexpr std::array bucket_members = std::to_array<Member>({
    {"Start", 1, number},
    {"Duration", 2, number},
    {"Stats", 3, group},
    {"AgentTimeShift", 4, number},
});
constexpr std::array group_members = std::to_array<Member>({
    {"Service", 1},
    {"Name", 2},
    {"Resource", 3},
    {"HTTPStatusCode", 4, number},
    {"Type", 5},
    {"DBType", 6},
    {"Hits", 7, number},
    {"Errors", 8, number},
    {"Duration", 9, number},
    {"OkSummary", 10},
    {"ErrorSummary", 11},
    {"Synthetics", 12, flag},
    {"TopLevelHits", 13, number},
    {"SpanKind", 15},
    {"PeerTags", 16, texts},
    {"IsTraceRoot", 17, number},
    {"GRPCStatusCode", 18},
    {"HTTPMethod", 19},
    {"HTTPEndpoint", 20},
});

// A statement with a question mark for each text and number, which may be anybody's secrets.
std::string hide_values(std::string_view statement) {
  std::string hidden;
  const auto is_word = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) || c == '_';
  };
  for (size_t i = 0; i < statement.size();) {
    const char c = statement[i];
    if (c == '\'') {
      for (++i; i < statement.size() && statement[i] != '\''; ++i)
        if (statement[i] == '\\') ++i;
      ++i;
      hidden += '?';
    } else if (std::isdigit(static_cast<unsigned char>(c)) &&
               (hidden.empty() || !is_word(hidden.back()))) {
      while (i < statement.size() && (is_word(statement[i]) || statement[i] == '.')) ++i;
      hidden += '?';
    } else {
      hidden += c;
      ++i;
    }
  }
  return hidden;
}

bool is_letter(char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0; }
// Datadog joins data by names in lower case with underscores for what tags can't contain
// (docs.datadoghq.com/getting_started/tagging). Letters of other scripts stay.
std::string normalize_tag(std::string_view text, bool starts_with_letter) {
  std::string tag;
  for (const char c : text) {
    const bool is_other = static_cast<signed char>(c) < 0;
    if (is_letter(c) || c == ':' || is_other) {
      tag += static_cast<char>(is_other ? c : std::tolower(c));
    } else if (tag.empty() && starts_with_letter) {
      continue;
    } else if (ascii::is_digit(c) || c == '.' || c == '/' || c == '-') {
      tag += c;
    } else if (!tag.ends_with('_')) {
      tag += '_';
    }
  }
  if (tag.ends_with('_')) tag.pop_back();
  return tag;
}

// Operation names follow the rules of metric names: letters, digits, dots, single underscores.
std::string normalize_operation(std::string_view text) {
  std::string name;
  for (const char c : text) {
    if (is_letter(c) || (ascii::is_digit(c) && !name.empty())) {
      name += c;
    } else if (!name.empty() && c == '.' && name.back() == '_') {
      name.back() = '.';
    } else if (!name.empty() && (c == '.' || (name.back() != '.' && name.back() != '_'))) {
      name += c == '.' ? '.' : '_';
    }
  }
  if (name.ends_with('_')) name.pop_back();
  return name.empty() ? "unnamed_operation" : name;
}

class StatsReader {
 public:
  StatsReader(std::string_view body, const Tracer& tracer)
      : reader_(body), tracer_(tracer), budget_(body.size()) {}

  // A StatsPayload with the stats of one tracer.
  std::string tracer_stats() {
    constexpr size_t metric_bytes = 1 << 10;
    budget_.add_bytes(metric_bytes + tracer_.version.size());
    Fields fields = read(payload_members);
    set_text(fields, 2, normalize_tag(text_of(fields, 2), true));
    if (text_of(fields, 5).empty()) set_text(fields, 5, tracer_.language);
    if (text_of(fields, 6).empty()) set_text(fields, 6, tracer_.version);
    ProtobufWriter whole;
    whole.text(3, join(fields));
    whole.number(5, 1);  // Marks the statistics as computed by the client.
    return whole.bytes();
  }
  // Calls `on_stats` with the statistics of each tracer.
  template <class OnStats>
  void agent_stats(const OnStats& on_stats) {
    for (uint32_t left = reader_.map(); left > 0 && !reader_.is_broken(); --left) {
      if (reader_.text() != "Stats") {
        reader_.skip();
        continue;
      }
      for (uint32_t count = reader_.array(); count > 0 && !reader_.is_broken(); --count)
        on_stats(tracer_stats());
    }
  }
  Result<> check() const {
    TRY(budget_.check());
    if (reader_.is_broken()) return fail("stats are no valid MessagePack", ErrorKind::invalid);
    return {};
  }

 private:
  // A field's value as text, or the whole field encoded as protobuf.
  struct Field {
    std::string text;
    ProtobufWriter encoded;
  };
  using Fields = std::map<uint32_t, Field>;  // Keyed by protobuf's field number.

  static std::string_view text_of(const Fields& fields, uint32_t field) {
    const auto found = fields.find(field);
    return found == fields.end() ? std::string_view() : found->second.text;
  }
  static void set_text(Fields& fields, uint32_t field, std::string_view text) {
    fields[field].text = text;
  }
  static std::string join(const Fields& fields) {
    std::string message;
    for (const auto& [number, field] : fields) {
      ProtobufWriter writer;
      if (!field.text.empty()) writer.text(number, field.text);
      message += writer.bytes() + field.encoded.bytes();
    }
    return message;
  }

  Fields read(std::span<const Member> members) {
    // An unnamed service gets a name with the tracer's language, so those copies are charged.
    constexpr size_t copies = 4;
    if (!budget_.add_items(1) || !budget_.add_bytes(copies * tracer_.language.size()))
      reader_.refuse();
    Fields fields;
    for (uint32_t left = reader_.map(); left > 0 && !reader_.is_broken(); --left) {
      const std::string_view name = reader_.text();
      const auto member = std::ranges::find(members, name, &Member::name);
      if (member == members.end()) {
        reader_.skip();
      } else {
        read_member(*member, fields[member->field]);
      }
    }
    return fields;
  }

  void read_member(const Member& member, Field& field) {
    if (member.type == text) {
      field.text = reader_.text();
    } else if (member.type == number) {
      field.encoded.number(member.field, static_cast<uint64_t>(reader_.integer()));
    } else if (member.type == flag) {
      field.encoded.number(member.field, reader_.boolean());
    } else {
      for (uint32_t left = reader_.array(); left > 0 && !reader_.is_broken(); --left) {
        if (member.type == texts) field.encoded.text(member.field, reader_.text());
        if (member.type == bucket) field.encoded.text(member.field, join(read(bucket_members)));
        if (member.type == group) field.encoded.text(member.field, group_message());
      }
    }
  }

  // The span's resource may contain query values. It serves as the name if that is missing.
  std::string group_message() {
    Fields fields = read(group_members);
    const std::string service = normalize_tag(text_of(fields, 1), false);
    const std::string unnamed = tracer_.language.empty()
                                    ? "unnamed-service"
                                    : fmt::format("unnamed-{}-service", tracer_.language);
    set_text(fields, 1, service.empty() ? unnamed : service);
    set_text(fields, 2, normalize_operation(text_of(fields, 2)));
    std::string resource(text_of(fields, 3));
    if (resource.empty()) resource = text_of(fields, 2);
    const std::string_view type = text_of(fields, 5);
    if (type == "sql" || type == "cassandra") resource = hide_values(resource);
    if (type == "redis") resource = resource.substr(0, resource.find(' '));
    set_text(fields, 3, resource);
    return join(fields);
  }

  MessagePackReader reader_;
  const Tracer tracer_;
  otlp::RequestBudget budget_;
};

class StatsMetrics {
 public:
  void add(std::string_view payload) {
    otlp::Metric& metric = builder_.add(builder_.add_scope(builder_.add_resource()));
    metric.name = metric_name;
    metric.sum.edit().temporality = otlp::Temporality::cumulative;
    otlp::NumberDataPoint& point = builder_.append(metric.sum.edit().points);
    put(builder_.scratch(), point.attributes, metric_name,
        otlp::AnyValue::bytes(builder_.scratch().keep(payload)));
  }
  otlp::Part build() const { return builder_.build(); }

 private:
  TelemetryBuilder<otlp::Metric> builder_;
};

}  // namespace

Result<otlp::Part> read_stats(std::string_view body, const Tracer& tracer) {
  StatsReader reader(body, tracer);
  StatsMetrics metrics;
  metrics.add(reader.tracer_stats());
  TRY(reader.check());
  return metrics.build();
}

Result<otlp::Part> read_agent_stats(std::string_view body, const Tracer& tracer) {
  StatsReader reader(body, tracer);
  StatsMetrics metrics;
  reader.agent_stats([&](const std::string& payload) { metrics.add(payload); });
  TRY(reader.check());
  return metrics.build();
}

}  // namespace alloy::otelcol::receiver_datadog
