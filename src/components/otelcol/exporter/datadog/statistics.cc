#include "components/otelcol/exporter/datadog/statistics.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/protobuf.h"

namespace alloy::otelcol::exporter_datadog {
namespace {

constexpr uint64_t bucket_length = 10'000'000'000;
// A payload has so many groups at most.
constexpr size_t groups_max = 4000;

constexpr double accuracy = 0.01;
constexpr double sketch_gamma = (1 + accuracy) / (1 - accuracy);

// MessagePack, as far as statistics need it (github.com/msgpack/msgpack/blob/master/spec.md).
class PackWriter {
 public:
  explicit PackWriter(std::string& out) : out_(out) {}

  void map(size_t size) { head(0x80, 0xde, size); }
  void array(size_t size) { head(0x90, 0xdc, size); }
  void text(std::string_view text) {
    put(0xdb, text.size(), 4);
    out_ += text;
  }
  void bytes(std::string_view bytes) {
    put(0xc6, bytes.size(), 4);
    out_ += bytes;
  }
  void number(uint64_t value) { put(0xcf, value, 8); }
  void boolean(bool value) { out_ += static_cast<char>(value ? 0xc3 : 0xc2); }

 private:
  void head(unsigned small, unsigned large, size_t size) {
    if (size < 16) {
      out_ += static_cast<char>(small | size);
    } else {
      // MessagePack's type code for a 32-bit size is that for a 16-bit size plus one.
      put(large + 1, size, 4);
    }
  }
  void put(unsigned type, uint64_t value, int width) {
    out_ += static_cast<char>(type);
    for (int shift = (width - 1) * 8; shift >= 0; shift -= 8) {
      out_ += static_cast<char>(value >> shift);
    }
  }

  std::string& out_;
};

constexpr std::string_view usual_peer_tags[] = {"_dd.base_service",
                                                "active_record.db.vendor",
                                                "amqp.destination",
                                                "amqp.exchange",
                                                "amqp.queue",
                                                "aws.queue.name",
                                                "aws.s3.bucket",
                                                "bucketname",
                                                "cassandra.keyspace",
                                                "db.cassandra.contact.points",
                                                "db.couchbase.seed.nodes",
                                                "db.hostname",
                                                "db.instance",
                                                "db.name",
                                                "db.namespace",
                                                "db.system",
                                                "db.type",
                                                "grpc.host",
                                                "hostname",
                                                "http.host",
                                                "http.server_name",
                                                "messaging.destination",
                                                "messaging.destination.name",
                                                "messaging.kafka.bootstrap.servers",
                                                "messaging.rabbitmq.exchange",
                                                "messaging.system",
                                                "mongodb.db",
                                                "msmq.queue.path",
                                                "net.peer.name",
                                                "network.destination.ip",
                                                "network.destination.name",
                                                "out.host",
                                                "peer.hostname",
                                                "peer.service",
                                                "queuename",
                                                "rpc.service",
                                                "rpc.system",
                                                "sequel.db.vendor",
                                                "server.address",
                                                "streamname",
                                                "tablename",
                                                "topicname"};

}  // namespace

void DurationSketch::add(uint64_t nanoseconds) {
  if (nanoseconds == 0) {
    ++zeros_;
    return;
  }
  static const double log_of_gamma = std::log(sketch_gamma);
  const double index = std::floor(std::log(static_cast<double>(nanoseconds)) / log_of_gamma);
  ++counts_[static_cast<int32_t>(index)];
}

std::string DurationSketch::message() const {
  ProtobufWriter mapping;
  mapping.real(1, sketch_gamma);
  ProtobufWriter positive;
  for (const auto& [index, count] : counts_) {
    ProtobufWriter entry;
    entry.number(1, protobuf::zigzag(index));
    entry.real(2, count);
    positive.message(1, entry);
  }
  ProtobufWriter out;
  out.message(1, mapping);
  out.message(2, positive);
  out.message(3, ProtobufWriter());
  out.real(4, zeros_);
  return out.bytes();
}

Statistics::Statistics(const TraceArguments& arguments, std::string host,
                       std::string program_version)
    : arguments_(arguments), host_(std::move(host)), program_version_(std::move(program_version)) {}

std::vector<std::string> Statistics::peers_of(const DatadogSpan& span) const {
  std::vector<std::string> peers;
  if (!arguments_.peer_tags_aggregation) return peers;
  if (span.kind != "client" && span.kind != "producer" && span.kind != "consumer") return peers;
  const auto add = [&](std::string_view name) {
    if (const std::string value = span.tag(name); !value.empty()) {
      peers.push_back(fmt::format("{}:{}", name, value));
    }
  };
  for (const std::string_view name : usual_peer_tags) add(name);
  for (const std::string& name : arguments_.peer_tags) add(name);
  std::ranges::sort(peers);
  return peers;
}

void Statistics::add(const Sender& sender, const DatadogSpan& span) {
  const bool counts_by_kind = arguments_.compute_stats_by_span_kind && span.kind != "internal" &&
                              span.kind != "unspecified";
  if (!span.is_top_level && !span.is_measured && !counts_by_kind) return;
  const auto code = span.metrics.find("http.status_code");
  const uint64_t end = span.start + span.duration;
  Group& group = senders_[sender][end - end % bucket_length][{
      .service = span.service,
      .name = span.name,
      .resource = span.resource,
      .type = span.type,
      .kind = span.kind,
      .code = code == span.metrics.end() ? 0 : static_cast<uint64_t>(std::max(0.0, code->second)),
      .is_root = span.parent_id == 0,
      .peers = peers_of(span)}];
  ++group.hits;
  group.duration += span.duration;
  if (span.is_top_level) ++group.top_level_hits;
  if (span.is_error) ++group.errors;
  (span.is_error ? group.failures : group.successes).add(span.duration);
}

// Writes a group as Datadog's pb.ClientGroupedStats.
void Statistics::write_group(const GroupKey& key, const Group& group, std::string& out) {
  PackWriter pack(out);
  const auto text = [&](std::string_view name, std::string_view value) {
    pack.text(name);
    pack.text(value);
  };
  const auto number = [&](std::string_view name, uint64_t value) {
    pack.text(name);
    pack.number(value);
  };
  pack.map(15);
  text("Service", key.service);
  text("Name", key.name);
  text("Resource", key.resource);
  number("HTTPStatusCode", key.code);
  text("Type", key.type);
  number("Hits", group.hits);
  number("Errors", group.errors);
  number("Duration", group.duration);
  number("TopLevelHits", group.top_level_hits);
  text("SpanKind", key.kind);
  number("IsTraceRoot", key.is_root ? 1 : 2);  // The values true and false of Trilean.
  pack.text("OkSummary");
  pack.bytes(group.successes.message());
  pack.text("ErrorSummary");
  pack.bytes(group.failures.message());
  pack.text("Synthetics");
  pack.boolean(false);
  pack.text("PeerTags");
  pack.array(key.peers.size());
  for (const std::string& peer : key.peers) pack.text(peer);
}

std::vector<Payload> Statistics::take() {
  std::vector<Payload> payloads;
  const auto write = [&](const Sender& sender, uint64_t start, const std::string& groups,
                         size_t count) {
    Payload payload{"/api/v0.2/stats", "application/msgpack", "", 0};
    PackWriter pack(payload.body);
    const auto text = [&](std::string_view name, std::string_view value) {
      pack.text(name);
      pack.text(value);
    };
    pack.map(6);
    text("AgentHostname", host_);
    text("AgentEnv", "none");
    text("AgentVersion", program_version_);
    pack.text("ClientComputed");
    pack.boolean(false);
    // Other payloads may cover the same ten seconds.
    pack.text("SplitPayload");
    pack.boolean(true);
    pack.text("Stats");
    pack.array(1);
    pack.map(5);
    text("Hostname", sender.host);
    text("Env", sender.environment);
    text("Version", sender.version);
    text("ContainerID", sender.container);
    pack.text("Stats");
    pack.array(1);
    pack.map(3);
    pack.text("Start");
    pack.number(start);
    pack.text("Duration");
    pack.number(bucket_length);
    pack.text("Stats");
    pack.array(count);
    payload.body += groups;
    payloads.push_back(std::move(payload));
  };
  for (const auto& [sender, buckets] : senders_) {
    for (const auto& [start, bucket] : buckets) {
      std::string groups;
      size_t count = 0;
      for (const auto& [key, group] : bucket) {
        write_group(key, group, groups);
        if (++count < groups_max) continue;
        write(sender, start, std::exchange(groups, {}), std::exchange(count, 0));
      }
      if (count > 0) write(sender, start, groups, count);
    }
  }
  senders_.clear();
  return payloads;
}

}  // namespace alloy::otelcol::exporter_datadog
