// While a configuration is tested, a cast decides which components are real and which are played.
//
// Components that only compute run for real: they stand in the middle of pipelines. All others,
// which read, ask, listen or send, are played by the test: such a component takes its arguments and
// checks them as ever, but does nothing by itself. It exports what the test says, notes what
// arrives, and hands it on as it is if it has somebody to hand on to.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "app/testing/item.h"
#include "component/component.h"
#include "signals/series.h"

namespace alloy::app::testing {

// Returns true if the real component runs, and false if the test plays it.
bool runs_for_real(const ComponentType& type);

// Returns the built-in components, created by a TestDoubles that is a service of the program.
std::span<const ComponentType* const> stubbed_components();

class TestDoubles {
 public:
  explicit TestDoubles(SeriesStore& store);
  ~TestDoubles();
  TestDoubles(const TestDoubles&) = delete;
  TestDoubles& operator=(const TestDoubles&) = delete;

  // Sets what the component of this id ("a.b/local.file.c") exports from now on. It doesn't run,
  // whatever it is. An export that isn't named has its default. Fails if it runs already.
  Result<> set_exports(const std::string& id, ObjectPointer exports);
  // Notes what arrives at the component from now on, though it is a real one.
  void watch(const std::string& id) { watched_.insert(id); }
  // Makes the stand-ins of these ids ("local.file.c", in any module) refuse the arguments that the
  // start checks of their components refuse.
  void apply_start_rules(std::set<std::string, std::less<>> ids) { ruled_ = std::move(ids); }
  // Returns the items that have arrived since the last call.
  std::vector<Item> take_arrivals(const std::string& id);

  std::unique_ptr<Component> create(const ComponentType& real, Options options);

 private:
  class Stub;
  class Tap;
  struct Role {
    ObjectPointer exports;  // What the test says; null: nothing.
    std::vector<Item> arrivals;
    Stub* stub = nullptr;
    bool is_real = false;  // The component itself runs.
    bool has_start_rules = false;
  };

  SeriesStore& store_;
  std::set<std::string, std::less<>> watched_;
  std::set<std::string, std::less<>> ruled_;
  std::map<std::string, Role, std::less<>> roles_;  // By id; a role stays where it is.
  std::vector<std::unique_ptr<Tap>> taps_;
};

}  // namespace alloy::app::testing
