// otelcol.processor.gen_ai_normalizer gives spans about generative AI the attributes of
// OpenTelemetry's conventions.
#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/current.h"
#include "base/text.h"
#include "components/otelcol/processor/gen_ai_normalizer/conventions.h"
#include "components/otelcol/processor/gen_ai_normalizer/flat_messages.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/processor.h"

namespace alloy::otelcol::gen_ai_normalizer {
namespace {

struct SourceArguments {
  std::string name;
  bool remove_originals = false;
  bool overwrite = false;
  std::map<std::string, std::string> mappings;
  std::map<std::string, std::map<std::string, std::string>> value_mappings;

  static constexpr auto schema() {
    using T = SourceArguments;
    return fields(
        required<&T::name>("name", "`openinference`, `openllmetry`, or a name for `mappings`."),
        optional<&T::remove_originals>("remove_originals",
                                       "Whether to remove an attribute once it has been copied."),
        optional<&T::overwrite>("overwrite", "Whether to replace an attribute that a span has."),
        optional<&T::mappings>("mappings", "New names of attributes, by their old ones."),
        optional<&T::value_mappings>("value_mappings",
                                     "For the new name of an attribute: new texts by old ones."));
  }
  Result<> validate() const {
    const bool is_built_in = built_in_vocabulary(name).has_value();
    if (is_built_in == !mappings.empty()) {
      return fail(fmt::format("the source {} {}", quote(name),
                              is_built_in ? "is built in and takes no mappings"
                                          : "needs mappings, as it isn't built in"),
                  ErrorKind::invalid);
    }
    for (const auto& [attribute, values] : value_mappings) {
      if (contains(mappings, attribute, [](const auto& pair) { return pair.second; })) continue;
      return fail(
          fmt::format("value_mappings has {}, to which no attribute is mapped", quote(attribute)),
          ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const SourceArguments&) const = default;
};

struct Arguments {
  std::vector<SourceArguments> sources;
  bool overwrite_schema_url = false;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        blocks<&T::sources>("source", "Attributes to copy; sources apply in order."),
        optional<&T::overwrite_schema_url>("overwrite_schema_url",
                                           "Whether to replace the schema URL that a scope has."),
        required_block<&T::output>("output", "Components that receive the spans."));
  }
  Result<> validate() const {
    if (sources.empty()) return fail("at least one source is required", ErrorKind::invalid);
    for (const SourceArguments& source : sources) {
      if (std::ranges::count(sources, source.name, &SourceArguments::name) == 1) continue;
      return fail(fmt::format("the source {} is there twice", quote(source.name)),
                  ErrorKind::invalid);
    }
    return {};
  }
};

class Source {
 public:
  explicit Source(const SourceArguments& arguments)
      : arguments_(arguments),
        vocabulary_(built_in_vocabulary(arguments.name).value_or(Vocabulary())) {
    vocabulary_.attributes.insert(arguments.mappings.begin(), arguments.mappings.end());
    for (const auto& [attribute, values] : arguments.value_mappings)
      vocabulary_.values[attribute].insert(values.begin(), values.end());
  }

  // Tells whether it has set an attribute. Other spans aren't edited, so their bytes are copied.
  bool apply(const otlp::Lazy<otlp::Span>& span, Scratch& scratch) const {
    bool has_set = false;
    if (arguments_.name == "openinference") {
      has_set |= set_messages(span, "llm.input_messages.", "gen_ai.input.messages", scratch);
      has_set |= set_messages(span, "llm.output_messages.", "gen_ai.output.messages", scratch);
    }
    // A key that stands many times in the span is looked at once.
    std::vector<const Names::value_type*> found;
    for (const otlp::KeyValue& pair : span.read().attributes) {
      const auto names = vocabulary_.attributes.find(pair.key);
      if (names != vocabulary_.attributes.end() && !contains(found, &*names))
        found.push_back(&*names);
    }
    for (const auto* names : found) has_set |= copy(span, names->first, names->second, scratch);
    return has_set;
  }

 private:
  bool may_set(const otlp::Span& span, std::string_view key) const {
    return arguments_.overwrite || span.attributes.find(key) == nullptr;
  }

  bool copy(const otlp::Lazy<otlp::Span>& span, std::string_view from, std::string_view to,
            Scratch& scratch) const {
    const otlp::AnyValue* const given = span.read().attributes.find(from);
    if (given == nullptr || !may_set(span.read(), to)) return false;
    const auto value = in_conventional_type(to, translated(to, *given, scratch), scratch);
    if (!value) return false;
    otlp::Attributes& attributes = span.edit().attributes;
    if (arguments_.remove_originals) attributes.remove(from);
    attributes.set(scratch, scratch.keep(to), *value);
    return true;
  }

  otlp::AnyValue translated(std::string_view attribute, const otlp::AnyValue& value,
                            Scratch& scratch) const {
    const auto texts = vocabulary_.values.find(attribute);
    if (texts == vocabulary_.values.end() || !value.is(otlp::AnyKind::text)) return value;
    const auto text = texts->second.find(vocabulary_.ignores_case ? ascii::lower(value.as_text())
                                                                  : std::string(value.as_text()));
    if (text == texts->second.end()) return value;
    return otlp::AnyValue::text(scratch.keep(std::string_view(text->second)));
  }

  bool set_messages(const otlp::Lazy<otlp::Span>& span, std::string_view prefix,
                    std::string_view to, Scratch& scratch) const {
    const JoinedMessages joined = join_messages(span.read().attributes, prefix);
    if (joined.keys.empty() || !may_set(span.read(), to)) return false;
    otlp::Attributes& attributes = span.edit().attributes;
    if (arguments_.remove_originals) {
      attributes.erase_if([&](const otlp::KeyValue& pair) {
        return std::ranges::binary_search(joined.keys, pair.key);
      });
    }
    attributes.set(scratch, to, otlp::AnyValue::text(scratch.keep(std::string_view(joined.json))));
    return true;
  }

  SourceArguments arguments_;
  Vocabulary vocabulary_;
};

class GenAiNormalizer final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  bool accepts(otlp::Signal signal) const override {
    return signal == otlp::Signal::traces && Processor::accepts(signal);
  }
  Result<> configure(const Arguments& arguments) override {
    auto rules = std::make_shared<Rules>();
    for (const SourceArguments& source : arguments.sources) rules->sources.emplace_back(source);
    rules->overwrites_schema_url = arguments.overwrite_schema_url;
    rules_.set(std::move(rules));
    return {};
  }

 private:
  struct Rules {
    std::vector<Source> sources;
    bool overwrites_schema_url = false;
  };

  Result<> take(const otlp::Batch& batch) override {
    const std::shared_ptr<const Rules> rules = rules_.get();
    EditedBatch edited(batch, options().clock);
    TRY(edited.visit(ottl::Level::span, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      bool has_set = false;
      for (const Source& source : rules->sources)
        has_set |= source.apply(*context.span, context.scratch);
      if (has_set && (rules->overwrites_schema_url || context.scope_schema_url.read().empty()))
        context.scope_schema_url.set(conventions_url);
      return ottl::Verdict::keep;
    }));
    return pass(std::move(edited));
  }

  Current<Rules> rules_;
};

}  // namespace
}  // namespace alloy::otelcol::gen_ai_normalizer

namespace alloy {

extern constexpr ComponentType otelcol_processor_gen_ai_normalizer = {
    .name = "otelcol.processor.gen_ai_normalizer",
    .doc = "Gives spans about generative AI the attributes of OpenTelemetry's conventions.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::gen_ai_normalizer::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::gen_ai_normalizer::GenAiNormalizer>>,
};

}  // namespace alloy
