// otelcol.processor.groupbyattrs moves attributes of items to their resource, and joins resources
// that are equal.
#include <algorithm>

#include <fmt/format.h>

#include "base/mutex.h"
#include "components/otelcol/shared/batches/replaced_batch.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/regroup.h"

namespace alloy::otelcol::groupbyattrs {
namespace {

using otlp::AnyValue;
using otlp::Lazy;
using otlp::Metric;

struct Arguments {
  std::vector<std::string> keys;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::keys>(
            "keys", "Attributes to move to the resource. Without any, equal resources are merged."),
        required_block<&T::output>("output", "Components that receive the telemetry."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
};

// Counts the items of a batch with and without attributes to group by.
struct Counts {
  size_t grouped = 0;
  size_t others = 0;
};

// Takes the keys out of items. A decoded item is many times as large as an encoded one, so only one
// is decoded at a time.
class KeyTaker {
 public:
  // Both arguments must outlive the items that take_from() returns.
  KeyTaker(const std::vector<std::string>& keys, Scratch& of_batch)
      : keys_(keys), of_batch_(of_batch) {}

  template <class Item>
  struct Taken {
    otlp::Attributes moved;  // The list and its contents are valid until the next call.
    Lazy<Item> rest;
  };
  template <class Item>
  Taken<Item> take_from(const Lazy<Item>& item) {
    of_item_.reset();
    const Lazy<Item> decoded(item.encoded(), of_item_);
    otlp::Attributes moved;
    for (const std::string& key : keys_) {
      if (const AnyValue* value = decoded.read().attributes.find(key))
        moved.push_back(of_item_, {key, *value});
    }
    ++(moved.empty() ? counts_.others : counts_.grouped);
    if (moved.empty()) return {moved, item};
    for (const otlp::KeyValue& pair : moved) decoded.edit().attributes.remove(pair.key);
    encoded_.clear();
    decoded.append_to(encoded_);
    return {moved, Lazy<Item>(of_batch_.keep(std::string_view(encoded_)), of_batch_)};
  }
  const Counts& counts() const { return counts_; }

 private:
  const std::vector<std::string>& keys_;
  Scratch& of_batch_;
  Scratch of_item_{4 << 10};
  std::string encoded_;
  Counts counts_;
};

class GroupByAttributes final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  Result<> configure(const Arguments& arguments) override {
    auto keys = std::make_shared<std::vector<std::string>>();
    for (const std::string& key : arguments.keys) {
      if (!key.empty() && std::ranges::find(*keys, key) == keys->end()) keys->push_back(key);
    }
    const MutexLock lock(mutex_);
    keys_ = std::move(keys);
    return {};
  }

 private:
  Result<> take(const otlp::Batch& batch) override {
    // The decoded items are gone before the next components take their memory.
    TRY(std::string encoded, regroup_batch(batch));
    const ReplacedBatch replaced(batch, std::move(encoded));
    return pass(EditedBatch(replaced.batch(), options().clock));
  }

  Result<std::string> regroup_batch(const otlp::Batch& batch) {
    MutexLock lock(mutex_);
    const std::shared_ptr<const std::vector<std::string>> keys = keys_;
    lock.unlock();
    EditedBatch edited(batch, options().clock);
    if (batch.signal == otlp::Signal::metrics) return regroup_metrics(edited, *keys);
    return batch.signal == otlp::Signal::traces
               ? regroup<otlp::Span>(edited, ottl::Level::span, *keys)
               : regroup<otlp::LogRecord>(edited, ottl::Level::log, *keys);
  }

  void count(std::string_view what, const Counts& counts, size_t groups) {
    static const std::vector<double> bounds = {0,   5,   10,   25,   50,   75,   100,  250,
                                               500, 750, 1000, 2500, 5000, 7500, 10000};
    const std::string_view one = what.substr(0, what.size() - 1);
    options()
        .metrics
        .histogram(fmt::format("otelcol_processor_groupbyattrs_{}_groups", one),
                   fmt::format("Distribution of groups extracted for {}", what), bounds)
        .observe(static_cast<double>(groups));
    const auto add = [&](std::string_view prefix, size_t items) {
      if (items == 0) return;
      options()
          .metrics
          .counter(
              fmt::format("otelcol_processor_groupbyattrs_num_{}grouped_{}_total", prefix, what),
              "Number of items that had attributes to group by, or had none")
          .add(static_cast<double>(items));
    };
    add("", counts.grouped);
    add("non_", counts.others);
  }

  template <class Item>
  Result<std::string> regroup(EditedBatch& edited, ottl::Level level,
                              const std::vector<std::string>& keys) {
    Regrouped<Item> groups(edited.scratch(), edited.budget());
    KeyTaker taker(keys, edited.scratch());
    TRY(edited.visit(level, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      const Lazy<Item>* item = nullptr;
      if constexpr (std::is_same_v<Item, otlp::Span>) {
        item = context.span;
      } else {
        item = context.log;
      }
      const auto [moved, rest] = taker.take_from(*item);
      groups.scope_for(context, moved).edit().items.push_back(context.scratch, rest);
      return ottl::Verdict::keep;
    }));
    count(level == ottl::Level::span ? "spans" : "logs", taker.counts(), groups.resources());
    return groups.encoded();
  }

  Result<std::string> regroup_metrics(EditedBatch& edited, const std::vector<std::string>& keys) {
    Regrouped<Metric> groups(edited.scratch(), edited.budget());
    KeyTaker taker(keys, edited.scratch());
    TRY(edited.visit(ottl::Level::metric, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      const Metric& metric = context.metric().read();
      otlp::visit_data(metric, [&](const auto& data) {
        for (const auto& point : data.read().points) {
          const auto [moved, rest] = taker.take_from(point);
          groups.add_point(groups.scope_for(context, moved), metric, data, rest);
        }
      });
      return ottl::Verdict::keep;
    }));
    count("metrics", taker.counts(), groups.resources());
    return groups.encoded();
  }

  Mutex mutex_;
  std::shared_ptr<const std::vector<std::string>> keys_ GUARDED_BY(mutex_);
};

}  // namespace
}  // namespace alloy::otelcol::groupbyattrs

namespace alloy {

extern constexpr ComponentType otelcol_processor_groupbyattrs = {
    .name = "otelcol.processor.groupbyattrs",
    .doc = "Moves attributes of items to their resource.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::groupbyattrs::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::groupbyattrs::GroupByAttributes>>,
};

}  // namespace alloy
