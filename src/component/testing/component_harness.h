// A harness for tests of components. It creates a component from configuration text, with a clock
// that stands still, and observes its exports and health.
//
//   ComponentHarness file(local_file);
//   REQUIRE(file.update(R"(filename = "/tmp/x")"));
//   file.start();
//   CHECK(file.wait_until([&] { return file.health().state == HealthState::unhealthy; }));
#pragma once

#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "component/component.h"
#include "syntax/ast.h"
#include "values/scope.h"

namespace alloy {

class ComponentHarness final : private ComponentHost {
 public:
  explicit ComponentHarness(const ComponentType& type);
  // Stops the component and removes its data directory.
  ~ComponentHarness() override;

  // The variables that expressions in the text of update() can use.
  Variables& variables() { return variables_; }
  Services& services() { return services_; }
  ManualClock& clock() { return clock_; }
  Executor& executor() { return executor_; }

  // Passes the statements of a block to the component, which the first call builds. Errors are
  // those of the configuration, or the component's own.
  Result<> update(std::string_view body);
  // Runs the component, whose first update has succeeded, until stop().
  void start();
  void stop();

  // The JSON of the last arguments, as the API shows them.
  std::string shown_arguments() const;
  // The same of its debug information; empty if it has none.
  std::string shown_debug_info() const;
  Health health() const;
  // The last exports; null if there are none yet.
  template <class Exports>
  std::shared_ptr<const Exports> exports() const {
    return std::static_pointer_cast<const Exports>(exports_pointer());
  }
  // The same, as expressions see them.
  Value exports_value() const;
  // The number of times that exports were set.
  size_t exports_count() const;
  // Returns the value of a metric without labels, or 0 if it doesn't exist.
  double metric(std::string_view name) const;

  // Waits a while (real time) until the condition holds; false if it never does.
  bool wait_until(const std::function<bool()>& condition);

  // Returns what its component gets.
  Options make_options();

 private:
  std::shared_ptr<const void> exports_pointer() const;
  void set_exports(std::shared_ptr<const void> exports) override;
  void set_health(HealthState state, std::string message) override;
  static Task<> apply(ComponentHarness* self, std::shared_ptr<const void> arguments,
                      Result<>* result);

  const ComponentType& type_;
  std::filesystem::path folder_;
  ManualClock clock_;
  Services services_;
  Variables variables_;
  Executor executor_{2};
  AnyExecutor strand_ = executor_.strand();
  MetricRegistry metrics_;
  StopSource stop_;
  std::optional<std::promise<void>> ended_;  // Set while the component runs.
  std::shared_ptr<const void> arguments_;    // The last ones that were applied,
  syntax::FilePointer written_;              // and the text that they came from.

  mutable Mutex mutex_;
  std::shared_ptr<const void> exports_ GUARDED_BY(mutex_);
  size_t exports_count_ GUARDED_BY(mutex_) = 0;
  Health health_ GUARDED_BY(mutex_);

  std::unique_ptr<Component> component_;  // Last: goes first.
};

}  // namespace alloy
