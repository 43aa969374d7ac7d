#include "ottl/walk.h"

#include <optional>

#include "ottl/walk_time.h"
#include "signals/otlp/partial_message.h"

namespace alloy::ottl {
namespace {

using otlp::Lazy;
using otlp::LogRecord;
using otlp::Messages;
using otlp::Metric;
using otlp::PartialMessage;
using otlp::Span;

class Walk {
 public:
  Walk(Level level, Context& context, const Telemetry::Visit& visit, Hollow hollow,
       const otlp::UsedFields* used, Progress* progress)
      : level_(level),
        context_(context),
        visit_(visit),
        removes_hollow_(hollow == Hollow::remove),
        progress_(progress) {
    if (used != nullptr && level == Level::span) part_of_span_.emplace(*used, context.scratch);
    if (used != nullptr && level == Level::log) part_of_log_.emplace(*used, context.scratch);
  }

  template <class Item>
  Result<> all(const Lazy<otlp::Telemetry<Item>>& telemetry) {
    return sift(telemetry, &otlp::Telemetry<Item>::resources,
                [this](const auto& resource, uint32_t) { return this->in_resource(resource); });
  }

 private:
  // Judges a list's elements one by one, and removes the rejected ones. The list may grow
  // meanwhile.
  template <class Parent, class T, class Judge>
  Result<> sift(const Lazy<Parent>& parent, Messages<T> Parent::* member, const Judge& judge) {
    std::vector<bool> removed;  // Ends at the last removed element, so it is usually empty.
    // A statement that copies each metric also copies the copies.
    const size_t size_max = size_t{(parent.read().*member).size()} * 20 + 10'000;
    for (uint32_t i = 0; i < (parent.read().*member).size(); ++i) {
      if (i >= size_max) return fail("the statements add metrics without an end");
      const size_t bytes = (parent.read().*member)[i].encoded().size();
      TRY(const Verdict verdict, judge((parent.read().*member)[i], i));
      time_.add_finished(bytes);
      if (replacement_) {
        (parent.edit().*member)[i] = Lazy<T>(*replacement_, context_.scratch);
        replacement_.reset();
      }
      if (verdict != Verdict::remove) continue;
      while (removed.size() < i) removed.push_back(false);
      removed.push_back(true);
    }
    if (removed.empty()) return {};
    removed.resize((parent.read().*member).size());
    size_t at = 0;
    (parent.edit().*member).erase_if([&](const Lazy<T>&) { return removed[at++]; });
    return {};
  }

  Result<Verdict> visit_item() {
    if (time_.add_item()) TRY(time_.check(level_, context_));
    context_.cache = {};
    return visit_(context_);
  }
  // If the visitor has declared which fields it uses, only those are decoded.
  template <class Item>
  Result<Verdict> visit_item(const Lazy<Item>& item, const Lazy<Item>*& shown,
                             std::optional<PartialMessage<Item>>& part) {
    if (!part || item.is_changed() || !part->read(item.encoded())) {
      shown = &item;
      return visit_item();
    }
    shown = &part->message();
    TRY(const Verdict verdict, visit_item());
    if (verdict == Verdict::keep && part->message().is_changed()) replacement_ = part->encode();
    return verdict;
  }
  Verdict unless_hollow(bool is_empty) const {
    return removes_hollow_ && is_empty ? Verdict::remove : Verdict::keep;
  }

  template <class Item>
  Result<Verdict> in_resource(const Lazy<otlp::ResourceItems<Item>>& items) {
    context_.resource = &items.read().resource;
    context_.resource_schema_url = SchemaUrl(items);
    if (level_ == Level::resource) return visit_item();
    TRY(sift(items, &otlp::ResourceItems<Item>::scopes,
             [this](const auto& scope, uint32_t) { return this->in_scope(scope); }));
    return unless_hollow(items.read().scopes.empty());
  }

  template <class Item>
  Result<Verdict> in_scope(const Lazy<otlp::ScopeItems<Item>>& items) {
    context_.scope = &items.read().scope;
    context_.scope_schema_url = SchemaUrl(items);
    if (level_ == Level::scope) return visit_item();
    if constexpr (std::is_same_v<Item, Metric>) context_.scope_metrics = &items;
    TRY(sift(items, &otlp::ScopeItems<Item>::items, [this](const auto& item, uint32_t index) {
      return this->in_item_if_due(item, index);
    }));
    return unless_hollow(items.read().items.empty());
  }

  template <class Item>
  Result<Verdict> in_item_if_due(const Lazy<Item>& item, uint32_t index) {
    if (progress_ == nullptr) return in_item(item, index);
    if (items_seen_++ < progress_->items_done) {
      time_ = {};  // This item was timed in an earlier traversal.
      return Verdict::keep;
    }
    progress_->has_more = progress_->scratch_bytes > progress_->scratch_bytes_max;
    if (progress_->has_more) return Verdict::keep;
    const size_t bytes_before = context_.scratch.bytes();
    TRY(const Verdict verdict, in_item(item, index));
    progress_->scratch_bytes += context_.scratch.bytes() - bytes_before;
    ++progress_->items_done;
    return verdict;
  }

  Result<Verdict> in_item(const Lazy<LogRecord>& record, uint32_t) {
    return visit_item(record, context_.log, part_of_log_);
  }

  Result<Verdict> in_item(const Lazy<Span>& span, uint32_t) {
    if (level_ == Level::span) return visit_item(span, context_.span, part_of_span_);
    context_.span = &span;
    TRY(sift(span, &Span::events, [this](const auto& event, uint32_t index) {
      context_.event = &event;
      context_.event_index = index;
      return visit_item();
    }));
    return Verdict::keep;
  }

  Result<Verdict> in_item(const Lazy<Metric>&, uint32_t index) {
    context_.metric_index = index;
    if (level_ == Level::metric) return visit_item();
    // Statements may add metrics, which moves this metric's handle but not its content.
    const Metric& metric = context_.metric().read();
    Result<> result;
    bool is_empty = true;
    otlp::visit_data(metric, [&](const auto& data) {
      using Data = std::remove_cvref_t<decltype(data.read())>;
      result = sift(data, &Data::points,
                    [this](const auto& point, uint32_t) { return this->in_point(point); });
      is_empty = data.read().points.empty();
    });
    TRY(std::move(result));
    return unless_hollow(is_empty);
  }

  template <class Point>
  Result<Verdict> in_point(const Lazy<Point>& point) {
    context_.point = otlp::AnyPoint(point);
    if (level_ == Level::datapoint) return visit_item();
    if constexpr (requires { point.read().exemplars; }) {
      TRY(sift(point, &Point::exemplars, [this](const auto& exemplar, uint32_t) {
        this->context_.exemplar = &exemplar;
        return this->visit_item();
      }));
    }
    return Verdict::keep;
  }

  Level level_;
  Context& context_;
  const Telemetry::Visit& visit_;
  bool removes_hollow_;
  Progress* progress_;
  size_t items_seen_ = 0;
  WalkTime time_;
  std::optional<PartialMessage<Span>> part_of_span_;
  std::optional<PartialMessage<LogRecord>> part_of_log_;
  // The new encoding of the item visited last, if a partly decoded field has changed.
  std::optional<std::string_view> replacement_;
};

}  // namespace

Telemetry::Telemetry(otlp::Signal signal, std::string_view encoded, Scratch& scratch)
    : signal_(signal), traces_(scratch), metrics_(scratch), logs_(scratch) {
  if (signal == otlp::Signal::traces) traces_ = {encoded, scratch};
  if (signal == otlp::Signal::metrics) metrics_ = {encoded, scratch};
  if (signal == otlp::Signal::logs) logs_ = {encoded, scratch};
}

Result<> Telemetry::visit(Level level, Context& context, const Visit& visit, Hollow hollow,
                          const otlp::UsedFields* used, Progress* progress) {
  Walk walk(level, context, visit, hollow, used, progress);
  if (signal_ == otlp::Signal::traces) return walk.all(traces_);
  if (signal_ == otlp::Signal::metrics) return walk.all(metrics_);
  return walk.all(logs_);
}

bool Telemetry::is_changed() const {
  return traces_.is_changed() || metrics_.is_changed() || logs_.is_changed();
}

void Telemetry::append_to(std::string& out, size_t bytes_max) const {
  if (signal_ == otlp::Signal::traces) return traces_.append_to(out, bytes_max);
  if (signal_ == otlp::Signal::metrics) return metrics_.append_to(out, bytes_max);
  logs_.append_to(out, bytes_max);
}

std::span<const Level> levels_of(otlp::Signal signal) {
  static constexpr Level traces[] = {Level::resource, Level::scope, Level::span, Level::spanevent};
  static constexpr Level metrics[] = {Level::resource, Level::scope, Level::metric,
                                      Level::datapoint, Level::exemplar};
  static constexpr Level logs[] = {Level::resource, Level::scope, Level::log};
  if (signal == otlp::Signal::traces) return traces;
  if (signal == otlp::Signal::metrics) return metrics;
  return logs;
}

}  // namespace alloy::ottl
