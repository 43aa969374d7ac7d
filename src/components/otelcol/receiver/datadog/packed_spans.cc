// Spans in MessagePack, as tracers send them.
#include "components/otelcol/receiver/datadog/span.h"
#include "components/otelcol/shared/receiving/packed_value.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::receiver_datadog {
namespace {

using otlp::AnyValue;

// Calls `on_member` with each name; it reads the value, or returns false to have it skipped.
template <class OnMember>
void each_packed_member(MessagePackReader& reader, const OnMember& on_member) {
  const uint32_t size = reader.map();
  for (uint32_t i = 0; i < size && !reader.is_broken(); ++i)
    if (!on_member(reader.text())) reader.skip();
}

template <class T, class Read>
otlp::List<T> read_packed_list(MessagePackReader& reader, Scratch& scratch,
                               otlp::RequestBudget& budget, const Read& read,
                               uint64_t bytes_each = 1) {
  otlp::List<T> list;
  const uint32_t size = reader.array(bytes_each);
  if (!budget.add_items(size) || !budget.add_bytes(size * sizeof(T))) reader.refuse();
  for (uint32_t i = 0; i < size && !reader.is_broken(); ++i) list.push_back(scratch, read());
  return list;
}

class PackedReader {
 public:
  PackedReader(std::string_view body, Scratch& scratch)
      : reader_(body), scratch_(scratch), budget_(body.size()) {}

  otlp::List<Chunk> traces() {
    return read_packed_list<Chunk>(reader_, scratch_, budget_,
                                   [this] { return Chunk{.spans = spans()}; });
  }

  TracerPayload payload() {
    TracerPayload payload;
    each_packed_member(reader_, [&](std::string_view name) {
      std::string_view* const text = name == "container_id"       ? &payload.container_id
                                     : name == "language_name"    ? &payload.language
                                     : name == "language_version" ? &payload.language_version
                                     : name == "tracer_version"   ? &payload.tracer_version
                                     : name == "env"              ? &payload.environment
                                     : name == "hostname"         ? &payload.host
                                     : name == "app_version"      ? &payload.version
                                                                  : nullptr;
      if (text != nullptr) {
        *text = reader_.text();
      } else if (name == "tags") {
        payload.tags = tags();
      } else if (name == "chunks") {
        payload.chunks =
            read_packed_list<Chunk>(reader_, scratch_, budget_, [this] { return packed_chunk(); });
      } else {
        return false;
      }
      return true;
    });
    return payload;
  }

  bool is_broken() const { return reader_.is_broken(); }
  Result<> check() const { return budget_.check(); }

 private:
  uint64_t number() { return static_cast<uint64_t>(reader_.integer()); }

  Chunk packed_chunk() {
    Chunk chunk{.priority = 0};
    each_packed_member(reader_, [&](std::string_view name) {
      if (name == "priority") return void(chunk.priority = reader_.integer()), true;
      if (name == "spans") return void(chunk.spans = spans()), true;
      return false;
    });
    if (chunk.priority == priority_none) chunk.priority.reset();
    return chunk;
  }
  otlp::List<DatadogSpan> spans() {
    return read_packed_list<DatadogSpan>(
        reader_, scratch_, budget_, [this] { return span(); }, span_bytes_min);
  }
  // Reads a map whose members go into a list that grows.
  template <class OnMember>
  void each_kept_member(const OnMember& on_member) {
    each_packed_member(reader_, [&](std::string_view name) {
      if (!budget_.add_bytes(4 * sizeof(Tag))) reader_.refuse();
      return on_member(name);
    });
  }

  otlp::List<Tag> tags() {
    otlp::List<Tag> list;
    each_kept_member([&](std::string_view name) {
      list.push_back(scratch_, {name, reader_.text()});
      return true;
    });
    return list;
  }

  DatadogSpan span() {
    DatadogSpan span;
    each_packed_member(reader_, [&](std::string_view name) {
      std::string_view* const text = name == "service"    ? &span.service
                                     : name == "name"     ? &span.name
                                     : name == "resource" ? &span.resource
                                     : name == "type"     ? &span.type
                                                          : nullptr;
      uint64_t* const value = name == "trace_id"    ? &span.trace
                              : name == "span_id"   ? &span.id
                              : name == "parent_id" ? &span.parent
                              : name == "start"     ? &span.start_ns
                              : name == "duration"  ? &span.duration_ns
                                                    : nullptr;
      if (text != nullptr) {
        *text = reader_.text();
      } else if (value != nullptr) {
        *value = number();
      } else if (name == "error") {
        span.error = reader_.integer();
      } else if (name == "meta") {
        span.tags = tags();
      } else if (name == "metrics") {
        each_kept_member([&](std::string_view measure) {
          span.measures.push_back(scratch_, {measure, reader_.real()});
          return true;
        });
      } else if (name == "span_links") {
        span.links = read_packed_list<Link>(reader_, scratch_, budget_, [this] { return link(); });
      } else if (name == "span_events") {
        span.events =
            read_packed_list<Event>(reader_, scratch_, budget_, [this] { return event(); });
      } else {
        return false;
      }
      return true;
    });
    return span;
  }

  Link link() {
    Link link;
    each_packed_member(reader_, [&](std::string_view name) {
      if (name == "trace_id") return void(link.trace.low = number()), true;
      if (name == "trace_id_high") return void(link.trace.high = number()), true;
      if (name == "span_id") return void(link.span = number()), true;
      if (name == "tracestate") return void(link.state = reader_.text()), true;
      if (name == "flags") return void(link.flags = static_cast<uint32_t>(number())), true;
      if (name != "attributes") return false;
      for (const Tag& tag : tags())
        put(scratch_, link.attributes, tag.name, AnyValue::text(tag.value));
      return true;
    });
    return link;
  }

  Event event() {
    Event event;
    each_packed_member(reader_, [&](std::string_view name) {
      if (name == "time_unix_nano") return void(event.time_ns = number()), true;
      if (name == "name") return void(event.name = reader_.text()), true;
      if (name != "attributes") return false;
      each_kept_member([&](std::string_view attribute) {
        put(scratch_, event.attributes, attribute, typed_value());
        return true;
      });
      return true;
    });
    return event;
  }

  // Reads a value such as {"type": 2, "int_value": 5} from its only member besides the type.
  AnyValue typed_value() {
    AnyValue value;
    each_packed_member(reader_, [&](std::string_view name) {
      if (!name.ends_with("_value") || reader_.peek() == PackedType::nil) return false;
      value = read_packed_value(reader_, scratch_, budget_);
      if (name != "array_value" || !value.is(otlp::AnyKind::map)) return true;
      const AnyValue list = AnyValue::array(scratch_);
      const AnyValue* elements = value.as_map().find("values");
      if (elements != nullptr && elements->is(otlp::AnyKind::array)) {
        for (const AnyValue& element : elements->as_array()) {
          if (!element.is(otlp::AnyKind::map)) continue;
          for (const otlp::KeyValue& member : element.as_map())
            if (member.key.ends_with("_value")) list.as_array().push_back(scratch_, member.value);
        }
      }
      value = list;
      return true;
    });
    return value;
  }

  MessagePackReader reader_;
  Scratch& scratch_;
  otlp::RequestBudget budget_;
};

// Each text stands once in a list in front; spans are lists whose texts are places in it.
class DictionaryReader {
 public:
  DictionaryReader(std::string_view body, Scratch& scratch)
      : reader_(body), scratch_(scratch), budget_(body.size()) {}

  otlp::List<Chunk> traces() {
    if (reader_.array() != 2) reader_.refuse();
    texts_ = read_packed_list<std::string_view>(reader_, scratch_, budget_,
                                                [this] { return reader_.text(); });
    return read_packed_list<Chunk>(reader_, scratch_, budget_, [this] {
      return Chunk{.spans = read_packed_list<DatadogSpan>(reader_, scratch_, budget_,
                                                          [this] { return listed_span(); })};
    });
  }
  bool is_broken() const { return reader_.is_broken(); }
  Result<> check() const { return budget_.check(); }

 private:
  std::string_view listed_text() {
    const auto place = static_cast<uint64_t>(reader_.integer());
    if (place < texts_.size() && budget_.add_repeated(texts_[place].size())) return texts_[place];
    reader_.refuse();
    return {};
  }
  uint64_t number() { return static_cast<uint64_t>(reader_.integer()); }

  DatadogSpan listed_span() {
    DatadogSpan span;
    if (reader_.array() != 12) reader_.refuse();
    span.service = listed_text();
    span.name = listed_text();
    span.resource = listed_text();
    span.trace = number();
    span.id = number();
    span.parent = number();
    span.start_ns = number();
    span.duration_ns = number();
    span.error = reader_.integer();
    for (uint32_t left = reader_.map(); left > 0 && !reader_.is_broken(); --left) {
      const std::string_view name = listed_text();
      span.tags.push_back(scratch_, {name, listed_text()});
    }
    for (uint32_t left = reader_.map(); left > 0 && !reader_.is_broken(); --left) {
      const std::string_view name = listed_text();
      span.measures.push_back(scratch_, {name, reader_.real()});
    }
    span.type = listed_text();
    return span;
  }

  MessagePackReader reader_;
  Scratch& scratch_;
  otlp::List<std::string_view> texts_;
  otlp::RequestBudget budget_;
};

constexpr std::string_view broken_pack = "spans are no valid MessagePack";

}  // namespace

Result<TracerPayload> read_packed_traces(std::string_view body, Scratch& scratch) {
  PackedReader reader(body, scratch);
  TracerPayload payload{.chunks = reader.traces()};
  TRY(reader.check());
  if (reader.is_broken()) return fail(std::string(broken_pack), ErrorKind::invalid);
  return payload;
}

Result<TracerPayload> read_dictionary_traces(std::string_view body, Scratch& scratch) {
  DictionaryReader reader(body, scratch);
  TracerPayload payload{.chunks = reader.traces()};
  TRY(reader.check());
  if (reader.is_broken()) return fail(std::string(broken_pack), ErrorKind::invalid);
  return payload;
}

Result<TracerPayload> read_packed_payload(std::string_view body, Scratch& scratch) {
  PackedReader reader(body, scratch);
  TracerPayload payload = reader.payload();
  TRY(reader.check());
  if (reader.is_broken()) return fail(std::string(broken_pack), ErrorKind::invalid);
  return payload;
}

}  // namespace alloy::otelcol::receiver_datadog
