#include "services/tracer.h"

#include <random>

#include <fmt/format.h>

#include "net/http/client/http_client.h"
#include "net/url.h"
#include "signals/otlp/messages.h"

namespace alloy {
namespace {

constexpr Duration batch_delay = 5s;
constexpr size_t batch_size = 512;
constexpr size_t waiting_max = 2048;
constexpr Duration remote_timeout = 30s;
constexpr std::string_view service_name = "alloy";

std::string random_id(size_t size) {
  thread_local std::mt19937_64 random(std::random_device{}());
  std::string id;
  while (id.size() < size) {
    const uint64_t number = random();
    id.append(reinterpret_cast<const char*>(&number), sizeof number);
  }
  // An id must not consist of zeros, because that means no id.
  if (id.find_first_not_of('\0') == std::string::npos) id.back() = 1;
  return id;
}

uint64_t unix_nano(WallTime time) {
  return static_cast<uint64_t>(std::chrono::nanoseconds(time.time_since_epoch()).count());
}

}  // namespace

struct Span::Record {
  Tracer* tracer = nullptr;
  TraceContext context;
  std::string parent_span_id;
  std::string name;
  SpanKind kind = SpanKind::internal;
  uint64_t begin = 0;  // Unix time in nanoseconds.
  SteadyTime begun;
  uint64_t end = 0;
  SpanStatus status = SpanStatus::unset;
  std::string message;
  std::vector<std::pair<std::string, std::variant<std::string, int64_t>>> attributes;
};

Span& Span::operator=(Span&& other) noexcept {
  end();
  context_ = std::move(other.context_);
  record_ = std::move(other.record_);
  return *this;
}

void Span::set(std::string_view name, std::variant<std::string, int64_t> value) {
  if (record_) record_->attributes.emplace_back(name, std::move(value));
}

void Span::set_status(SpanStatus status, std::string message) {
  if (!record_) return;
  record_->status = status;
  record_->message = std::move(message);
}

void Span::end() {
  if (!record_) return;
  Tracer* const tracer = record_->tracer;
  tracer->take(std::exchange(record_, nullptr));
}

Tracer::Tracer(const Identity& identity, Executor& executor, Clock& clock, Logger logger,
               MetricRegistry& metrics)
    : identity_(identity),
      executor_(executor),
      clock_(clock),
      logger_(std::move(logger)),
      metrics_(metrics),
      sampler_(std::make_shared<FractionSampler>(0)) {}

Tracer::~Tracer() = default;

void Tracer::configure(Settings settings) {
  hand_on();
  std::erase(settings.receivers, nullptr);
  if (!settings.receivers.empty() && dropped_ == nullptr)
    dropped_ = &metrics_.counter("alloy_tracing_dropped_spans_total",
                                 "Spans of the program itself that nobody took in time.");
  is_wanted_ = !settings.receivers.empty();
  sends_context_ = settings.sends_context;
  fanout_.set_receivers(std::move(settings.receivers));
  const MutexLock lock(mutex_);
  // The previous sampler stays in use until the sampling server has answered.
  const bool was_remote = remote_.has_value();
  if (!settings.remote) {
    sampler_ = std::make_shared<FractionSampler>(settings.sampling_fraction);
  } else if (remote_ != settings.remote) {
    sampling_changed_.notify();
  }
  remote_ = std::move(settings.remote);
  if (was_remote && !remote_) sampling_changed_.notify();
}

Span Tracer::start(std::string_view name, SpanKind kind, const TraceContext* parent) {
  Span span;
  if (!is_wanted_ && !sends_context_) return span;
  const bool has_parent = parent != nullptr && parent->exists();
  span.context_.trace_id = has_parent ? parent->trace_id : random_id(16);
  span.context_.span_id = random_id(8);
  if (has_parent) {
    span.context_.is_sampled = parent->is_sampled;
  } else {
    TraceSamplerPointer sampler;
    {
      const MutexLock lock(mutex_);
      sampler = sampler_;
    }
    span.context_.is_sampled = sampler->keeps(span.context_.trace_id, name);
  }
  if (!span.context_.is_sampled || !is_wanted_) return span;
  span.record_ = std::make_shared<Span::Record>();
  Span::Record& record = *span.record_;
  record.tracer = this;
  record.context = span.context_;
  if (has_parent) record.parent_span_id = parent->span_id;
  record.name = name;
  record.kind = kind;
  record.begin = unix_nano(clock_.wall());
  record.begun = clock_.steady();
  return span;
}

void Tracer::take(std::shared_ptr<Span::Record> record) {
  // A clock that is set meanwhile makes no span shorter or longer.
  record->end =
      record->begin + static_cast<uint64_t>(Duration(clock_.steady() - record->begun).count());
  const MutexLock lock(mutex_);
  if (ended_.size() >= waiting_max) return dropped_.load()->add();
  ended_.push_back(std::move(record));
  if (ended_.size() == batch_size) filled_.notify();
}

std::string Tracer::encode(const std::vector<std::shared_ptr<Span::Record>>& records) const {
  using otlp::AnyValue;
  using otlp::Lazy;
  Scratch scratch;
  const auto traces = Lazy<otlp::Telemetry<otlp::Span>>::create(scratch);
  auto& resources = traces.edit().resources;
  auto& resource =
      resources.push_back(scratch, Lazy<otlp::ResourceItems<otlp::Span>>::create(scratch)).edit();
  otlp::Attributes& about = resource.resource.edit().attributes;
  about.set(scratch, "service.name", AnyValue::text(service_name));
  about.set(scratch, "service.version", AnyValue::text(identity_.version));
  // Users of Grafana Alloy's traces rely on these attributes.
  about.set(scratch, "telemetry.sdk.name", AnyValue::text("opentelemetry"));
  about.set(scratch, "telemetry.sdk.language", AnyValue::text("go"));
  auto& scope =
      resource.scopes.push_back(scratch, Lazy<otlp::ScopeItems<otlp::Span>>::create(scratch))
          .edit();
  scope.scope.edit().name = service_name;
  for (const auto& record : records) {
    otlp::Span& span = scope.items.push_back(scratch, Lazy<otlp::Span>::create(scratch)).edit();
    span.trace_id = record->context.trace_id;
    span.span_id = record->context.span_id;
    span.parent_span_id = record->parent_span_id;
    span.name = record->name;
    span.kind = static_cast<uint32_t>(record->kind);
    span.start_time_unix_nano = record->begin;
    span.end_time_unix_nano = record->end;
    for (const auto& [name, value] : record->attributes) {
      const auto* text = std::get_if<std::string>(&value);
      span.attributes.set(
          scratch, name,
          text != nullptr ? AnyValue::text(*text) : AnyValue::integer(std::get<int64_t>(value)));
    }
    if (record->status == SpanStatus::unset) continue;
    otlp::Status& status = span.status.edit();
    status.code = static_cast<uint32_t>(record->status);
    status.message = record->message;
  }
  std::string encoded;
  traces.append_to(encoded);
  return encoded;
}

void Tracer::hand_on() {
  std::vector<std::shared_ptr<Span::Record>> records;
  {
    const MutexLock lock(mutex_);
    records.swap(ended_);
  }
  if (records.empty()) return;
  if (!fanout_.has_receivers()) return dropped_.load()->add(static_cast<double>(records.size()));
  const auto taken = fanout_.receive({.signal = otlp::Signal::traces,
                                      .encoded = encode(records),
                                      .items = records.size(),
                                      .delivery = nullptr,
                                      .client = nullptr});
  if (taken) return;
  dropped_.load()->add(static_cast<double>(records.size()));
  logger_.debug("traces of the program were not taken", {{"err", taken.error()}});
}

Task<> Tracer::run(StopToken stop) {
  TaskGroup sampling(executor_.any());
  sampling.spawn(follow_remote(this, stop));
  while (!stop.stop_requested()) {
    co_await filled_.wait(stop, batch_delay);
    hand_on();
  }
  co_await sampling.join();
  hand_on();
}

Task<> Tracer::follow_remote(Tracer* self, StopToken stop) {
  while (!stop.stop_requested()) {
    std::optional<RemoteSampling> remote;
    {
      const MutexLock lock(self->mutex_);
      remote = self->remote_;
    }
    if (!remote) {
      co_await self->sampling_changed_.wait(stop);
      continue;
    }
    auto sampler = co_await self->ask_remote(*remote, stop);
    if (stop.stop_requested()) co_return;
    if (!sampler) {
      self->logger_.warn("can't get the sampling strategy", {{"err", sampler.error()}});
    } else {
      const MutexLock lock(self->mutex_);
      if (self->remote_ == remote) self->sampler_ = *std::move(sampler);
    }
    co_await self->sampling_changed_.wait(stop, remote->refresh_interval);
  }
}

Task<Result<TraceSamplerPointer>> Tracer::ask_remote(RemoteSampling remote, StopToken stop) {
  CO_TRY(const auto client,
         net::HttpClient::create(executor_.any(), {.proxy = {.from_environment = true},
                                                   .user_agent = identity_.user_agent}));
  CO_TRY(const auto url, net::parse_url(remote.url));
  const std::string query = net::encode_query({{"service", std::string(service_name)}});
  CO_TRY(const auto response,
         co_await client->fetch({.url = fmt::format("{}?{}", remote.url, query),
                                 .timeout = remote_timeout,
                                 .body_size_max = 1 << 20},
                                std::move(stop)));
  if (!response.is_success()) {
    co_return fail(fmt::format("{} answered {}", url.redacted(), response.status_line));
  }
  co_return read_sampling_strategy(response.body, remote.operations_max, clock_);
}

}  // namespace alloy
