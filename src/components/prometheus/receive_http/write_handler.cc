#include "components/prometheus/receive_http/write_handler.h"

#include <algorithm>
#include <deque>

#include <fmt/format.h>
#include <snappy.h>

#include "base/text.h"
#include "components/prometheus/receive_http/content_type.h"
#include "components/prometheus/shared/exemplar_labels.h"
#include "components/shared/incoming/admitted_http.h"
#include "signals/batch_target.h"
#include "signals/many_labels.h"
#include "signals/relabel_cache.h"
#include "wire/remote_write_types.h"

namespace alloy::prometheus::receive_http {

namespace {

using wire::RemoteWriteProtocol;
using Request = wire::WriteRequest;

// Before and after decompression, as in Prometheus.
constexpr size_t body_bytes_max = size_t{32} << 20;
// Samples further ahead of the clock than this are refused.
constexpr Duration ahead_max = 10min;
// The maximum number of problems in a response and in the log messages of a request.
constexpr size_t problems_shown = 20;

// Labels as Prometheus takes them: a metric's name, and everything in UTF-8.
bool is_valid(std::span<const Label> labels) {
  bool has_name = false;
  for (const Label& label : labels) {
    if (label.name.empty() || !is_utf8(label.name) || !is_utf8(label.value)) return false;
    if (label.name == metric_name_label) has_name = !label.value.empty();
  }
  return has_name;
}

// Protocol 2.0 has each text once, however many series and exemplars refer to it.
Result<> check_repetition(const Request& request, size_t message_bytes) {
  otlp::RequestBudget budget(message_bytes);
  for (const Request::Series& series : request.series()) {
    const size_t items = series.samples.size + series.histograms.size + series.exemplars.size;
    TRY(charge_labels(budget, request.labels(series.labels), items));
    budget.add_bytes(series.metadata.help.size() + series.metadata.unit.size() * (items + 1));
    for (const Request::Exemplar& exemplar : request.exemplars(series))
      budget.add_bytes(label_bytes(request.labels(exemplar.labels)));
  }
  return budget.check();
}

// Reports the numbers of written items in the header fields that protocol 2.0 requires.
void report_written(const MetricBatch& batch, net::ServerResponse& response) {
  const auto report = [&](std::string_view what, size_t written) {
    response.headers.set(fmt::format("X-Prometheus-Remote-Write-{}-Written", what),
                         fmt::format("{}", written));
  };
  report("Samples", batch.samples.size());
  report("Histograms", batch.histograms.size());
  report("Exemplars", batch.exemplars.size());
}

// The errors of several receivers, one a line, as Grafana Alloy lists them.
std::string list_errors(std::string_view errors) {
  const std::vector<std::string_view> lines = split(errors, '\n');
  std::string list =
      fmt::format("{} error{} occurred:\n", lines.size(), lines.size() == 1 ? "" : "s");
  for (const std::string_view line : lines) list += fmt::format("\t* {}\n", line);
  return list + "\n";
}

// On a full disk, samples are only safe once a backend has them. Prometheus waits for 30 s.
constexpr Duration durability_timeout = 20s;

struct Durability {
  Event settled;
  std::atomic<bool> is_reached = false;
};

DeliveryPointer delivery_for(std::shared_ptr<Durability> durable) {
  auto delivery = Delivery::create([durable = std::move(durable)](Delivery::Outcome outcome) {
    durable->is_reached = outcome == Delivery::Outcome::delivered;
    durable->settled.notify();
  });
  // The client keeps refused samples, so a full queue needn't delete data to take them.
  delivery->mark_stored();
  return delivery;
}

}  // namespace

// The batch of one request.
struct WriteHandler::Building {
  Settings settings;
  int64_t time_max_ms = 0;
  std::vector<Label> labels;  // The labels of the current series, sorted.
  const Series* series = nullptr;
  std::vector<SeriesRef> held;
  std::vector<Sample> samples;
  std::vector<HistogramSample> histograms;
  std::deque<NativeHistogram> coarser;  // Histograms whose resolution was reduced.
  std::vector<Exemplar> exemplars;
  std::deque<std::vector<Label>> exemplar_labels;
  std::vector<CreatedTimestamp> created;
  std::vector<SeriesMetadata> metadata;
  size_t invalid = 0;
  size_t problem_count = 0;
  size_t logged = 0;
  std::string problems;
  bool is_out_of_bounds = false;
  std::string first_problem;  // The first error about a single item.
  bool needs_items = false;   // Series without samples or histograms are refused.

  MetricBatch batch() const {
    return {.samples = samples,
            .histograms = histograms,
            .exemplars = exemplars,
            .created = created,
            .metadata = metadata};
  }
};

WriteHandler::WriteHandler(SeriesStore& store, MetricRegistry& metrics, Clock& clock, Logger logger)
    : store_(store),
      clock_(clock),
      logger_(std::move(logger)),
      invalid_(metrics.counter("prometheus_api_remote_write_invalid_labels_samples_total",
                               "Samples refused because their labels are not valid.",
                               flow::lost(flow::metrics, "invalid_labels"))),
      keeper_(store),
      fanout_(metrics) {
  metrics.counter("prometheus_api_remote_write_without_metadata_appended_samples_total",
                  "Samples passed on whose metadata could not be.");
}

void WriteHandler::configure(const Arguments& arguments) {
  fanout_.set_receivers(arguments.forward_to);
  const MutexLock lock(mutex_);
  settings_ = {.append_metadata = arguments.append_metadata,
               .type_and_unit_labels = arguments.enable_type_and_unit_labels,
               .accepts_v1 = arguments.accepts(RemoteWriteProtocol::v1),
               .accepts_v2 = arguments.accepts(RemoteWriteProtocol::v2)};
}

void WriteHandler::close() {
  fanout_.set_receivers({});
  const MutexLock lock(mutex_);
  closed_ = true;
}

WriteHandler::Settings WriteHandler::settings() const {
  const MutexLock lock(mutex_);
  return settings_;
}

Task<net::ServerResponse> WriteHandler::answer(std::shared_ptr<WriteHandler> self,
                                               net::ServerRequest request) {
  if (request.path != write_path) co_return net::text_response(404, "404 page not found");
  if (request.method != "POST") co_return net::ServerResponse{.status = 405};
  const std::string_view encoding = request.headers.get("Content-Encoding");
  if (!encoding.empty() && encoding != "snappy") {
    co_return net::text_response(
        415, fmt::format("{} encoding (compression) is not accepted by this server; only snappy "
                         "is acceptable",
                         encoding));
  }
  // The content type is checked before the body is decoded, as remote write 2.0 requires.
  const auto protocol = protocol_of(request.headers.get("Content-Type"));
  if (!protocol) {
    self->logger_.error("Error decoding remote write request", {{"err", protocol.error()}});
    co_return net::text_response(415, protocol.error().message());
  }
  const auto body = co_await request.body->read_all(body_bytes_max);
  if (!body) {
    const bool is_too_large = body.error().kind() == ErrorKind::full;
    co_return net::text_response(is_too_large ? 413 : 400, body.error().message());
  }
  const auto durable = std::make_shared<Durability>();
  net::ServerResponse response = self->write(*protocol, *body, request, delivery_for(durable));
  if (response.status != 204 || durable->is_reached) co_return response;
  co_await durable->settled.wait(request.stop, durability_timeout);
  if (durable->is_reached) co_return response;
  co_return net::text_response(503, "the samples could neither be stored nor sent");
}

net::ServerResponse WriteHandler::write(RemoteWriteProtocol protocol, const std::string& body,
                                        const net::ServerRequest& request,
                                        DeliveryPointer delivery) {
  size_t unpacked_size = 0;
  if (!snappy::GetUncompressedLength(body.data(), body.size(), &unpacked_size)) {
    return net::text_response(400, "s2: corrupt input");
  }
  if (unpacked_size > body_bytes_max) {
    return net::text_response(400, fmt::format("the request is larger than {} bytes unpacked: {}",
                                               body_bytes_max, unpacked_size));
  }
  if (const auto reserved = incoming::reserve(request, unpacked_size); !reserved)
    return net::text_response(413, reserved.error().message());
  std::string message;
  if (!snappy::Uncompress(body.data(), body.size(), &message)) {
    return net::text_response(400, "s2: corrupt input");
  }
  if (const auto reserved = incoming::reserve_for_messages(request, message); !reserved)
    return net::text_response(413, reserved.error().message());
  const Settings settings = this->settings();
  const bool is_v2 = protocol == RemoteWriteProtocol::v2;
  if (!(is_v2 ? settings.accepts_v2 : settings.accepts_v1)) {
    const std::string problem =
        fmt::format("{} protobuf message is not accepted by this server; only accepts {}",
                    is_v2 ? wire::write_request_v2 : wire::write_request_v1,
                    is_v2 ? wire::write_request_v1 : wire::write_request_v2);
    logger_.error("Unaccepted message type", {{"err", problem}});
    return net::text_response(415, problem);
  }
  wire::WriteRequest parsed;
  auto result = parsed.parse(message, protocol);
  if (result) result = check_repetition(parsed, message.size());
  if (!result) {
    logger_.error("Error decoding remote write request", {{"err", result.error()}});
    net::ServerResponse response = net::text_response(400, result.error().message());
    if (is_v2) report_written({}, response);
    return response;
  }
  DeclaredTypes types = wire::declared_types(parsed, message, protocol);
  const auto earlier = is_v2 ? nullptr : types_.add(types);
  const BatchFacts::PreviousTime previous = std::bind_front(&SeriesKeeper::last_ms, &keeper_);
  const BatchTargetScope scope(nullptr, earlier ? earlier.get() : &types,
                               {.may_be_partial = true, .previous_push_ms = &previous});
  return store(parsed, protocol, std::move(delivery));
}

net::ServerResponse WriteHandler::store(const wire::WriteRequest& request,
                                        RemoteWriteProtocol protocol, DeliveryPointer delivery) {
  const bool is_v2 = protocol == RemoteWriteProtocol::v2;
  Building out{.settings = settings(),
               .time_max_ms = to_unix_milliseconds(clock_.wall() + ahead_max)};
  out.needs_items = is_v2;
  out.settings.append_metadata &= is_v2;
  out.settings.type_and_unit_labels &= is_v2;
  for (const Request::Series& series : request.series()) take_series(request, series, out);
  if (out.logged > problems_shown) {
    logger_.warn("Further problems of a remote write request are not logged",
                 {{"count", out.logged - problems_shown}});
  }
  invalid_.add(static_cast<double>(out.invalid));

  net::ServerResponse response{.status = 204};
  // Remote write 1.0 can't report a partial failure, other than for series with invalid labels.
  if (!is_v2 && out.is_out_of_bounds) return net::text_response(400, out.first_problem);
  // As in Grafana Alloy, even an empty batch is passed on, which prometheus.echo shows.
  MetricBatch batch = out.batch();
  batch.delivery = std::move(delivery);
  if (const auto passed = fanout_.receive(batch); !passed) {
    logger_.error("Error while storing the remote write request", {{"err", passed.error()}});
    // Too large a request gets 413, or the sender would retry it for ever and send nothing else.
    return net::text_response(passed.error().is_too_large() ? 413 : 500,
                              list_errors(passed.error().message()));
  }
  keeper_.note_times(batch);
  if (!is_v2) return response;
  if (out.problem_count > 0) response = net::text_response(400, out.problems);
  report_written(out.batch(), response);
  return response;
}

void WriteHandler::log(LogLevel level, std::string_view message, std::string_view problem,
                       Building& out) {
  if (out.logged++ >= problems_shown) return;
  logger_.log(level, message, {{"err", problem}, {"series", describe_briefly(out.labels)}});
}

void WriteHandler::refuse(std::string problem, const Request::Series& series, Building& out) {
  log(LogLevel::warn, "Invalid series in a remote write request", problem, out);
  out.invalid += series.samples.size + series.histograms.size;
  if (out.problem_count++ >= problems_shown) return;
  if (!out.problems.empty()) out.problems += '\n';
  out.problems += problem;
}

// Returns false if the series is invalid, in which case the reason has been reported.
bool WriteHandler::take_labels(const wire::WriteRequest& request, const Request::Series& series,
                               Building& out) {
  const auto labels = request.labels(series.labels);
  out.labels.assign(labels.begin(), labels.end());
  if (!series.problem.empty()) return refuse(series.problem, series, out), false;
  if (out.settings.type_and_unit_labels) {
    const FamilyMetadata& metadata = series.metadata;
    if (metadata.type != FamilyType::unknown || !metadata.unit.empty()) {
      std::erase_if(out.labels, [](const Label& label) {
        return label.name == "__type__" || label.name == "__unit__";
      });
      if (metadata.type != FamilyType::unknown) {
        out.labels.push_back({"__type__", name_of(metadata.type)});
      }
      if (!metadata.unit.empty()) out.labels.push_back({"__unit__", metadata.unit});
    }
  }
  if (!std::ranges::is_sorted(out.labels, {}, &Label::name)) {
    std::ranges::sort(out.labels, {}, &Label::name);
  }
  if (!is_valid(out.labels)) {
    return refuse(
               fmt::format("invalid metric name or labels, got {}", describe_briefly(out.labels)),
               series, out),
           false;
  }
  const auto twice = std::ranges::adjacent_find(out.labels, {}, &Label::name);
  if (twice != out.labels.end()) {
    return refuse(fmt::format("invalid labels for series, labels {}, duplicated label {}",
                              describe_briefly(out.labels), abridged(twice->name)),
                  series, out),
           false;
  }
  if (out.needs_items && series.samples.size + series.histograms.size == 0) {
    return refuse(
               fmt::format("TimeSeries must contain at least one sample or histogram for series {}",
                           describe_briefly(out.labels)),
               series, out),
           false;
  }
  if (series.samples.size + series.histograms.size + series.exemplars.size == 0) return false;
  SeriesRef reference = store_.intern(out.labels);
  if (label_bytes(out.labels) <= cached_label_bytes_max) keeper_.keep(*reference);
  out.series = reference.get();
  out.held.push_back(std::move(reference));
  return true;
}

bool WriteHandler::take_series(const wire::WriteRequest& request, const Request::Series& series,
                               Building& out) {
  if (!take_labels(request, series, out)) return false;
  const auto refuse_item = [&](std::string problem) {
    if (!std::exchange(out.is_out_of_bounds, true)) out.first_problem = problem;
    log(LogLevel::error, "Sample refused", problem, out);
    if (out.problem_count++ >= problems_shown) return;
    if (!out.problems.empty()) out.problems += '\n';
    out.problems += fmt::format("{} for series {}", problem, describe_briefly(out.labels));
  };
  constexpr std::string_view too_far = "out of bounds: timestamp is too far in the future";
  for (const Request::Sample& sample : request.samples(series)) {
    if (sample.timestamp_ms > out.time_max_ms) {
      refuse_item(std::string(too_far));
      continue;
    }
    out.samples.push_back({out.series, sample.timestamp_ms, sample.value});
    if (sample.created_ms != 0) {
      out.created.push_back({out.series, sample.created_ms, sample.timestamp_ms});
    }
  }
  for (const Request::Histogram& sample : request.histograms(series)) {
    const NativeHistogram* histogram = &sample.histogram;
    if (histogram->schema > NativeHistogram::schema_max &&
        histogram->schema <= NativeHistogram::schema_max_reserved) {
      NativeHistogram& coarser = out.coarser.emplace_back(*histogram);
      coarser.reduce_to(NativeHistogram::schema_max);
      histogram = &coarser;
    }
    std::string problem = find_problem(*histogram);
    if (sample.timestamp_ms > out.time_max_ms) problem = too_far;
    if (!problem.empty()) {
      refuse_item(std::move(problem));
      continue;
    }
    out.histograms.push_back({out.series, sample.timestamp_ms, histogram});
    if (sample.created_ms != 0) {
      out.created.push_back({out.series, sample.created_ms, sample.timestamp_ms});
    }
  }
  take_exemplars(request, series, out);
  if (out.settings.append_metadata) take_metadata(series, out);
  return true;
}

void WriteHandler::take_exemplars(const wire::WriteRequest& request, const Request::Series& series,
                                  Building& out) {
  for (const Request::Exemplar& exemplar : request.exemplars(series)) {
    if (!exemplar.problem.empty()) {
      refuse_exemplar(exemplar.problem, out);
      continue;
    }
    // An exemplar from the future is dropped without failing the request.
    if (exemplar.timestamp_ms > out.time_max_ms) {
      log(LogLevel::error, "Exemplar dropped", "its time is too far in the future", out);
      continue;
    }
    const auto given = request.labels(exemplar.labels);
    auto& labels = out.exemplar_labels.emplace_back(given.begin(), given.end());
    std::erase_if(labels, [](const Label& label) { return label.value.empty(); });
    std::ranges::sort(labels, {}, &Label::name);
    if (!are_valid_exemplar_labels(labels)) {
      log(LogLevel::error, "Exemplar dropped", "its labels are too long or not unique", out);
      out.exemplar_labels.pop_back();
      continue;
    }
    out.exemplars.push_back({.series = out.series,
                             .labels = labels,
                             .value = exemplar.value,
                             .timestamp_ms = exemplar.timestamp_ms});
  }
}

void WriteHandler::refuse_exemplar(std::string_view why, Building& out) {
  const std::string problem =
      fmt::format("parsing exemplar for series {}: {}", describe_briefly(out.labels), why);
  log(LogLevel::error, "Exemplar refused", problem, out);
  if (out.problem_count++ >= problems_shown) return;
  if (!out.problems.empty()) out.problems += '\n';
  out.problems += problem;
}

void WriteHandler::take_metadata(const Request::Series& series, Building& out) {
  const FamilyMetadata& metadata = series.metadata;
  if (metadata.type == FamilyType::unknown && metadata.help.empty() && metadata.unit.empty()) {
    return;
  }
  out.metadata.push_back({out.series, metadata});
}

}  // namespace alloy::prometheus::receive_http
