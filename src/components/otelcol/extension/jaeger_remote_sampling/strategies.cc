#include "components/otelcol/extension/jaeger_remote_sampling/strategies.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/text.h"
#include "text/json_document.h"

namespace alloy::otelcol::extension_jaeger_remote_sampling {
namespace {

constexpr double probability_usual = 0.001;

// Reads a strategy, except its per-operation parts. Unknown types get the default probability.
Strategy read_basics(const JsonNode& node, std::vector<std::string>& problems) {
  Strategy strategy;
  const std::string_view type = node["type"].text();
  const double parameter = node["param"] ? node["param"].number() : 0;
  if (type == "probabilistic") {
    strategy.probability = parameter;
  } else if (type == "ratelimiting") {
    strategy.traces_per_second = static_cast<int32_t>(std::clamp(parameter, -2e9, 2e9));
  } else {
    strategy.probability = probability_usual;
    problems.push_back(fmt::format("unknown type of sampling strategy {}", quote_abridged(type)));
  }
  return strategy;
}

Strategy read_strategy(const JsonNode& node, std::vector<std::string>& problems) {
  Strategy strategy = read_basics(node, problems);
  const auto operations = node["operation_strategies"].elements();
  if (operations.empty()) return strategy;
  strategy.operations.emplace().default_probability =
      strategy.probability.value_or(probability_usual);
  for (const JsonNode& operation : operations) {
    const std::string_view name = operation["operation"].text();
    if (const auto probability = read_basics(operation, problems).probability) {
      strategy.operations->probabilities.emplace_back(name, *probability);
    } else {
      problems.push_back(
          fmt::format("operations such as {} can't have a rate limit", quote_abridged(name)));
    }
  }
  return strategy;
}

// Settings for an operation in all services also apply to this service, unless it overrides them.
void add_operations(const Strategy& general, Strategy& strategy) {
  if (!general.operations || (!strategy.operations && !strategy.probability)) return;
  if (!strategy.operations)
    strategy.operations.emplace().default_probability = *strategy.probability;
  auto& own = strategy.operations->probabilities;
  for (const auto& operation : general.operations->probabilities)
    if (std::ranges::find(own, operation.first, [](const auto& each) { return each.first; }) ==
        own.end())
      own.push_back(operation);
}

// A member that protobuf's JSON leaves out if it is zero.
std::string number_member(std::string_view name, double value) {
  return value == 0 ? "" : fmt::format("\"{}\":{}", name, format_double(value));
}

}  // namespace

std::string Strategy::to_json() const {
  std::string json = "{";
  const auto add = [&](const std::string& member) {
    if (member.empty()) return;
    if (!json.ends_with('{') && !json.ends_with('[')) json += ',';
    json += member;
  };
  if (traces_per_second) {
    add("\"strategyType\":1");
    add(fmt::format("\"rateLimitingSampling\":{{{}}}",
                    number_member("maxTracesPerSecond", *traces_per_second)));
  }
  if (probability) {
    add(fmt::format("\"probabilisticSampling\":{{{}}}",
                    number_member("samplingRate", *probability)));
  }
  if (operations) {
    add("\"operationSampling\":{");
    add(number_member("defaultSamplingProbability", operations->default_probability));
    add(number_member("defaultLowerBoundTracesPerSecond", operations->lower_bound));
    if (!operations->probabilities.empty()) add("\"perOperationStrategies\":[");
    for (const auto& [name, rate] : operations->probabilities) {
      std::string quoted;
      append_json_string(quoted, name);
      add(fmt::format("{{\"operation\":{},\"probabilisticSampling\":{{{}}}}}", quoted,
                      number_member("samplingRate", rate)));
    }
    if (!operations->probabilities.empty()) json += ']';
    add(number_member("defaultUpperBoundTracesPerSecond", operations->upper_bound));
    json += '}';
  }
  return json + "}";
}

std::string Strategy::to_protobuf() const {
  const auto of_rate = [](double rate) {
    ProtobufWriter message;
    if (rate != 0) message.real(1, rate);
    return message;
  };
  ProtobufWriter message;
  if (traces_per_second) message.number(1, 1);
  if (probability) message.message(2, of_rate(*probability));
  if (traces_per_second) {
    ProtobufWriter limit;
    limit.number(1, static_cast<uint64_t>(*traces_per_second));
    message.message(3, limit);
  }
  if (operations) {
    ProtobufWriter sampling;
    if (operations->default_probability != 0) sampling.real(1, operations->default_probability);
    if (operations->lower_bound != 0) sampling.real(2, operations->lower_bound);
    for (const auto& [name, rate] : operations->probabilities) {
      ProtobufWriter operation;
      operation.text(1, name);
      operation.message(2, of_rate(rate));
      sampling.message(3, operation);
    }
    if (operations->upper_bound != 0) sampling.real(4, operations->upper_bound);
    message.message(4, sampling);
  }
  return message.bytes();
}

Result<Strategy> Strategy::from_protobuf(std::string_view message) {
  bool is_broken = false;
  const auto each_field = [&](std::string_view bytes, const auto& on_field) {
    ProtobufReader fields(bytes);
    while (fields.next()) on_field(fields);
    is_broken |= fields.is_broken();
  };
  const auto rate_of = [&](std::string_view bytes) {
    double rate = 0;
    each_field(bytes, [&](const ProtobufReader& field) { rate = field.floating(); });
    return rate;
  };
  Strategy strategy;
  each_field(message, [&](const ProtobufReader& field) {
    if (field.field() == 2) strategy.probability = rate_of(field.bytes());
    if (field.field() == 3) {
      strategy.traces_per_second = 0;
      each_field(field.bytes(), [&](const ProtobufReader& limit) {
        strategy.traces_per_second = static_cast<int32_t>(limit.number());
      });
    }
    if (field.field() != 4) return;
    Operations& operations = strategy.operations.emplace();
    each_field(field.bytes(), [&](const ProtobufReader& part) {
      if (part.field() == 1) operations.default_probability = part.floating();
      if (part.field() == 2) operations.lower_bound = part.floating();
      if (part.field() == 4) operations.upper_bound = part.floating();
      if (part.field() != 3) return;
      auto& [name, rate] = operations.probabilities.emplace_back();
      each_field(part.bytes(), [&](const ProtobufReader& operation) {
        if (operation.field() == 1) name = operation.bytes();
        if (operation.field() == 2) rate = rate_of(operation.bytes());
      });
    });
  });
  if (is_broken) return fail("the sampling strategy is malformed");
  return strategy;
}

Result<Strategies> Strategies::parse(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  Strategies strategies;
  if (const JsonNode general = document.root()["default_strategy"]) {
    strategies.default_ = read_strategy(general, strategies.problems_);
  }
  for (const JsonNode& node : document.root()["service_strategies"].elements()) {
    Strategy strategy = read_strategy(node, strategies.problems_);
    add_operations(strategies.default_, strategy);
    strategies.services_[std::string(node["service"].text())] = std::move(strategy);
  }
  TRY(document.check());
  return strategies;
}

const Strategy& Strategies::find(std::string_view service) const {
  const auto found = services_.find(service);
  return found == services_.end() ? default_ : found->second;
}

}  // namespace alloy::otelcol::extension_jaeger_remote_sampling
