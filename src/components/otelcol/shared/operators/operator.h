// The operators of log receivers, compatible with Grafana Alloy's ("stanza"). Each operator changes
// a record and passes it to the next one, or to the one in its settings.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/memory/memory_budget.h"
#include "base/metrics.h"
#include "components/otelcol/shared/operators/expression.h"
#include "components/otelcol/shared/operators/settings.h"
#include "signals/delivery.h"

namespace alloy::outgoing {
class StoredData;
}

namespace alloy::otelcol::operators {

// Records that are worked on together, and the memory that they lie in.
struct Batch {
  Scratch scratch;
  std::vector<Entry> entries;  // The finished records.
  // The acknowledgement of the incoming records. An operator that delays a record holds it.
  DeliveryPointer delivery;
  // The acknowledgements of records that were held back and are finished with this batch.
  std::vector<DeliveryPointer> released;
  size_t dropped = 0;                             // Records dropped because an operator failed.
  std::vector<std::shared_ptr<const void>> kept;  // Buffers that the entries' texts may use.
  static constexpr size_t operators_bytes_base = size_t{512} << 20;
  size_t bytes_max = operators_bytes_base;  // Caps scratch memory plus encoded output.
  size_t too_large = 0;                     // Records dropped because of `bytes_max`.
  bool has_more = false;                    // A flush has left records for another batch.

  // Each later component copies a batch, so a flush sends the due records in small portions.
  bool may_flush_more() {
    has_more = scratch.bytes() > (2 << 20);
    return !has_more;
  }
};

class Operator {
 public:
  virtual ~Operator() = default;

  virtual void process(Entry& entry, Batch& batch) = 0;

  // Operators that hold records back return how often flush() is to be called. flush() passes on
  // the records that have waited long enough, or all of them at the end.
  virtual std::optional<Duration> flush_interval() const { return std::nullopt; }
  virtual void flush(SteadyTime, Batch&) {}

  // Tells whether the line is a part that this operator joins with the next one. Blanks at its end
  // are then in the middle of a record, and the receiver must keep them.
  virtual bool is_cut_line(std::string_view) const { return false; }

  const std::string& type() const { return type_; }
  // Returns the operator's id, which defaults to its type.
  const std::string& id() const { return id_; }
  void set_id(std::string id) { id_ = std::move(id); }
  // Returns the ids of the next operators. An empty id means the next one in the list.
  virtual std::vector<std::string> outputs() const {
    return outputs_.empty() ? std::vector<std::string>(1) : outputs_;
  }
  // Sets the next operators, in the order of outputs(). Null means that records leave the chain.
  virtual void connect(std::span<Operator* const> next) { next_.assign(next.begin(), next.end()); }
  // Gives a record to an operator, or out of the chain. A record that takes more than half of the
  // memory that is left for the batch is dropped.
  static void pass(Operator* next, Entry& entry, Batch& batch);

 protected:
  // Reads the settings that all operators share.
  Operator(Settings& settings, std::string_view type)
      : type_(type), id_(settings.text("id", type)), outputs_(settings.texts("output")) {}
  // Passes the record to all next operators. Each but the last gets a copy.
  void pass(Entry& entry, Batch& batch) const {
    for (size_t i = 0; i + 1 < next_.size(); ++i) {
      Entry copy = keep_entry(entry, batch.scratch);
      pass(next_[i], copy, batch);
    }
    pass(next_.back(), entry, batch);
  }

 private:
  std::string type_;
  std::string id_;
  std::vector<std::string> outputs_;
  std::vector<Operator*> next_;
};
using OperatorPointer = std::unique_ptr<Operator>;

class OperatorFailures;

// The environment in which an operator is created, besides its settings.
struct OperatorContext {
  Clock& clock;
  Logger logger;
  MemoryBudget* memory = nullptr;
  OperatorFailures* failures = nullptr;
  // Collects findings that only `validate --strict` reports. It is used only during creation.
  std::vector<std::string>* findings = nullptr;
  const outgoing::StoredData* stored = nullptr;
};

// The base of operators that change one record at a time, perhaps only some, and may fail.
class Transformer : public Operator {
 public:
  void process(Entry& entry, Batch& batch) override {
    if (const auto applies = is_meant(entry, batch.scratch); !applies) {
      handle(applies.error(), entry, batch);
    } else if (*applies) {
      work(entry, batch);
    } else {
      pass(entry, batch);
    }
  }

 protected:
  Transformer(Settings& settings, std::string_view type, const OperatorContext& around);

  virtual Result<> transform(Entry& entry, Scratch& scratch) = 0;
  // Is called only for records that meet the operator's condition.
  virtual void work(Entry& entry, Batch& batch) {
    if (const auto done = transform(entry, batch.scratch); !done)
      return handle(done.error(), entry, batch);
    pass(entry, batch);
  }
  // Counts a record that the operator couldn't use, and keeps it as the example.
  void note_failure(std::string_view message, const Entry& entry) const;
  // Counts and logs the error, and sends or drops the record as it is.
  void handle(const Error& error, Entry& entry, Batch& batch) const;
  const OperatorContext& around() const { return around_; }

 private:
  Result<bool> is_meant(Entry& entry, Scratch& scratch) const {
    return condition_ ? condition_->holds(entry, scratch) : Result<bool>(true);
  }

  OperatorContext around_;
  std::optional<Expression> condition_;
  bool is_quiet_ = false;
  bool drops_ = false;
};

// Creates an operator by its type, such as "json_parser". Fails for unknown types and invalid
// settings.
Result<OperatorPointer> make_operator(const ObjectPointer& settings, const OperatorContext& around);

}  // namespace alloy::otelcol::operators
