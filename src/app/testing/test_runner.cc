#include "app/testing/test_runner.h"

#include "app/output/masked_source.h"
#include "app/service_blocks.h"
#include "app/testing/outputs.h"
#include "base/contains.h"
#include "base/formats/closest_name.h"
#include "base/text.h"

namespace alloy::app::testing {
namespace {

constexpr std::string_view legend = "- did not come, + came unexpectedly\n";

// Beyond, nobody would think of letting the clock go on.
constexpr Duration wait_worth_a_hint = 1min;

class TestRunner {
 public:
  TestRunner(const TestFile& file, const Test& test, const runtime::ConfigSource& source,
             TestContext& context)
      : file_(file), test_(test), source_(source), config_(context, test.start) {}

  TestResult run_test();

 private:
  Result<> prepare();
  Result<> load();
  Result<> check_id(const std::string& id) const;
  static const std::string* place_of(const Expectation& expectation);

  Result<> act(const Input& input);
  Result<> act(const Expectation& expectation);
  Result<> act(const Wait& wait);

  template <class Batch>
  Result<> send(const std::string& at, const Batch& batch);
  Result<> send(const TelemetryNotation& telemetry);
  Result<> give(const ComponentFields& exports);
  Result<> expect_items(const std::string& at, const std::vector<Item>& expected, Order order);
  Result<> expect_values(const ComponentFields& expected, const Value& values) const;

  const TestFile& file_;
  const Test& test_;
  const runtime::ConfigSource& source_;
  TestedConfig config_;
  bool is_loaded_ = false;
  uint64_t steps_ = 0;
};

const std::string* TestRunner::place_of(const Expectation& expectation) {
  if (expectation.logs) return &expectation.logs->at;
  if (expectation.metrics) return &expectation.metrics->at;
  if (expectation.telemetry) return &expectation.telemetry->at;
  if (expectation.nothing) return &expectation.nothing->at;
  return nullptr;
}

TestResult TestRunner::run_test() {
  TestResult result{.name = test_.name, .range = test_.range};
  if (const auto prepared = prepare(); !prepared)
    result.errors.push_back({test_.range, prepared.error().message()});
  for (const Step& step : test_.steps) {
    if (!result.errors.empty() && !is_loaded_) break;
    ++steps_;
    const auto done = std::visit([this](const auto& action) { return act(action); }, step.action);
    if (!done) result.errors.push_back({step.range, done.error().message()});
  }
  // A test may say nothing but that the configuration loads.
  if (result.errors.empty()) {
    if (const auto loaded = load(); !loaded)
      result.errors.push_back({test_.range, loaded.error().message()});
  }
  result.log = config_.complaints();
  return result;
}

// These steps take effect before the configuration is loaded, because loading it needs them.
Result<> TestRunner::prepare() {
  for (const ComponentFields& exports : file_.exports) TRY(give(exports));
  for (const Step& step : test_.steps) {
    const auto* expectation = std::get_if<Expectation>(&step.action);
    if (expectation == nullptr) continue;
    if (const std::string* at = place_of(*expectation)) config_.doubles().watch(*at);
  }
  return {};
}

// Exports that stand at the top of a test are there from the beginning, so loading waits for the
// first step that is something else.
Result<> TestRunner::load() {
  if (is_loaded_) return {};
  if (const auto loaded = config_.load(source_); !loaded) {
    const runtime::LoadFailure& failure = loaded.error();
    std::string message = "the configuration can't be loaded: " + failure.message;
    if (!failure.diagnostics.empty())
      message =
          "the configuration can't be loaded\n" +
          render_masked(failure.diagnostics, failure.sources, schema_of_block, syntax::Colour::off);
    return fail(std::move(message));
  }
  is_loaded_ = true;
  for (const ComponentFields& exports : file_.exports) TRY(check_id(exports.at));
  for (const Step& step : test_.steps) {
    const auto* input = std::get_if<Input>(&step.action);
    if (input == nullptr || !input->exports) break;
    TRY(check_id(input->exports->at));
  }
  return {};
}

Result<> TestRunner::check_id(const std::string& id) const {
  if (config_.controller().has_component(id) || id.starts_with("import.")) return {};
  const std::vector<std::string> ids = config_.component_ids();
  const std::vector<std::string_view> candidates(ids.begin(), ids.end());
  const std::string hint = did_you_mean(id, candidates);
  return fail(
      fmt::format("there is no component {}{}{}", quote(id), hint.empty() ? "" : "; ", hint));
}

Result<> TestRunner::act(const Input& input) {
  if (input.exports) return give(*input.exports);
  TRY(load());
  if (input.logs) {
    LogBatchBuilder builder;
    const std::vector<LogLine> lines = input.logs->all();
    return send(input.logs->at,
                build_batch(lines, config_.clock().wall(), config_.store(), builder));
  }
  if (input.metrics) {
    TRY(const auto lines, parse_samples(input.metrics->samples));
    const SampleBatch samples(lines, config_.clock().wall(), config_.store());
    return send(input.metrics->at, samples.batch());
  }
  return send(*input.telemetry);
}

Result<> TestRunner::give(const ComponentFields& exports) {
  std::vector<Object::Member> members;
  for (const auto& [name, value] : exports.values) members.push_back({name, value});
  if (is_loaded_) TRY(check_id(exports.at));
  TRY(config_.doubles().set_exports(exports.at, Object::sorted(std::move(members))));
  if (is_loaded_) config_.settle();
  return {};
}

Result<> TestRunner::send(const TelemetryNotation& telemetry) {
  for (const auto& [signal, part] : encode_telemetry(telemetry, config_.clock().wall(), steps_)) {
    TRY(send(telemetry.at,
             otlp::Batch{.signal = signal, .encoded = part.encoded, .items = part.items}));
  }
  return {};
}

// To the component if it takes such batches, else to whoever it hands on to.
template <class Batch>
Result<> TestRunner::send(const std::string& at, const Batch& batch) {
  TRY(check_id(at));
  std::vector<ReceiverPointer<Batch>> receivers;
  if (const auto values = config_.controller().values_of(at)) {
    collect_receivers(values->exports, signal_of(batch), receivers);
    if (receivers.empty()) collect_receivers(values->arguments, signal_of(batch), receivers);
  }
  if (receivers.empty())
    return fail(fmt::format("{} neither takes nor hands on anything of this kind", at));
  for (const ReceiverPointer<Batch>& receiver : receivers) TRY(receiver->receive(batch));
  config_.settle();
  return {};
}

Result<> TestRunner::act(const Wait& wait) {
  TRY(load());
  return config_.pass(wait.duration);
}

Result<> TestRunner::act(const Expectation& expectation) {
  TRY(load());
  if (const std::string* at = place_of(expectation)) TRY(check_id(*at));
  if (expectation.logs) {
    std::vector<Item> items;
    for (const LogLine& line : expectation.logs->all()) items.push_back(make_item("", line));
    return expect_items(expectation.logs->at, items, Order::kept);
  }
  if (expectation.metrics) {
    TRY(const auto lines, parse_samples(expectation.metrics->samples));
    std::vector<Item> items;
    for (const SampleLine& line : lines) items.push_back(line.to_item());
    return expect_items(expectation.metrics->at, items, Order::any);
  }
  if (expectation.telemetry)
    return expect_items(expectation.telemetry->at, expectation.telemetry->items(), Order::any);
  if (expectation.nothing) return expect_items(expectation.nothing->at, {}, Order::any);
  const ComponentFields& fields =
      expectation.exports ? *expectation.exports : *expectation.arguments;
  TRY(check_id(fields.at));
  const auto values = config_.controller().values_of(fields.at);
  if (!values) return fail(fields.at + " is made of other components");
  return expect_values(fields, expectation.exports ? values->exports : values->arguments);
}

Result<> TestRunner::expect_items(const std::string& at, const std::vector<Item>& expected,
                                  Order order) {
  const std::vector<Item> came = config_.doubles().take_arrivals(at);
  const std::string different = difference(expected, came, order);
  if (different.empty()) return {};
  std::string message = fmt::format("at {}: {}{}", at, legend, different);
  const auto alarm = config_.clock().next_alarm();
  if (came.empty() && alarm && *alarm - config_.clock().steady() <= wait_worth_a_hint)
    message += fmt::format(
        "Nothing has come yet, but something waits for the clock: wait {{ duration = {} }}\n",
        quote(format_duration(*alarm - config_.clock().steady())));
  return fail(std::move(message));
}

// Each element of a list is an item, anything else is one by itself.
std::vector<Item> items_of(const std::string& name, const Value& value) {
  const auto item = [&](const Value& part) {
    return Item{"", Object::ordered({Object::Member{name, part}})};
  };
  if (!value.is_array()) return {item(value)};
  std::vector<Item> items;
  for (size_t i = 0; i < value.as_array()->size(); ++i)
    items.push_back(item(value.as_array()->at(i)));
  return items;
}

Result<> TestRunner::expect_values(const ComponentFields& expected, const Value& values) const {
  std::string message;
  for (const auto& [name, value] : expected.values) {
    const Value* actual = values.as_object()->find(name);
    if (actual == nullptr) {
      std::vector<std::string_view> names;
      for (const Object::Member& member : values.as_object()->members())
        names.push_back(member.key);
      const std::string hint = did_you_mean(name, names);
      return fail(fmt::format("{} has no {}{}{}", expected.at, quote(name),
                              hint.empty() ? "" : "; ", hint));
    }
    const std::string different =
        difference(items_of(name, value), items_of(name, *actual), Order::kept);
    if (!different.empty())
      message +=
          fmt::format("{} of {}: - was expected, + is there\n{}", name, expected.at, different);
  }
  if (message.empty()) return {};
  return fail(std::move(message));
}

}  // namespace

TestResult run_test(const TestFile& file, const Test& test, const runtime::ConfigSource& config,
                    TestContext& context) {
  const auto began = std::chrono::steady_clock::now();
  TestResult result = TestRunner(file, test, config, context).run_test();
  result.took = std::chrono::steady_clock::now() - began;
  return result;
}

}  // namespace alloy::app::testing
