// Operators that filter, route or combine log records.
#include <random>

#include <fmt/format.h>

#include "components/otelcol/shared/operators/container_parser.h"
#include "components/otelcol/shared/operators/operator_failures.h"
#include "components/otelcol/shared/operators/operator_types.h"
#include "components/otelcol/shared/operators/recombiner.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::operators {
namespace {

std::optional<Expression> compile_setting(Settings& settings, std::string_view name) {
  const std::string text = settings.text(name);
  if (text.empty()) return std::nullopt;
  auto compiled = Expression::compile(text);
  if (compiled) return *std::move(compiled);
  settings.refuse(fmt::format("failed to compile {}: {}", name, compiled.error().message()));
  return std::nullopt;
}

// Drops the records that match its expression.
class Filter final : public Transformer {
 public:
  Filter(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "filter", around), expression_(compile_setting(settings, "expr")) {
    if (const Value* ratio = settings.value("drop_ratio"); ratio && ratio->is_number())
      ratio_ = ratio->as_number().as_floating();
    if (!expression_) settings.refuse("filter: missing required field 'expr'");
    if (ratio_ < 0 || ratio_ > 1) settings.refuse("drop_ratio must be a number between 0 and 1");
  }

  // The expression is the only condition, as in Grafana Alloy: `if` has no effect.
  void process(Entry& entry, Batch& batch) override { work(entry, batch); }

 private:
  void work(Entry& entry, Batch& batch) override {
    const auto holds = expression_->holds(entry, batch.scratch);
    if (!holds) return handle(holds.error(), entry, batch);
    if (*holds && (ratio_ >= 1 || chance() < ratio_)) return;
    pass(entry, batch);
  }
  Result<> transform(Entry&, Scratch&) override { return {}; }

  static double chance() {
    thread_local std::minstd_rand random(std::random_device{}());
    return std::uniform_real_distribution<double>()(random);
  }

  std::optional<Expression> expression_;
  double ratio_ = 1;
};

// Passes each record to the destination of the first route that matches.
class Router final : public Operator {
 public:
  Router(Settings& settings, const OperatorContext& around)
      : Operator(settings, "router"), around_(around) {
    const std::vector<std::string> usual = settings.texts("default");
    const Value* routes = settings.value("routes");
    if (routes != nullptr && !routes->is_array()) {
      settings.refuse("'routes' is no list");
      return;
    }
    for (size_t i = 0; routes != nullptr && i < routes->as_array()->size(); ++i) {
      const Value value = routes->as_array()->at(i);
      if (!value.is_object()) {
        settings.refuse("a route is no map");
        return;
      }
      Settings inner(value.as_object());
      routes_.push_back({.expression = compile_setting(inner, "expr"),
                         .outputs = inner.texts("output"),
                         .attributes = read_attributes(inner)});
      if (!routes_.back().expression) inner.refuse("a route needs 'expr'");
      if (const auto checked = inner.check(); !checked) {
        settings.refuse(checked.error().message());
        return;
      }
    }
    if (!usual.empty()) routes_.push_back({.outputs = usual});
  }

  std::vector<std::string> outputs() const override {
    std::vector<std::string> all;
    for (const Route& route : routes_)
      all.insert(all.end(), route.outputs.begin(), route.outputs.end());
    return all;
  }
  void connect(std::span<Operator* const> next) override { next_.assign(next.begin(), next.end()); }

  void process(Entry& entry, Batch& batch) override {
    size_t at = 0;  // The index of the current route's first output.
    bool has_failed = false;
    for (const Route& route : routes_) {
      const auto holds =
          route.expression ? route.expression->holds(entry, batch.scratch) : Result<bool>(true);
      if (!holds) {
        around_.logger.warn("Running expression returned an error",
                            {{"operator_id", id()}, {"error", holds.error()}});
        if (!std::exchange(has_failed, true) && around_.failures != nullptr)
          around_.failures->note(id(), holds.error().message(), entry.body.to_text());
      } else if (*holds) {
        add_attributes(route, entry, batch.scratch);
        for (size_t i = 0; i < route.outputs.size(); ++i) {
          // Each output but the last gets a copy of the record. Only the last may change the
          // original.
          Entry copy = i + 1 == route.outputs.size() ? entry : keep_entry(entry, batch.scratch);
          pass(next_[at + i], copy, batch);
        }
        return;
      }
      at += route.outputs.size();
    }
    if (has_failed) ++batch.dropped;
  }

 private:
  using AddedAttributes = std::vector<std::pair<std::string, Interpolation>>;
  struct Route {
    std::optional<Expression> expression;  // The default route has no expression.
    std::vector<std::string> outputs;
    AddedAttributes attributes;
  };

  // The attributes that a route adds. Their texts may have expressions in them.
  static AddedAttributes read_attributes(Settings& settings) {
    AddedAttributes read;
    const ObjectPointer object = settings.object("attributes");
    if (object == nullptr) return read;
    Settings texts(object);
    for (const Object::Member& member : object->members()) {
      auto compiled = Interpolation::compile(texts.text(member.key));
      if (compiled) {
        read.emplace_back(member.key, *std::move(compiled));
      } else {
        texts.refuse(compiled.error().message());
      }
    }
    if (const auto checked = texts.check(); !checked) settings.refuse(checked.error().message());
    return read;
  }

  void add_attributes(const Route& route, Entry& entry, Scratch& scratch) const {
    for (const auto& [key, text] : route.attributes) {
      if (const auto value = text.render(entry, scratch)) {
        put(scratch, entry.attributes, scratch.keep(std::string_view(key)), AnyValue::text(*value));
      } else {
        around_.logger.error("Failed to label entry",
                             {{"operator_id", id()}, {"error", value.error()}});
      }
    }
  }

  OperatorContext around_;
  std::vector<Route> routes_;
  std::vector<Operator*> next_;
};

RecombineSettings read_recombining(Settings& settings) {
  RecombineSettings read;
  read.field = settings.wanted_field("combine_field");
  read.between = settings.text("combine_with", "\n");
  read.source = settings.field("source_identifier", read.source);
  const std::string kept = settings.text("overwrite_with", "oldest");
  read.keeps_newest = kept == "newest";
  if (kept != "newest" && kept != "oldest" && !kept.empty())
    settings.refuse(fmt::format("invalid value '{}' for parameter 'overwrite_with'", kept));
  read.entries_max =
      static_cast<size_t>(std::max<int64_t>(settings.integer("max_batch_size", 1000), 0));
  read.unmatched_max =
      static_cast<size_t>(std::max<int64_t>(settings.integer("max_unmatched_batch_size", 100), 0));
  read.sources_max =
      static_cast<size_t>(std::max<int64_t>(settings.integer("max_sources", 1000), 1));
  read.bytes_max = settings.bytes("max_log_size");
  read.timeout = settings.duration("force_flush_period", read.timeout);
  return read;
}

class Recombine final : public Transformer {
 public:
  Recombine(Settings& settings, const OperatorContext& around)
      : Transformer(settings, "recombine", around),
        first_(compile_setting(settings, "is_first_entry")),
        last_(compile_setting(settings, "is_last_entry")) {
    if (first_.has_value() == last_.has_value())
      settings.refuse("one of is_first_entry and is_last_entry must be set");
    RecombineSettings read = read_recombining(settings);
    read.matches_first = first_.has_value();
    field_ = read.field;
    recombiner_.emplace(*this, std::move(read), around,
                        [this](Entry& entry, Batch& batch) { pass(entry, batch); });
  }

  std::optional<Duration> flush_interval() const override { return recombiner_->timeout() / 5; }
  void flush(SteadyTime now, Batch& batch) override { recombiner_->flush(now, batch); }

 private:
  void work(Entry& entry, Batch& batch) override {
    const auto holds = (first_ ? first_ : last_)->holds(entry, batch.scratch);
    if (!holds) return handle(holds.error(), entry, batch);
    // A record without the field is still passed on unchanged, whatever `on_error` says.
    if (const AnyValue* text = field_.get(entry, batch.scratch); !text || !text->is(AnyKind::text))
      note_failure("the combine_field is missing or is no text", entry);
    recombiner_->add(entry, *holds, batch);
  }
  Result<> transform(Entry&, Scratch&) override { return {}; }

  std::optional<Expression> first_;
  std::optional<Expression> last_;
  Field field_ = Field::body();
  std::optional<Recombiner> recombiner_;
};

constexpr OperatorType types_of_combining[] = {
    {"filter", make_of_type<Filter>},
    {"router", make_of_type<Router>},
    {"recombine", make_of_type<Recombine>},
    {"container", make_of_type<ContainerParser>},
};

}  // namespace

std::span<const OperatorType> combining_types() { return types_of_combining; }

}  // namespace alloy::otelcol::operators
