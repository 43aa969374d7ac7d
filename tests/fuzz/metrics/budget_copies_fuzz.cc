// The copies of a budget's places that another node sends or asks for: whatever is accepted can be
// joined and written again.
#include <algorithm>

#include "components/prometheus/budget/ledger.h"
#include "components/prometheus/budget/place_notes.h"
#include "services/cluster/http_cluster_calls.h"
#include "services/cluster/state_copies.h"

namespace {

struct LoneNode final : alloy::Cluster {
  std::shared_ptr<const alloy::ClusterView> view() const override {
    return std::make_shared<const alloy::ClusterView>(alloy::ClusterView{.ring = {}, .self = "a"});
  }
  Subscription subscribe(std::function<void()>) override { return {}; }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::prometheus::budget;
  const std::string_view message(reinterpret_cast<const char*>(data), size);
  LoneNode node;
  ManualClock clock;
  static Executor executor(1);
  HttpClusterCalls calls(executor.strand(), {});
  StateCopies copies(node, calls, clock, [] { return std::vector<cluster::Peer>(); });
  copies.replace("own", "text", 1min);
  for (int times = 0; times < 2; ++times) (void)copies.take_parts(message);
  (void)copies.take_question(message);
  ASSERT(std::ranges::count(copies.texts_of("own"), "text") >= 1);

  SeriesStore store;
  Ledger ledger(store);
  ledger.set_limits({.label = "job", .series_max = 2, .overrides = {}});
  const SteadyTime now = clock.steady();
  for (const char* id : {"own", "prometheus.budget.b"}) {
    for (const std::string& text : copies.texts_of(id)) {
      // No mutation keeps a checksum right, so the text is also taken for the content of a note.
      std::vector<Note> notes;
      ASSERT(read_notes(Note{1, text}.encode(), notes));
      read_notes(text, notes);
      for (const Note& note : notes) {
        const Ledger::Stored stored{note.places, now};
        ledger.restore({&stored, 1});
      }
    }
  }
  ledger.release_idle(now - 20min, now);
  const std::string places = ledger.places(now);
  const Ledger::Stored again{places, now};
  ASSERT(ledger.restore({&again, 1}));
  return 0;
}
