// otelcol.receiver.awss3 fetches telemetry that otelcol.exporter.awss3 has put into an S3 bucket:
// either a time range, or the new objects that an SQS queue announces.
#include <algorithm>
#include <array>
#include <deque>

#include <fmt/format.h>

#include "base/memory/memory_limit.h"
#include "base/text.h"
#include "components/otelcol/receiver/awss3/bucket.h"
#include "components/otelcol/receiver/awss3/notices.h"
#include "components/otelcol/shared/exporting/partition_name.h"
#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/otelcol/shared/receiving/fetching_receiver.h"
#include "components/shared/clouds/page_tokens.h"
#include "net/http/body_codec.h"
#include "wire/otlp_json.h"

namespace alloy::otelcol::receiver_awss3 {
namespace {

constexpr size_t object_bytes_max = 512 << 20;
constexpr Duration pause_after_failure = 5s;
// A queue offers a message again if it isn't removed in time, which is 30 s by default.
constexpr std::chrono::seconds hidden_time = 30s;
constexpr Duration hide_interval = 10s;
constexpr Duration refusal_pause = 10min;
constexpr int64_t notices_max = 10;  // SQS returns at most 10 messages per request.

// Returns the step between time-based folders: a second or a minute, as days vary in length.
Duration step_of(std::string_view format) {
  constexpr std::array<std::string_view, 6> with_seconds = {"%S", "%T", "%s", "%c", "%r", "%X"};
  const bool has_seconds = std::ranges::any_of(
      with_seconds, [&](std::string_view directive) { return format.contains(directive); });
  return has_seconds ? Duration(1s) : Duration(1min);
}

// Names that otelcol.exporter.awss3 gives say what an object holds. Others may hold anything.
bool may_hold(std::string_view name, otlp::Signal signal) {
  const std::string_view file = name.substr(name.rfind('/') + 1);
  const auto is_of = [&](otlp::Signal each) {
    return file.contains(fmt::format("{}_", otlp::name_of(each)));
  };
  return is_of(signal) || std::ranges::none_of(otlp::all_signals, is_of);
}

// Detects compression by magic bytes, which neither JSON nor OTLP begins with. The object's name
// doesn't tell, since some stores decompress it for the download.
std::string_view packing_of(std::string_view object) {
  if (object.starts_with("\x1f\x8b")) return "gzip";
  return object.starts_with("\x28\xb5\x2f\xfd") ? "zstd" : "";
}

class AwsS3Receiver final : public FetchingReceiver<Arguments> {
 public:
  explicit AwsS3Receiver(Options options) : FetchingReceiver(std::move(options), "awss3") {}

 private:
  Task<> receive(const Arguments* arguments, StopToken stop) override {
    auto bucket = Bucket::create(arguments->s3downloader, options());
    Result<std::shared_ptr<NoticeQueue>> queue(nullptr);
    if (arguments->sqs) queue = NoticeQueue::create(*arguments->sqs, options());
    Result<TimeZonePointer> zone(TimeZone::local());
    if (const std::string& name = arguments->s3downloader.s3_partition_timezone; !name.empty()) {
      zone = TimeZone::load(name);
    }
    if (!bucket || !queue || !zone) {
      const Error& error = !bucket ? bucket.error() : !queue ? queue.error() : zone.error();
      logger().error("failed to start receiver", {{"err", error.message()}});
      report_unhealthy(error.message());
      co_return;
    }
    if (*queue) co_return co_await follow(*bucket, *queue, arguments, stop);
    co_await read_times(*bucket, *zone, arguments, stop);
  }

  // Returns the signals as which an object is read, in the order in which that happens.
  std::vector<otlp::Signal> signals_of(std::string_view name, std::string_view rest) {
    std::vector<otlp::Signal> signals;
    for (const auto signal : otlp::all_signals)
      if (forwarder().has(signal) && may_hold(name, signal) && may_hold(rest, signal))
        signals.push_back(signal);
    return signals;
  }

  Task<> read_times(std::shared_ptr<Bucket> bucket, TimeZonePointer zone,
                    const Arguments* arguments, StopToken stop) {
    const DownloaderArguments& place = arguments->s3downloader;
    const WallTime end = *parse_limit(arguments->end_time);
    const Duration step = step_of(place.s3_partition_format);
    logger().info("Start reading telemetry",
                  {{"start_time", arguments->start_time}, {"end_time", arguments->end_time}});
    // Where clocks are put back, the folders of an hour come twice.
    const auto remembered_max = static_cast<size_t>(2h / step);
    std::deque<std::string> read_lately;
    WallTime time = *parse_limit(arguments->start_time);
    for (time -= time.time_since_epoch() % step; time < end; time += step) {
      std::string folder = format_partition(place.s3_partition_format, *zone, time);
      if (std::ranges::find(read_lately, folder) != read_lately.end()) continue;
      const bool has_folder = place.s3_prefix.find_first_not_of('/') != std::string::npos;
      const std::string prefix = fmt::format("{}{}{}/{}", place.s3_prefix, has_folder ? "/" : "",
                                             folder, place.file_prefix);
      read_lately.push_back(std::move(folder));
      if (read_lately.size() > remembered_max) read_lately.pop_front();
      if (has_output()) co_await read_all(bucket, prefix, &place, stop);
      if (stop.stop_requested()) co_return;
    }
    logger().info("Finished reading telemetry",
                  {{"start_time", arguments->start_time}, {"end_time", arguments->end_time}});
  }

  // Reads all objects under the prefix, and resumes where it was after a failure.
  Task<> read_all(std::shared_ptr<Bucket> bucket, std::string prefix,
                  const DownloaderArguments* place, StopToken stop) {
    std::string token;
    PageTokens tokens;
    do {
      const auto page = co_await bucket->list(prefix, token, stop);
      if (stop.stop_requested()) co_return;
      const Result<> listed = page ? tokens.add(page->next) : std::unexpected(page.error());
      if (!listed) {
        co_await pause("can't list the bucket", prefix, listed.error(), stop);
        continue;
      }
      for (const std::string& name : page->names) {
        // The configured prefix may name a signal too, so the rest of the name takes precedence.
        const std::string_view rest =
            std::string_view(name).substr(std::min(prefix.size(), name.size()));
        std::vector<otlp::Signal> signals = signals_of(name, rest);
        std::erase_if(signals, [&](otlp::Signal signal) {
          return place->file_prefix_include_telemetry_type &&
                 !rest.starts_with(fmt::format("{}_", otlp::name_of(signal)));
        });
        if (!co_await ingest(bucket, name, signals, Refused::skipped, stop)) co_return;
      }
      token = page->next;
      if (token.empty()) co_return;
    } while (!stop.stop_requested());
  }

  Task<> pause(std::string what, std::string name, Error error, StopToken stop) {
    logger().error(what, {{"name", name}, {"err", error.message()}});
    report_outage(fmt::format("{}: {}", what, error.message()));
    if (co_await clock().sleep(pause_after_failure, std::move(stop)) == Wake::elapsed) {
      report_healthy("trying again");
    }
  }

  void drop(const std::string& name, otlp::Signal signal, std::string_view reason,
            std::string_view problem) {
    logger().error("can't use an object", {{"key", name}, {"err", problem}});
    options()
        .metrics
        .counter("otelcol_receiver_awss3_dropped_objects_total", "Objects that were not passed on.",
                 flow::lost(flow_signal_of(signal)), {{"reason", std::string(reason)}})
        .add();
  }

  // What happens to an object that S3 refuses, such as one in an archive or with a foreign key. A
  // queue keeps the message about it, and hands it to others after a while.
  enum class Refused : uint8_t { skipped, kept };

  // What has become of an object's signals so far.
  struct Outcome {
    size_t items = 0;
    bool has_loss = false;
  };

  // Reads an object as each of the signals. Returns false after a stop, or if the queue should
  // offer the object again.
  Task<bool> ingest(std::shared_ptr<Bucket> bucket, std::string name,
                    std::vector<otlp::Signal> signals, Refused refused, StopToken stop) {
    Outcome outcome;
    for (const auto signal : signals) {
      while (!co_await read(bucket, name, signal, refused, &outcome, stop))
        if (refused == Refused::kept || stop.stop_requested()) co_return false;
    }
    // Others skip or delete a tagged object. One without items may hold a signal that isn't read.
    if (outcome.items == 0 || outcome.has_loss) co_return true;
    if (const auto marked = co_await bucket->mark_ingested(name, stop); !marked)
      logger().warn("can't tag an object", {{"key", name}, {"err", marked.error()}});
    co_return true;
  }

  // Returns false if the object should be tried again.
  Task<bool> read(std::shared_ptr<Bucket> bucket, std::string name, otlp::Signal signal,
                  Refused refused, Outcome* outcome, StopToken stop) {
    const auto lose = [&](std::string_view reason, std::string_view problem) {
      drop(name, signal, reason, problem);
      // An object that holds one signal may well be malformed as another.
      if (reason != "malformed") outcome->has_loss = true;
    };
    const auto is_ingested = co_await bucket->is_ingested(name, stop);
    if (is_ingested.value_or(false)) co_return true;
    Result<std::string> data;
    if (is_ingested)
      data = co_await bucket->get(name, stop);
    else
      data = std::unexpected(is_ingested.error());
    if (stop.stop_requested()) co_return false;
    if (!data && data.error().kind() == ErrorKind::not_found) {
      lose("gone", data.error().message());
      co_return true;
    }
    // Under a memory limit, the object may fit later.
    constexpr int attempts_max = 12;
    const uint64_t limit = program_memory_limit();
    const bool is_large = !data && data.error().kind() == ErrorKind::full;
    large_answers_ = is_large ? large_answers_ + 1 : 0;
    if (is_large &&
        (limit == 0 || (large_answers_ >= attempts_max && resident_bytes() < limit / 5 * 4))) {
      large_answers_ = 0;
      lose("too_large", data.error().message());
      co_return true;
    }
    if (!data && data.error().kind() == ErrorKind::invalid && refused == Refused::skipped) {
      // Without valid credentials, S3 would refuse the listing as well.
      const auto listed = co_await bucket->list(name, "", stop);
      if (stop.stop_requested()) co_return false;
      if (listed) {
        lose("refused", data.error().message());
        co_return true;
      }
    }
    if (!data) {
      co_await pause("can't get an object", name, data.error(), stop);
      co_return false;
    }
    std::string_view kind = name;
    if (kind.ends_with(".gz")) kind.remove_suffix(3);
    if (kind.ends_with(".zst")) kind.remove_suffix(4);
    const bool is_json = kind.ends_with(".json");
    if (!is_json && !kind.ends_with(".binpb")) {
      lose("unknown_format", "its name ends neither with .json nor with .binpb");
      co_return true;
    }
    // An object that exhausts memory would crash the program again after each start.
    const size_t bytes_max = limit > 0 ? std::min(object_bytes_max, limit / 2) : object_bytes_max;
    if (const std::string_view packing = packing_of(*data); !packing.empty())
      data = net::unpack_body(packing, *data, bytes_max);
    if (!data && data.error().kind() == ErrorKind::full) {
      lose("too_large", data.error().message());
      co_return true;
    }
    if (data && is_json) data = wire::otlp_from_json(signal, *data);
    const Result<size_t> items =
        data ? otlp::check_and_count(signal, *data) : std::unexpected(data.error());
    if (!items) {
      lose(items.error().is_too_large() ? "too_large" : "malformed", items.error().message());
      co_return true;
    }
    outcome->items += *items;
    co_return co_await pass_on(signal, *data, *items, "s3", stop, &outcome->has_loss);
  }

  Task<> follow(std::shared_ptr<Bucket> bucket, std::shared_ptr<NoticeQueue> queue,
                const Arguments* arguments, StopToken stop) {
    // If SQS refuses to extend messages' invisibility, they are fetched one by one for a while, so
    // that none has to wait.
    SteadyTime one_by_one_until = SteadyTime::min();
    while (!stop.stop_requested()) {
      const auto notices =
          co_await queue->receive(clock().steady() < one_by_one_until ? 1 : notices_max, stop);
      if (stop.stop_requested()) co_return;
      if (!notices) {
        co_await pause("can't ask the queue", arguments->sqs->queue_url, notices.error(), stop);
        continue;
      }
      std::deque<std::string> open;
      for (const NoticeQueue::Notice& notice : *notices) open.push_back(notice.receipt);
      TaskGroup hiding(options().strand, TaskGroup::Strands::shared);
      StopSource done;
      hiding.spawn(hide(queue, &open, &one_by_one_until, done.get_token()));
      for (const NoticeQueue::Notice& notice : *notices) {
        co_await take(bucket, queue, &notice, arguments, stop);
        open.pop_front();
        if (stop.stop_requested()) break;
      }
      done.request_stop();
      co_await hiding.join();
    }
  }

  // Keeps the queue from offering messages again, to us or others, while their objects are read.
  Task<> hide(std::shared_ptr<NoticeQueue> queue, const std::deque<std::string>* open,
              SteadyTime* one_by_one_until, StopToken stop) {
    while (co_await clock().sleep(hide_interval, stop) == Wake::elapsed && !open->empty()) {
      const auto hidden = co_await queue->hide({open->begin(), open->end()}, hidden_time, stop);
      if (stop.stop_requested()) co_return;
      if (hidden) continue;
      if (clock().steady() >= *one_by_one_until) {
        logger().warn("can't hide the messages that are worked on: others may get them as well",
                      {{"err", hidden.error().message()}});
      }
      *one_by_one_until = clock().steady() + refusal_pause;
    }
  }

  // A notice stays in the queue until its objects are passed on.
  Task<> take(std::shared_ptr<Bucket> bucket, std::shared_ptr<NoticeQueue> queue,
              const NoticeQueue::Notice* notice, const Arguments* arguments, StopToken stop) {
    const auto objects = parse_notice(notice->body);
    if (!objects) {
      logger().warn("a message is no notification of S3", {{"err", objects.error().message()}});
    }
    for (const NewObject& object : objects.value_or(std::vector<NewObject>())) {
      const DownloaderArguments& place = arguments->s3downloader;
      if (object.bucket != place.s3_bucket || !object.name.starts_with(place.s3_prefix)) continue;
      const auto signals = signals_of(object.name, object.name);
      if (!co_await ingest(bucket, object.name, signals, Refused::kept, stop)) co_return;
    }
    if (const auto removed = co_await queue->remove(notice->receipt, stop); !removed) {
      logger().warn("can't remove a message from the queue", {{"err", removed.error().message()}});
    }
  }

  int large_answers_ = 0;  // Consecutive downloads that were too large for memory.
};

}  // namespace
}  // namespace alloy::otelcol::receiver_awss3

namespace alloy {

extern constexpr ComponentType otelcol_receiver_awss3 = {
    .name = "otelcol.receiver.awss3",
    .doc = "Reads telemetry from an S3 bucket.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_awss3::Arguments>,
    .create = create<otelcol::receiver_awss3::AwsS3Receiver>,
};

}  // namespace alloy
