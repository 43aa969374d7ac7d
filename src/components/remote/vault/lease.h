// Determines how long a token or secret is valid, and when it has to be renewed or replaced.
#pragma once

#include <algorithm>
#include <optional>

#include "base/clock.h"
#include "base/time/time_text.h"
#include "components/remote/vault/client.h"

namespace alloy::remote::vault {

class Lease {
 public:
  enum class Duty : unsigned char { none, renew, get_anew };

  // Starts the lease. `answer` is empty if no request to Vault was needed.
  void begin(std::optional<Answer> answer, const Clock& clock) {
    answer_ = std::move(answer);
    has_failed_ = false;
    is_ending_ = false;
    updated_at_ = clock.wall();
    first_lease_ = answer_ ? answer_->lease : Duration::zero();
    set_lease(first_lease_, clock);
  }
  // Records a renewal. Near the lease's maximum lifetime, renewals get shorter and shorter; Vault
  // says 0 in the last second.
  void extend(Duration lease, const Clock& clock) {
    is_ending_ = lease <= first_lease_ / 10;
    set_lease(lease, clock);
  }
  // Records a failed renewal, which is retried after a pause.
  void postpone(const Clock& clock) { retry_at_ = clock.steady() + retry_pause; }
  // Records that the token or secret couldn't be obtained. That is retried after a pause.
  void fail(const Clock& clock) {
    postpone(clock);
    has_failed_ = true;
  }

  // A renewable lease is renewed after two thirds of its lifetime, and replaced if that fails.
  // Other leases are replaced shortly before they expire.
  Duty duty(SteadyTime now) const {
    if (has_failed_) return now < retry_at_ ? Duty::none : Duty::get_anew;
    if (is_ending_) return Duty::get_anew;
    if (!is_limited() || now < retry_at_ || now < begun_ + due()) return Duty::none;
    return is_renewable() && now < begun_ + last_call() ? Duty::renew : Duty::get_anew;
  }
  // Returns when to check next whether the lease must be renewed or replaced.
  std::optional<SteadyTime> next() const {
    if (has_failed_) return retry_at_;
    if (is_ending_) return begun_;
    if (!is_limited()) return std::nullopt;
    return std::max(begun_ + due(), retry_at_);
  }

  bool is_renewable() const { return answer_ && answer_->is_renewable; }
  const std::optional<Answer>& answer() const { return answer_; }
  LeaseInfo info() const {
    LeaseInfo info{
        .last_update_time = format_rfc3339(updated_at_),
        .secret_expire_time = format_rfc3339(is_limited() ? updated_at_ + lease_ : WallTime())};
    if (!answer_) {
      info.warnings = {"no secret necessary for configured auth mechanism"};
      return info;
    }
    info.latest_request_id = answer_->request_id;
    info.renewable = answer_->is_renewable;
    info.warnings = answer_->warnings;
    return info;
  }

 private:
  static constexpr Duration retry_pause = 5s;

  void set_lease(Duration lease, const Clock& clock) {
    begun_ = clock.steady();
    lease_ = lease;
    retry_at_ = SteadyTime();
  }
  bool is_limited() const { return lease_ > Duration::zero(); }
  Duration due() const { return is_renewable() ? lease_ * 2 / 3 : last_call(); }
  Duration last_call() const { return lease_ * 9 / 10; }

  std::optional<Answer> answer_;
  WallTime updated_at_{};
  SteadyTime begun_{};
  Duration lease_{};
  SteadyTime retry_at_{};
  Duration first_lease_{};
  bool is_ending_ = false;  // Set once the lease is close to its maximum lifetime.
  bool has_failed_ = false;
};

}  // namespace alloy::remote::vault
