#include "net/tls/fresh_tls.h"

#include <utility>

namespace alloy::net {
namespace {

// A file of a certificate is looked at no more often than this.
constexpr Duration check_interval = 1s;

}  // namespace

void FreshTls::set(std::shared_ptr<TlsContext> context) {
  const MutexLock lock(mutex_);
  context_ = std::move(context);
  problem_.clear();
}

std::shared_ptr<TlsContext> FreshTls::last() const {
  const MutexLock lock(mutex_);
  return context_;
}

std::shared_ptr<TlsContext> FreshTls::current() {
  if (const std::string problem = check_files(); !problem.empty())
    logger_.warn("the former certificates stay in use, since their files can't be read again",
                 {{"err", problem}});
  return last();
}

std::string FreshTls::check_files() {
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.steady();
  if (!context_ || now < checked_at_ + check_interval) return "";
  checked_at_ = now;
  const std::string former_problem = std::exchange(problem_, "");
  if (!context_->is_stale()) return "";
  if (auto renewed = TlsContext::create(context_->options())) {
    context_ = *std::move(renewed);
  } else {
    problem_ = renewed.error().message();
    // A CA that was removed must not stay trusted while a certificate waits for its key.
    if (auto with_new_ca = context_->with_new_client_ca()) context_ = std::move(with_new_ca);
  }
  return problem_ != former_problem ? problem_ : "";
}

}  // namespace alloy::net
