// The component of receivers that ask for metrics again and again.
//
//   class Scraper {
//    public:
//     using Arguments = nginx::Arguments;  // with `output` and schedule()
//     static constexpr std::string_view type = "nginx";
//     static Result<> check(const Arguments& arguments);  // If validate() doesn't see all.
//     Scraper(const Options& options, const Arguments& arguments);
//     Task<Scraped> scrape(StopToken stop);
//   };
//   .create = create<ScrapingReceiver<Scraper>>
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "components/otelcol/shared/receiving/metrics_builder.h"
#include "services/identity.h"

namespace alloy::otelcol {

struct ScrapeSchedule {
  Duration interval = 1min;
  Duration initial_delay = 1s;
  Duration timeout = 0s;  // 0 means no timeout.

  static constexpr auto schema() {
    using T = ScrapeSchedule;
    return fields(
        optional<&T::interval>("collection_interval", "How often to collect."),
        optional<&T::initial_delay>("initial_delay", "Delay before the first collection."),
        optional<&T::timeout>("timeout", "Timeout for a collection; 0 means none."));
  }
  Result<> validate() const {
    if (interval <= 0s)
      return fail("collection_interval must be greater than 0", ErrorKind::invalid);
    if (timeout < 0s) return fail("timeout must not be negative", ErrorKind::invalid);
    return {};
  }
  bool operator==(const ScrapeSchedule&) const = default;

  // Returns how long to wait for a server, so that a silent one doesn't end all collections.
  Duration collection_timeout() const {
    return timeout > 0s ? timeout : std::max<Duration>(interval, 10s);
  }
};

struct Scraped {
  otlp::Part metrics;
  // The last error. Metrics may exist nevertheless.
  std::string problem;
  size_t failures = 0;  // The number of metrics missing because of the problem.
  // The counts of one scraper, for a receiver that has several.
  struct Share {
    std::string_view scraper;  // The name must be a string literal.
    size_t points = 0;
    size_t failures = 0;
  };
  std::vector<Share> shares = {};

  static Scraped of(Result<otlp::Part> metrics) {
    if (metrics) return {.metrics = *std::move(metrics)};
    return {.problem = metrics.error().message(), .failures = 1};
  }
  // Takes note of a part of the collection that has failed.
  void note(std::string_view part, const Result<>& outcome) {
    if (outcome) return;
    problem = std::string(part) + ": " + outcome.error().message();
    ++failures;
  }
};

// Returns the program's identity, which is empty if that service is missing, as in tests.
inline Identity identity_of(const Options& options) {
  const auto* identity = options.services.find<Identity>();
  return identity != nullptr ? *identity : Identity();
}

template <class Scraper>
class ScrapingReceiver : public FetchingReceiver<typename Scraper::Arguments> {
  using Arguments = typename Scraper::Arguments;
  using Base = FetchingReceiver<Arguments>;

 public:
  explicit ScrapingReceiver(Options options) : Base(std::move(options), Scraper::type) {
    if constexpr (!requires { Scraper::has_shares; }) count({.scraper = Scraper::type});
  }

 protected:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    Scraper scraper(this->options(), *arguments);
    const ScrapeSchedule schedule = arguments->schedule();
    Clock& clock = this->clock();
    SteadyTime next = clock.steady() + schedule.initial_delay;
    while (co_await clock.sleep_until(next, stop) == Wake::elapsed) {
      // Collections that were missed because of a delay are skipped.
      next = std::max(next + schedule.interval, clock.steady());
      Scraped scraped = co_await scrape(&scraper, schedule.timeout, stop);
      if (stop.stop_requested()) break;
      if (const Result<> fits = check_collection_size(scraped.metrics); !fits)
        scraped = Scraped::of(std::unexpected(fits.error()));
      if (scraped.problem.empty()) {
        this->report_healthy("the last collection succeeded");
      } else {
        this->report_outage(scraped.problem);
        this->logger().error("Error scraping metrics",
                             {{"scraper", Scraper::type}, {"error", scraped.problem}});
      }
      if (scraped.shares.empty()) count({Scraper::type, scraped.metrics.items, scraped.failures});
      for (const Scraped::Share& share : scraped.shares) count(share);
      const auto taken = co_await this->forwarder().take_collected(&scraped.metrics, "", stop);
      if (!taken) this->logger().warn("nobody took the scraped metrics", {{"err", taken.error()}});
    }
  }

 private:
  void count(const Scraped::Share& share) {
    const auto add = [&](std::string_view outcome, std::string_view help, size_t number) {
      const std::string name = "otelcol_scraper_" + std::string(outcome) + "_metric_points_total";
      const MetricLabels labels = {{"scraper", std::string(share.scraper)}};
      this->options().metrics.counter(name, help, labels).add(static_cast<double>(number));
    };
    add("scraped", "Number of metric points that were scraped.", share.points);
    add("errored", "Number of metric points that could not be scraped.", share.failures);
  }

  Result<> check([[maybe_unused]] const Arguments& arguments) const override {
    if constexpr (requires { Scraper::check(arguments); }) TRY(Scraper::check(arguments));
    return {};
  }

  // Scrapes within the timeout, if there is one.
  Task<Scraped> scrape(Scraper* scraper, Duration timeout, StopToken stop) {
    if (timeout <= 0s) co_return co_await scraper->scrape(stop);
    StopSource end;
    StopSource done;
    const std::stop_callback pass_on(stop, [&end] { end.request_stop(); });
    TaskGroup timer(this->options().strand, TaskGroup::Strands::shared);
    timer.spawn(end_later(&this->clock(), timeout, &end, done.get_token()));
    Scraped scraped = co_await scraper->scrape(end.get_token());
    done.request_stop();
    co_await timer.join();
    // The scraper can't tell a timeout from a stop, so the message gets the reason here.
    if (end.stop_requested() && !scraped.problem.empty())
      scraped.problem =
          "the timeout of " + format_duration(timeout) + " has passed: " + scraped.problem;
    co_return scraped;
  }

  static Task<> end_later(Clock* clock, Duration timeout, StopSource* end, StopToken done) {
    if (co_await clock->sleep(timeout, std::move(done)) == Wake::elapsed) end->request_stop();
  }
};

}  // namespace alloy::otelcol
