// Decides which content an import uses while reloads are prepared before they take effect.
#include <ranges>

#include "runtime/imports/import_node.h"
#include "runtime/reload/preparation.h"

namespace alloy::runtime {
namespace {

// File names aren't compared, since the trial copy of an import has its clone in another folder.
// Commits are, since a module may read any file of its repository.
bool is_same_content(const ConfigSource& left, const ConfigSource& right) {
  return left.commit == right.commit &&
         std::ranges::equal(left.files, right.files,
                            [](const auto& a, const auto& b) { return a->text == b->text; });
}

}  // namespace

std::optional<ConfigSource> ImportNode::running_content(
    const std::optional<Value>& arguments) const {
  const Preparation* const preparation = environment_.preparation;
  if (preparation == nullptr || preparation->has_new_lock) return std::nullopt;
  const auto* const running = preparation->find_running<ImportNode>(module_id_);
  if (running == nullptr) return std::nullopt;
  MutexLock lock(running->mutex_);
  if (preparation->tries_only_texts()) return running->good_content_;
  const bool is_unchanged =
      arguments && running->arguments_ && is_same(*running->arguments_, *arguments);
  if (!is_unchanged) return std::nullopt;
  return running->offer_ ? running->offer_->content : running->good_content_;
}

ConfigSource ImportNode::content_to_use(const ConfigSource& newest, Occasion occasion) const {
  if (const Preparation* const preparation = environment_.preparation) {
    const auto* const running = preparation->find_running<ImportNode>(module_id_);
    if (running == nullptr || preparation->offered_modules == OfferedModules::all) return newest;
    MutexLock lock(running->mutex_);
    const std::optional<Offer>& offered = running->offer_;
    const bool is_refused =
        offered && !offered->refusal.empty() && is_same_content(offered->content, newest);
    return is_refused ? running->good_content_.value_or(newest) : newest;
  }
  const auto prepared = occasion == Occasion::load ? environment_.prepared_modules.get() : nullptr;
  if (prepared == nullptr) return newest;
  const auto found = prepared->find(module_id_);
  if (found == prepared->end() || is_same_content(found->second, newest)) return newest;
  return {.files = found->second.files,
          .module_path = newest.module_path,
          .commit = found->second.commit};
}

// Tells whether this is a trial copy with invalid content, while the running import's is valid.
bool ImportNode::has_lost_good_content() const {
  const Preparation* const preparation = environment_.preparation;
  const auto* const running =
      preparation != nullptr ? preparation->find_running<ImportNode>(module_id_) : nullptr;
  if (running == nullptr) return false;
  const MutexPairLock locks(mutex_, running->mutex_);
  return !is_good_ && running->is_good_;
}

// Tells whether the load that is being committed has new content for an import inside this one.
bool ImportNode::has_nested_news() const {
  const auto prepared = environment_.prepared_modules.get();
  return prepared != nullptr && std::ranges::any_of(nodes_of(imported()), [&](const auto& each) {
           const auto* const nested =
               dynamic_cast<const ImportNode*>(each.second.member.node.get());
           const auto found = prepared->find(each.first);
           if (nested == nullptr || found == prepared->end()) return false;
           MutexLock lock(nested->mutex_);
           return !nested->good_content_ || !is_same_content(*nested->good_content_, found->second);
         });
}

// Returns true if the content must wait for a reload, and then offers it to the controller.
bool ImportNode::waits_for_reload(const ConfigSource& content) {
  if (!environment_.options.keeps_on_failure) return false;
  MutexLock lock(mutex_);
  if (!is_running_ || !good_content_ || is_same_content(*good_content_, content)) {
    if (!std::exchange(offer_, std::nullopt)) return false;
    if (good_content_) health_.report(HealthState::healthy, "content updated", now());
    environment_.content_offered.notify();
    return false;
  }
  if (!offer_ || !is_same_content(offer_->content, content)) {
    offer_ = Offer{content};
    environment_.content_offered.notify();
  } else if (!offer_->refusal.empty()) {
    health_.report(HealthState::unhealthy, offer_->refusal, now());
  }
  return true;
}

std::optional<ImportNode::Offer> ImportNode::open_offer() const {
  MutexLock lock(mutex_);
  return offer_;
}

void ImportNode::renew_offer() {
  MutexLock lock(mutex_);
  if (offer_) offer_->refusal.clear();
}

void ImportNode::refuse_offer(const ConfigSource& content, std::string_view reason) {
  {
    MutexLock lock(mutex_);
    if (!offer_ || !is_same_content(offer_->content, content)) return;
    offer_->refusal =
        fmt::format("the former content goes on, because the new one fails: {}", reason);
    health_.report(HealthState::unhealthy, offer_->refusal, now());
  }
  logger_.error("refused the new content of a module", {{"err", reason}});
}

}  // namespace alloy::runtime
