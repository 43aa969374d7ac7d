// Knows which components share targets on this node and on the others. Components use it through
// WorkShare. Find it with options().services.find<WorkOffers>(); it is null without clustering.
#pragma once

#include <functional>
#include <map>

#include "base/mutex.h"
#include "cluster/holders.h"

namespace alloy {

// All functions may be called from any thread.
class WorkOffers {
 public:
  // `hurry` is called when the other nodes should be told at once. It must only queue work.
  explicit WorkOffers(std::function<void()> hurry) : hurry_(std::move(hurry)) {}

  // The keys of the components are sorted. The pointer only changes with them.
  std::shared_ptr<const std::vector<uint64_t>> components();
  // Returns what this node says to one that has said `theirs`, which may be null.
  std::optional<cluster::Holding> own_holding(const cluster::Holding* theirs);
  bool needs_targets(const cluster::Holding* theirs);
  // Tells whether the targets have changed since the last call.
  bool take_news_of_targets();

  std::shared_ptr<const cluster::Holdings> of_others() const;
  void set_of_others(std::shared_ptr<const cluster::Holdings> holdings);
  cluster::Holders holders_of(std::string_view component, const std::string& self) const;

 private:
  friend class WorkShare;
  struct Offer {
    uint64_t kind = 0;
    std::vector<uint64_t> targets = {};
  };
  using Offers = std::multimap<uint64_t, Offer>;  // The key is that of the component.
  using Place = Offers::iterator;

  Place add(uint64_t component);
  void remove(Place place);
  void replace(Place place, Offer offer);

  const std::function<void()> hurry_;
  mutable Mutex mutex_;
  Offers own_ GUARDED_BY(mutex_);
  // These two are made from `own_` when they are needed.
  std::shared_ptr<const std::vector<uint64_t>> components_ GUARDED_BY(mutex_);
  std::optional<std::vector<uint64_t>> targets_ GUARDED_BY(mutex_);
  bool has_news_of_targets_ GUARDED_BY(mutex_) = false;
  std::shared_ptr<const cluster::Holdings> of_others_ GUARDED_BY(mutex_) =
      std::make_shared<const cluster::Holdings>();
};

}  // namespace alloy
