#include "components/pyroscope/java/flight_recording.h"

#include <algorithm>

#include "components/pyroscope/java/chunk.h"

namespace alloy::pyroscope::java {
namespace {

// A member of an object: its field's description and its value.
struct Member {
  const Chunk::Field* field = nullptr;
  const RecordedValue* value = nullptr;
};

Member find_member(const Chunk& chunk, uint64_t type_id, const RecordedValue& object,
                   std::string_view name) {
  const Chunk::Type* type = chunk.type(type_id);
  if (type == nullptr) return {};
  for (size_t i = 0; i < type->fields.size() && i < object.parts.size(); ++i)
    if (type->fields[i].name == name) return {&type->fields[i], &object.parts[i]};
  return {};
}

// Works like find_member(), but resolves a reference into a constant pool.
Member follow_member(const Chunk& chunk, uint64_t type_id, const RecordedValue& object,
                     std::string_view name) {
  Member member = find_member(chunk, type_id, object, name);
  if (member.value != nullptr && member.field->is_pooled)
    member.value = chunk.pooled(member.field->type, member.value->number);
  return member;
}

// A text may be nested in members called "string" or "name": a class has a symbol, and that has a
// text. `depth` limits the nesting.
std::string_view text_of(const Chunk& chunk, const Member& member, int depth = 3) {
  if (member.value == nullptr || depth == 0) return {};
  if (!member.value->text.empty()) return member.value->text;
  for (const char* name : {"string", "name"}) {
    const Member inner = follow_member(chunk, member.field->type, *member.value, name);
    if (const auto text = text_of(chunk, inner, depth - 1); !text.empty()) return text;
  }
  return {};
}

}  // namespace

std::string_view RecordedEvent::name() const { return chunk_.type(type_)->name; }

int64_t RecordedEvent::number(std::string_view field) const {
  const Member member = find_member(chunk_, type_, value_, field);
  return member.value == nullptr ? 0 : member.value->number;
}

int64_t RecordedEvent::nanoseconds(std::string_view field) const {
  const double seconds =
      static_cast<double>(number(field)) / static_cast<double>(chunk_.ticks_per_second());
  return static_cast<int64_t>(std::clamp(seconds, 0.0, 1e9) * 1e9);
}

std::string_view RecordedEvent::name_in(std::string_view field) const {
  return text_of(chunk_, follow_member(chunk_, type_, value_, field));
}

std::string_view RecordedEvent::thread_name() const {
  Member thread = follow_member(chunk_, type_, value_, "sampledThread");
  if (thread.value == nullptr) thread = follow_member(chunk_, type_, value_, "eventThread");
  if (thread.value == nullptr) return {};
  // The threads of the compiler and the garbage collector have no name in Java.
  for (const char* field : {"javaName", "osName"}) {
    const Member name = follow_member(chunk_, thread.field->type, *thread.value, field);
    if (const auto text = text_of(chunk_, name); !text.empty()) return text;
  }
  return {};
}

std::vector<RecordedFrame> RecordedEvent::stack() const {
  std::vector<RecordedFrame> stack;
  const Member trace = follow_member(chunk_, type_, value_, "stackTrace");
  if (trace.value == nullptr) return stack;
  const Member frames = find_member(chunk_, trace.field->type, *trace.value, "frames");
  if (frames.value == nullptr) return stack;
  for (const RecordedValue& frame : frames.value->parts) {
    const Member method = follow_member(chunk_, frames.field->type, frame, "method");
    if (method.value == nullptr) continue;
    const Member line = find_member(chunk_, frames.field->type, frame, "lineNumber");
    const Member type = follow_member(chunk_, method.field->type, *method.value, "type");
    const Member name = follow_member(chunk_, method.field->type, *method.value, "name");
    stack.push_back({.class_name = text_of(chunk_, type),
                     .method = text_of(chunk_, name),
                     .line = line.value == nullptr ? 0 : line.value->number});
  }
  return stack;
}

Result<> read_flight_recording(std::string_view file,
                               const std::function<void(const RecordedEvent&)>& visit) {
  while (!file.empty()) {
    TRY(const Chunk chunk, Chunk::read(file));
    TRY(chunk.visit(visit));
    file.remove_prefix(chunk.size());
  }
  return {};
}

}  // namespace alloy::pyroscope::java
