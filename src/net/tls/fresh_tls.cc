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
  logged_problem_.clear();
}

std::shared_ptr<TlsContext> FreshTls::current() {
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.steady();
  if (!context_ || now < checked_at_ + check_interval) return context_;
  checked_at_ = now;
  if (!context_->is_stale()) return context_;
  auto renewed = TlsContext::create(context_->options());
  const std::string problem = renewed ? "" : renewed.error().message();
  const bool is_news = std::exchange(logged_problem_, problem) != problem;
  if (renewed) return context_ = *std::move(renewed);
  if (is_news)
    logger_.warn("the former certificates stay in use, since their files can't be read again",
                 {{"err", problem}});
  // A CA that was removed must not stay trusted while a certificate waits for its key.
  if (auto with_new_ca = context_->with_new_client_ca()) context_ = std::move(with_new_ca);
  return context_;
}

}  // namespace alloy::net
