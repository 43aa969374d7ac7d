// remote.vault exposes a secret of HashiCorp Vault to other components: logs in, reads it, and
// keeps the token and the secret alive.
#include <random>

#include "base/backoff.h"
#include "base/mutex.h"
#include "component/dry_run.h"
#include "component/load_stop.h"
#include "component/prepared_exports.h"
#include "components/remote/vault/lease.h"
#include "components/remote/vault/login.h"

namespace alloy::remote::vault {
namespace {

std::string random_nonce() {
  std::random_device random;
  std::string nonce;
  for (int i = 0; i < 4; ++i) nonce += fmt::format("{:08x}", random());
  return nonce;
}

class Vault final : public AwaitingComponentWith<Arguments, Exports> {
 public:
  explicit Vault(Options options);
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  // Everything the requests need; replaced as a whole.
  struct Setup {
    Arguments arguments;
    std::string path;
    std::unique_ptr<Client> client;
    Backoff login_pauses{1min, 30min};
    SteadyTime login_at{};  // Before this time, a 403 response doesn't trigger a new login.
  };
  struct Kept {
    Lease lease;
    std::string error;
    Counter* reads = nullptr;
    Counter* renewals = nullptr;
  };
  // The login state that a reload's trial copy of the component leaves for the commit.
  struct Session {
    std::string token;
    Lease of_token;
    Lease of_secret;
  };

  Task<Result<>> begin_session(std::shared_ptr<Setup> setup);
  void continue_session(const Session& session);
  Task<Result<std::optional<Answer>>> ask_for_token(const Setup& setup, StopToken stop);
  Task<Result<>> get_token(std::shared_ptr<Setup> setup, StopToken stop);
  Task<Result<>> get_secret(std::shared_ptr<Setup> setup, StopToken stop);
  Result<> keep(Kept& kept, std::optional<Answer> answer, const Result<>& result) REQUIRES(mutex_);
  Task<> look_after_token(std::shared_ptr<Setup> setup, StopToken stop);
  Task<> look_after_secret(std::shared_ptr<Setup> setup, StopToken stop);
  Task<> replace_denied_token(std::shared_ptr<Setup> setup, StopToken stop);
  Task<> renew(Kept* kept, Client::Write write, std::shared_ptr<Setup> setup, StopToken stop);
  void publish(const Answer& answer);
  void report();
  Duration next_wait() const;

  const std::string nonce_ = random_nonce();
  std::shared_ptr<Setup> setup_;
  SteadyTime reread_at_{};
  StopSource updated_;   // Triggered when the setup is replaced.
  mutable Mutex mutex_;  // The API reads the leases.
  Kept token_ GUARDED_BY(mutex_);
  Kept secret_ GUARDED_BY(mutex_);
};

Vault::Vault(Options options) : AwaitingComponentWith(std::move(options)) {
  MetricRegistry& metrics = this->options().metrics;
  token_.reads = &metrics.counter("remote_vault_auth_total",
                                  "Total number of times this component authenticated to Vault");
  secret_.reads = &metrics.counter("remote_vault_secret_reads_total",
                                   "Total number of times the secret was read from Vault");
  token_.renewals =
      &metrics.counter("remote_vault_auth_lease_renewal_total",
                       "Total number of times this component renewed its auth token lease");
  secret_.renewals =
      &metrics.counter("remote_vault_secret_lease_renewal_total",
                       "Total number of times this component renewed its secret lease");
}

// The first update must succeed completely; later failures only show in the component's health.
Task<Result<>> Vault::update(Arguments arguments) {
  auto setup = std::make_shared<Setup>();
  CO_TRY(setup->client, Client::create(arguments, options().executor, clock()));
  CO_TRY(setup->path, Client::secret_path(arguments));
  if (const auto& auth = arguments.auth.front();
      DryRun::includes(options()) && (auth.approle || auth.aws))
    co_return fail("this login may work only once", ErrorKind::stopped);
  setup->arguments = std::move(arguments);
  const bool is_first = setup_ == nullptr;
  setup_ = setup;
  Result<> result;
  if (const auto session = take_prepared_exports<Session>(options().host))
    continue_session(*session);
  else
    result = co_await begin_session(setup);
  report();
  if (!result && is_first)
    co_return std::unexpected(std::move(result).error().with_context("failed to get token"));
  std::exchange(updated_, StopSource()).request_stop();
  co_return Result<>();
}

Task<Result<>> Vault::begin_session(std::shared_ptr<Setup> setup) {
  if (auto result = co_await get_token(setup, LoadStop::of(options().services)); !result) {
    const MutexLock lock(mutex_);
    secret_.lease.fail(clock());
    co_return result;
  }
  CO_TRY(co_await get_secret(setup, LoadStop::of(options().services)));
  const MutexLock lock(mutex_);
  if (DryRun::includes(options()))
    leave_for_commit(options().host, std::make_shared<Session>(setup->client->token(), token_.lease,
                                                               secret_.lease));
  co_return Result<>();
}

void Vault::continue_session(const Session& session) {
  setup_->client->set_token(session.token);
  reread_at_ = clock().steady() + setup_->arguments.reread_frequency;
  publish(*session.of_secret.answer());
  const MutexLock lock(mutex_);
  token_.lease = session.of_token;
  secret_.lease = session.of_secret;
  for (Kept* kept : {&token_, &secret_}) {
    kept->error.clear();
    kept->reads->add(1);
  }
}

Task<Result<std::optional<Answer>>> Vault::ask_for_token(const Setup& setup, StopToken stop) {
  return log_in(setup.arguments.auth.front(),
                {.client = setup.client.get(),
                 .executor = &options().executor,
                 .clock = &clock(),
                 .nonce = nonce_},
                std::move(stop));
}

Task<Result<>> Vault::get_token(std::shared_ptr<Setup> setup, StopToken stop) {
  auto answer = co_await ask_for_token(*setup, std::move(stop));
  if (setup != setup_) co_return Result<>();  // A new update has begun meanwhile.
  const MutexLock lock(mutex_);
  if (!answer) co_return keep(token_, std::nullopt, std::unexpected(answer.error()));
  co_return keep(token_, *std::move(answer), {});
}

Task<Result<>> Vault::get_secret(std::shared_ptr<Setup> setup, StopToken stop) {
  auto answer = co_await setup->client->read_secret(setup->path, std::move(stop));
  if (setup != setup_) co_return Result<>();
  reread_at_ = clock().steady() + setup->arguments.reread_frequency;
  if (answer) publish(*answer);
  const MutexLock lock(mutex_);
  if (!answer) co_return keep(secret_, std::nullopt, std::unexpected(answer.error()));
  setup->login_pauses.reset();
  co_return keep(secret_, *std::move(answer), {});
}

// Notes what became of an attempt to get a token or a secret.
Result<> Vault::keep(Kept& kept, std::optional<Answer> answer, const Result<>& result) {
  if (!result) {
    kept.error = result.error().message();
    kept.lease.fail(clock());
    logger().error("failed to get token", {{"err", result.error()}});
    return result;
  }
  kept.error.clear();
  kept.reads->add(1);
  kept.lease.begin(std::move(answer), clock());
  return result;
}

void Vault::publish(const Answer& answer) {
  for (const std::string& name : answer.others)
    logger().warn("found field in secret which cannot be converted into a string", {{"key", name}});
  Exports exports;
  for (const auto& [name, value] : answer.data) exports.data.emplace(name, Secret{value});
  set_exports(std::move(exports));
}

void Vault::report() {
  const MutexLock lock(mutex_);
  const std::string& error = token_.error.empty() ? secret_.error : token_.error;
  if (error.empty())
    report_healthy("retrieved token");
  else
    report_unhealthy("failed to retrieve token: " + error);
}

Task<> Vault::run(StopToken stop) {
  while (!stop.stop_requested()) {
    const auto setup = setup_;
    co_await look_after_token(setup, stop);
    co_await look_after_secret(setup, stop);
    co_await replace_denied_token(setup, stop);
    if (stop.stop_requested()) co_return;
    report();
    if (setup != setup_) continue;
    // An update of the arguments ends the sleep early.
    StopSource pause;
    const std::stop_callback on_stop(stop, [&] { pause.request_stop(); });
    const std::stop_callback on_update(updated_.get_token(), [&] { pause.request_stop(); });
    co_await clock().sleep(next_wait(), pause.get_token());
  }
}

// Returns how long it takes until something is due again.
Duration Vault::next_wait() const {
  const SteadyTime now = clock().steady();
  Duration wait = Duration::max() / 2;
  const auto at_most = [&](SteadyTime time) { wait = std::min<Duration>(wait, time - now); };
  if (setup_->arguments.reread_frequency > Duration::zero()) at_most(reread_at_);
  const MutexLock lock(mutex_);
  for (const Kept* kept : {&token_, &secret_})
    if (const auto next = kept->lease.next()) at_most(*next);
  return std::max<Duration>(wait, 10ms);
}

Task<> Vault::look_after_token(std::shared_ptr<Setup> setup, StopToken stop) {
  Lease::Duty duty = Lease::Duty::none;
  {
    const MutexLock lock(mutex_);
    duty = token_.lease.duty(clock().steady());
  }
  switch (duty) {
    case Lease::Duty::none:
      co_return;
    case Lease::Duty::renew:
      co_return co_await renew(&token_, {.path = "auth/token/renew-self", .body = "{}"}, setup,
                               std::move(stop));
    case Lease::Duty::get_anew:
      co_await get_token(std::move(setup), std::move(stop));
  }
}

Task<> Vault::look_after_secret(std::shared_ptr<Setup> setup, StopToken stop) {
  const SteadyTime now = clock().steady();
  const Duration frequency = setup->arguments.reread_frequency;
  if (frequency > Duration::zero() && now >= reread_at_) {
    logger().info("refreshing token");
    co_await get_secret(std::move(setup), std::move(stop));
    co_return;
  }
  Lease::Duty duty = Lease::Duty::none;
  std::string lease_id;
  {
    const MutexLock lock(mutex_);
    duty = secret_.lease.duty(now);
    if (duty == Lease::Duty::renew) lease_id = secret_.lease.answer()->lease_id;
  }
  switch (duty) {
    case Lease::Duty::none:
      co_return;
    case Lease::Duty::renew:
      co_return co_await renew(
          &secret_, {.path = "sys/leases/renew", .body = json_object({{"lease_id", lease_id}})},
          setup, std::move(stop));
    case Lease::Duty::get_anew:
      co_await get_secret(std::move(setup), std::move(stop));
  }
}

// Vault answers 403 both to a revoked token and to a valid one that lacks a permission. So these
// logins become rarer while they don't help, and one that fails leaves the former token in use.
Task<> Vault::replace_denied_token(std::shared_ptr<Setup> setup, StopToken stop) {
  const SteadyTime now = clock().steady();
  if (!setup->client->take_denial() || setup->arguments.auth.front().token || now < setup->login_at)
    co_return;
  setup->login_at = now + setup->login_pauses.next();
  std::string former = setup->client->token();
  auto answer = co_await ask_for_token(*setup, stop);
  if (setup != setup_) co_return;
  if (!answer) {
    logger().warn("failed to log in again", {{"err", answer.error()}});
    setup->client->set_token(std::move(former));
    co_return;
  }
  {
    const MutexLock lock(mutex_);
    (void)keep(token_, *std::move(answer), {});
  }
  co_await get_secret(std::move(setup), std::move(stop));
}

// A failure isn't critical yet: the renewal is retried, and if it keeps failing, the secret is
// replaced.
Task<> Vault::renew(Kept* kept, Client::Write write, std::shared_ptr<Setup> setup, StopToken stop) {
  const auto answer = co_await setup->client->write(std::move(write), std::move(stop));
  if (setup != setup_) co_return;
  const MutexLock lock(mutex_);
  if (!answer) {
    logger().warn("failed to renew", {{"err", answer.error()}});
    kept->lease.postpone(clock());
    co_return;
  }
  kept->renewals->add(1);
  kept->lease.extend(answer->lease, clock());
}

std::optional<Described> Vault::debug_info() const {
  const MutexLock lock(mutex_);
  return described(DebugInfo{.auth_token = token_.lease.info(), .secret = secret_.lease.info()});
}

}  // namespace
}  // namespace alloy::remote::vault

namespace alloy {

extern constexpr ComponentType remote_vault = {
    .name = "remote.vault",
    .doc = "Exports a secret from HashiCorp Vault.",
    .arguments = &schema_of<remote::vault::Arguments>,
    .exports = &schema_of<remote::vault::Exports>,
    .create = create<remote::vault::Vault>,
};

}  // namespace alloy
