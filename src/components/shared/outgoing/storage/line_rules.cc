#include "components/shared/outgoing/storage/line_rules.h"

#include <algorithm>

#include "component/log_readers.h"
#include "schema/json.h"
#include "text/digest.h"

namespace alloy::outgoing {

std::string digest_of_rule(const Schema& schema, const void* rule) {
  std::string text;
  // An infinite number cuts the JSON short, but the text up to there suffices for the digest.
  (void)append_body_json(text, schema, rule);
  return sha256_hex(text);
}

void LineRules::replace(RuleDigests own, Links next) {
  MutexLock lock(rules_mutex_);
  const bool keeps_all =
      std::ranges::includes(own, own_) && std::ranges::includes(next, next_, next.key_comp());
  own_ = std::move(own);
  next_ = std::move(next);
  lock.unlock();
  // Pausing the log readers only waits for batches in flight; later ones see the new rules.
  if (!keeps_all && readers_ != nullptr) (void)readers_->pause();
}

RuleDigests LineRules::rules_on_the_way() const {
  RuleDigests all;
  std::set<std::shared_ptr<const LineRules>> seen;
  for (std::vector open{this}; !open.empty();) {
    const LineRules& each = *open.back();
    open.pop_back();
    const MutexLock lock(each.rules_mutex_);
    all.insert(each.own_.begin(), each.own_.end());
    for (const auto& link : each.next_)
      if (const auto next = link.lock(); next && seen.insert(next).second)
        open.push_back(next.get());
  }
  return all;
}

}  // namespace alloy::outgoing
