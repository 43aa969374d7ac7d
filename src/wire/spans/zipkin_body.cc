#include "wire/spans/zipkin_body.h"

#include <arpa/inet.h>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/protobuf.h"
#include "base/text.h"
#include "text/go_strings.h"
#include "text/hex.h"
#include "text/json/json_builder.h"
#include "wire/spans/zipkin_span.h"

namespace alloy::wire {
namespace {

// The Collector rounds times to microseconds. In protobuf, it cuts off all but the span's start.
uint64_t rounded(uint64_t nanoseconds) { return nanoseconds / 1000 + nanoseconds % 1000 / 500; }

// The API's JSON has the names of spans and services in lower case.
std::string json_name(std::string_view name) { return json_string(to_lower(name)); }

std::string endpoint_json(const ZipkinSpan::Endpoint& endpoint) {
  std::vector<std::string> members;
  if (!endpoint.service.empty())
    members.push_back(R"("serviceName":)" + json_name(endpoint.service));
  if (!endpoint.address.empty()) {
    const bool is_ipv4 = endpoint.address.size() == 4;
    std::array<char, INET6_ADDRSTRLEN> text = {};
    ::inet_ntop(is_ipv4 ? AF_INET : AF_INET6, endpoint.address.data(), text.data(), text.size());
    members.push_back(fmt::format(R"("ipv{}":"{}")", is_ipv4 ? 4 : 6, text.data()));
  }
  if (endpoint.port != 0) members.push_back(fmt::format(R"("port":{})", endpoint.port));
  return fmt::format("{{{}}}", fmt::join(members, ","));
}

void append_span_json(const ZipkinSpan& span, std::string& out) {
  constexpr std::array kinds = {"", "CLIENT", "SERVER", "PRODUCER", "CONSUMER"};
  // A 64-bit id isn't padded with leading zeros to 128 bits.
  const bool is_short = span.trace_id.find_first_not_of('\0') >= 8;
  out += fmt::format(R"({{"traceId":"{}","id":"{}")",
                     to_hex(span.trace_id.substr(is_short ? 8 : 0)), to_hex(span.id));
  if (!span.parent_id.empty()) out += fmt::format(R"(,"parentId":"{}")", to_hex(span.parent_id));
  if (!span.name.empty()) out += R"(,"name":)" + json_name(span.name);
  if (span.kind != ZipkinSpan::Kind::none)
    out += fmt::format(R"(,"kind":"{}")", kinds[static_cast<size_t>(span.kind)]);
  if (span.start > 0) out += fmt::format(R"(,"timestamp":{})", rounded(span.start));
  if (span.duration > 0) out += fmt::format(R"(,"duration":{})", rounded(span.duration));
  if (!span.local.empty()) out += R"(,"localEndpoint":)" + endpoint_json(span.local);
  if (!span.remote.empty()) out += R"(,"remoteEndpoint":)" + endpoint_json(span.remote);
  std::vector<std::string> parts;
  for (const auto& [time, value] : span.annotations)
    parts.push_back(
        fmt::format(R"({{"timestamp":{},"value":{}}})", rounded(time), json_string(value)));
  if (!parts.empty()) out += fmt::format(R"(,"annotations":[{}])", fmt::join(parts, ","));
  parts.clear();
  for (const auto& [name, value] : span.tags)
    parts.push_back(json_string(name) + ":" + json_string(value));
  if (!parts.empty()) out += fmt::format(R"(,"tags":{{{}}})", fmt::join(parts, ","));
  out += '}';
}

ProtobufWriter endpoint_message(const ZipkinSpan::Endpoint& endpoint) {
  ProtobufWriter message;
  if (!endpoint.service.empty()) message.text(1, endpoint.service);
  if (!endpoint.address.empty())
    message.text(endpoint.address.size() == 4 ? 2 : 3, endpoint.address);
  message.number(4, endpoint.port);
  return message;
}

// The span is an element of a ListOfSpans.
void append_span_message(const ZipkinSpan& span, std::string& out) {
  ProtobufWriter message;
  message.text(1, span.trace_id);
  if (!span.parent_id.empty()) message.text(2, span.parent_id);
  message.text(3, span.id);
  message.number(4, static_cast<uint64_t>(span.kind));
  message.text(5, span.name);
  if (span.start > 0) message.fixed64(6, rounded(span.start));
  message.number(7, span.duration / 1000);
  if (!span.local.empty()) message.message(8, endpoint_message(span.local));
  if (!span.remote.empty()) message.message(9, endpoint_message(span.remote));
  for (const auto& [time, value] : span.annotations) {
    ProtobufWriter annotation;
    annotation.fixed64(1, time / 1000);
    annotation.text(2, value);
    message.message(10, annotation);
  }
  for (const auto& [name, value] : span.tags) {
    ProtobufWriter tag;
    tag.text(1, name);
    tag.text(2, value);
    message.message(11, tag);
  }
  protobuf::append_bytes_field(out, 1, message.bytes());
}

}  // namespace

size_t write_zipkin_body(std::string_view encoded, ZipkinForm form,
                         const std::function<bool(std::string_view)>& add,
                         std::string_view default_service) {
  const bool is_json = form == ZipkinForm::json;
  std::string one;
  const size_t without_id =
      for_each_zipkin_span(encoded, default_service, [&](const ZipkinSpan& span) {
        one = !is_json ? "" : one.empty() ? "[" : ",";
        (is_json ? append_span_json : append_span_message)(span, one);
        return add(one);
      });
  if (is_json) add(one.empty() ? "[]" : "]");
  return without_id;
}

}  // namespace alloy::wire
