#include "runtime/nodes/node_health.h"

#include <fmt/format.h>

namespace alloy::runtime {
namespace {

constexpr size_t history_max = 20;

}  // namespace

NodeHealth::NodeHealth(const HealthWords& words, WallTime now)
    : words_(words),
      run_{HealthState::unknown, now, words.created},
      evaluation_{HealthState::unknown, now, words.created} {}

Health NodeHealth::Report::health() const {
  return {state, error ? fmt::format("{}: {}", words, *error) : std::string(words), updated};
}

void NodeHealth::evaluated(const Outcome& outcome, WallTime now) {
  Report report{HealthState::healthy, now, words_.evaluated};
  if (!outcome) {
    report.state = HealthState::unhealthy;
    report.words = words_.evaluation_failed;
    report.error = std::make_unique<const std::string>(outcome.error().message);
  }
  MutexLock lock(mutex_);
  evaluation_ = std::move(report);
  if (run_.words == switched_off_words) run_ = {HealthState::unknown, now, words_.created};
  remember(now);
}

void NodeHealth::started(WallTime now) {
  MutexLock lock(mutex_);
  run_ = {HealthState::healthy, now, words_.started};
  remember(now);
}

void NodeHealth::ended(std::string_view error, WallTime now) {
  Report report{HealthState::exited, now, words_.ended};
  if (!error.empty()) {
    report.words = words_.ended_with_error;
    report.error = std::make_unique<const std::string>(error);
  }
  MutexLock lock(mutex_);
  // A component that gives up reports itself unhealthy just before, and that gives the reason.
  if (error.empty() && reported_ != nullptr && reported_->state == HealthState::unhealthy) {
    report.words = words_.ended_with_error;
    report.error = std::make_unique<const std::string>(reported_->message);
  }
  run_ = std::move(report);
  remember(now);
}

void NodeHealth::switched_off(WallTime now) {
  MutexLock lock(mutex_);
  if (run_.words == switched_off_words) return;
  run_ = {HealthState::exited, now, switched_off_words};
  evaluation_ = {HealthState::healthy, now, words_.evaluated};
  reported_.reset();
  remember(now);
}

void NodeHealth::report(HealthState state, std::string message, WallTime now) {
  auto reported = std::make_unique<const Health>(Health{state, std::move(message), now});
  MutexLock lock(mutex_);
  reported_ = std::move(reported);
  is_outage_ = false;
  remember(now);
}

void NodeHealth::report_outage(std::string message, WallTime now) {
  auto reported =
      std::make_unique<const Health>(Health{HealthState::unhealthy, std::move(message), now});
  MutexLock lock(mutex_);
  reported_ = std::move(reported);
  is_outage_ = true;
  remember(now);
}

bool NodeHealth::set_refusal(std::string_view reason, WallTime now) {
  const std::string message =
      fmt::format("the former content goes on, because the new one fails: {}", reason);
  MutexLock lock(mutex_);
  if (refusal_ ? refusal_->message == message : reason.empty()) return false;
  refusal_ = reason.empty()
                 ? nullptr
                 : std::make_unique<const Health>(Health{HealthState::unhealthy, message, now});
  remember(now);
  return true;
}

// Refused content counts like an outage, since a restart would fail on that content too.
bool NodeHealth::has_only_outage() const {
  MutexLock lock(mutex_);
  const bool has_reported = reported_ && reported_->state >= HealthState::unhealthy;
  return (has_reported ? is_outage_ : refusal_ != nullptr) &&
         std::max(run_.state, evaluation_.state) < HealthState::unhealthy;
}

void NodeHealth::forget_report() {
  MutexLock lock(mutex_);
  reported_.reset();
}

Health NodeHealth::get() const {
  MutexLock lock(mutex_);
  return worst();
}

std::vector<Health> NodeHealth::history() const {
  MutexLock lock(mutex_);
  return history_ ? *history_ : std::vector<Health>();
}

void NodeHealth::remember(WallTime now) {
  Health present = worst();
  if (history_ == nullptr) {
    if (present.state <= HealthState::unknown) return;
    history_ = std::make_unique<std::vector<Health>>();
  } else if (history_->back().state == present.state) {
    return;
  }
  if (history_->size() == history_max) history_->erase(history_->begin());
  present.updated = now;
  history_->push_back(std::move(present));
}

Health NodeHealth::worst() const {
  const Health evaluation = evaluation_.health();
  const Health run = run_.health();
  const Health& own = worse(evaluation, run);
  const Health& told = reported_ ? worse(own, *reported_) : own;
  return refusal_ ? worse(told, *refusal_) : told;
}

HealthState NodeHealth::state() const {
  MutexLock lock(mutex_);
  HealthState own = std::max(run_.state, evaluation_.state);
  if (refusal_) own = std::max(own, refusal_->state);
  return reported_ ? std::max(own, reported_->state) : own;
}

}  // namespace alloy::runtime
