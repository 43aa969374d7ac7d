#include "runtime/reload/text_offers.h"

#include "component/reads_again.h"
#include "runtime/nodes/component_node.h"
#include "runtime/reload/preparation.h"
#include "runtime/reload/text_changes.h"
#include "schema/encode.h"

namespace alloy::runtime {

// Only exports of texts can be refused. Targets and lease states are facts that must take effect.
bool exports_only_texts(const ComponentType& type) {
  return type.exports != nullptr &&
         std::ranges::all_of(type.exports->fields, [](const Field& field) {
           const MemberType& text =
               field.type->kind == MemberKind::map ? *field.type->element : *field.type;
           return text.kind == MemberKind::optional_secret || text.kind == MemberKind::secret;
         });
}

TextOffers text_offers_of(const std::shared_ptr<Module>& root) {
  TextOffers offers;
  const RunningNodes all = nodes_of(root);
  for (const auto& [id, running] : all) {
    auto* const node = dynamic_cast<ComponentNode*>(running.member.node.get());
    auto offer = node != nullptr ? node->open_offer() : std::nullopt;
    if (offer) offers.emplace(id, *std::move(offer));
  }
  group_into_changes(offers, all);
  return offers;
}

TextOffers take_changes_of(TextOffers& texts, const std::set<std::string>& ids) {
  TextOffers taken;
  for (const auto& [id, offer] : texts)
    if (std::ranges::any_of(*offer.change, [&](const auto& each) { return ids.contains(each); }))
      taken.emplace(id, offer);
  for (const auto& [id, offer] : taken) texts.erase(id);
  return taken;
}

TextOffers take_suspects(TextOffers& texts, std::set<std::string> suspects) {
  const auto is_new = [&](const std::string& id) { return !texts.at(id).is_refused; };
  if (!std::ranges::all_of(suspects, is_new)) std::erase_if(suspects, is_new);
  return take_changes_of(texts, suspects);
}

// A text caused by new arguments isn't held for a reload, as it belongs to the change under way.
bool ComponentNode::try_to_offer(const std::shared_ptr<const void>& exports) {
  if (!exports_only_texts(type_)) return false;
  if (refused_change_ != nullptr && equal(*type_.exports, offered_.get(), exports.get()))
    return true;
  if (!is_running_ || exports_ == nullptr || before_update_ != nullptr ||
      equal(*type_.exports, exports_.get(), exports.get())) {
    withdraw_offer();
    return false;
  }
  if (offered_ != nullptr && equal(*type_.exports, offered_.get(), exports.get())) return true;
  offered_ = exports;
  refused_change_.reset();
  const bool is_tried = environment_.options.keeps_on_failure;
  (is_tried ? environment_.content_offered : environment_.text_offered).notify();
  return true;
}

void ComponentNode::withdraw_offer() {
  if (std::exchange(offered_, nullptr) == nullptr) return;
  refused_change_.reset();
  if (health_.set_refusal("", environment_.options.clock.wall()))
    environment_.content_offered.notify();
}

std::optional<TextOffer> ComponentNode::open_offer() {
  const MutexLock lock(mutex_);
  if (offered_ == nullptr) return std::nullopt;
  return TextOffer{std::static_pointer_cast<ComponentNode>(shared_from_this()), offered_, exports_,
                   refused_change_ != nullptr, refused_change_};
}

void ComponentNode::read_again(std::shared_ptr<const void> hold, FileSnapshotPointer files) {
  const auto built = is_running_ || files == nullptr ? instance() : nullptr;
  if (auto* const reader = built ? dynamic_cast<ReadsAgain*>(built->component.get()) : nullptr)
    reader->read_again(std::move(hold), std::move(files));
}

std::string ComponentNode::mount() const {
  const auto built = instance();
  const auto* const reader = built ? dynamic_cast<ReadsAgain*>(built->component.get()) : nullptr;
  return reader != nullptr ? reader->mount() : "";
}

bool ComponentNode::asks_server() const {
  const auto built = instance();
  return exports_only_texts(type_) &&
         (built == nullptr || dynamic_cast<ReadsAgain*>(built->component.get()) == nullptr);
}

void ComponentNode::accept(const TextOffer& offer) {
  {
    const MutexLock lock(mutex_);
    if (exports_ != offer.replaced) return;
    // The source may have changed back meanwhile; its former content is then the next to apply.
    if (offered_ == nullptr) offered_ = exports_;
    if (offered_ == offer.exports)
      withdraw_offer();
    else
      environment_.content_offered.notify();
    exports_ = offer.exports;
    exports_value_.reset();
  }
  notify_changed();
}

void ComponentNode::refuse(const TextOffer& offer, std::string_view reason) {
  {
    const MutexLock lock(mutex_);
    if (offered_ != offer.exports) return;
    refused_change_ = offer.change;
    if (!health_.set_refusal(reason, environment_.options.clock.wall())) return;
  }
  make_logger().error("refused the new content", {{"err", reason}});
}

}  // namespace alloy::runtime
