#include "components/shared/kubernetes/object_feed.h"

#include <algorithm>

#include "base/time/time_text.h"
#include "net/url.h"
#include "text/number_text.h"

namespace alloy::kubernetes {
namespace {

constexpr size_t objects_per_page = 500;
constexpr size_t waiting_bytes_max = size_t{2} << 20;
// As telemetry, this much JSON stays below the 4 MiB that most gRPC servers accept.
constexpr size_t batch_bytes_max = size_t{1} << 20;

// Compares resource versions. They are increasing numbers, except perhaps on aggregated API
// servers.
bool may_be_newer(std::string_view version, std::string_view than) {
  const auto left = parse_integer(version);
  const auto right = parse_integer(than);
  return left && right ? *left > *right : version != than;
}

// Tells whether a saved position is newer than the cluster's version, which happens when the
// cluster was replaced or restored from a backup.
bool is_ahead(std::string_view position, std::string_view list_version) {
  return parse_integer(position) && may_be_newer(position, list_version);
}

std::shared_ptr<const WholeObject> as_whole(ClusterObjectPointer object) {
  return std::static_pointer_cast<const WholeObject>(std::move(object));
}

}  // namespace

WholeObject decode_whole_object(JsonNode object) {
  WholeObject whole;
  const JsonNode meta = object["metadata"];
  whole.meta.name = meta["name"].text();
  whole.meta.name_space = meta["namespace"].text();
  whole.meta.uid = meta["uid"].text();
  whole.version = meta["resourceVersion"].text();
  whole.json = object ? object.minified() : "{}";
  const auto note = [&](JsonNode time) {
    whole.changed = std::max(whole.changed, parse_rfc3339(time.text()).value_or(WallTime()));
  };
  note(meta["creationTimestamp"]);
  note(meta["deletionTimestamp"]);
  for (const JsonNode& writer : meta["managedFields"].elements()) note(writer["time"]);
  return whole;
}

bool ObjectFeed::Listing::selects(const WholeObject& object, std::string_view list_version) const {
  if (changed_since)
    return object.changed >= std::chrono::floor<std::chrono::seconds>(*changed_since);
  return newer_than.empty() || is_ahead(newer_than, list_version) ||
         may_be_newer(object.version, newer_than);
}

ObjectFeed::ObjectFeed(Options options)
    : options_(std::move(options)),
      prefix_(api_prefix(options_.resource.api_version)),
      type_(object_type<WholeObject, decode_whole_object>(options_.resource.kind, prefix_,
                                                          options_.resource.plural,
                                                          options_.resource.is_namespaced)),
      informer_({.client = options_.client->http(),
                 .url = options_.client->url(),
                 .type = type_,
                 .name_space = options_.name_space,
                 .selectors = options_.selectors,
                 .clock = options_.clock,
                 .on_changes = [this](ObjectChanges changes) { add_waiting(std::move(changes)); },
                 .on_failure = [this](const Error& error) { report(error); },
                 .throttle = throttle_,
                 .health = &options_.health,
                 .logger = options_.logger}) {}

Task<> ObjectFeed::pull(Duration interval, std::string version, StopToken stop) {
  const Listing listing = {.exact_version = std::move(version)};
  SteadyTime next = options_.clock.steady();
  while (co_await list(listing, stop)) {
    // After a slow list, the intervals that were missed are skipped.
    next += interval * (1 + (options_.clock.steady() - next) / interval);
    if (co_await options_.clock.sleep_until(next, stop) == Wake::stopped) break;
  }
}

Task<> ObjectFeed::watch(Beginning beginning, NotePosition note_position, StopToken stop) {
  note_position_ = std::move(note_position);
  std::optional<std::string> version = co_await begin(std::move(beginning), stop);
  while (version) {
    position_ = *std::move(version);
    note_position_(position_);
    co_await follow(stop);
    if (stop.stop_requested()) break;
    options_.logger.info(
        "the API server no longer has all changes; objects that have changed are sent as they are "
        "now, and deletions are missing",
        {{"resource", type_.plural}, {"namespace", options_.name_space}, {"since", position_}});
    const Listing missed = {.kind = ObjectNews::Kind::missed, .newer_than = position_};
    version = co_await list(missed, stop);
  }
}

Task<std::optional<std::string>> ObjectFeed::begin(Beginning beginning, StopToken stop) {
  const WallTime began = options_.clock.wall();
  Listing listing = {.kind = ObjectNews::Kind::missed};
  if (!beginning.position.empty()) {
    // The position is checked first, since the server silently accepts a watch from a future
    // version.
    const auto now = co_await list(std::nullopt, stop);
    if (!now) co_return std::nullopt;
    if (!is_ahead(beginning.position, *now)) co_return std::move(beginning.position);
  } else if (!beginning.version.empty()) {
    co_return std::move(beginning.version);
  } else if (beginning.lists_all) {
    listing.kind = ObjectNews::Kind::listed;
  } else if (beginning.changed_since) {
    listing.changed_since = beginning.changed_since;
  } else {
    std::string first_page;
    if (auto now = co_await list_from(&first_page, std::nullopt, stop)) co_return *std::move(now);
    // The first request failed, so objects that change until a request succeeds are listed too.
    listing.changed_since = began;
  }
  co_return co_await list(std::move(listing), std::move(stop));
}

// Lists objects with retries. If `listing` is empty, only the current version is fetched.
Task<std::optional<std::string>> ObjectFeed::list(std::optional<Listing> listing, StopToken stop) {
  Backoff backoff(1s, 30s);
  std::optional<std::string> version;
  std::string next_page;
  while (!version && !stop.stop_requested()) {
    auto listed = co_await list_from(&next_page, listing, stop);
    if (listed) {
      version = *std::move(listed);
    } else if (!stop.stop_requested()) {
      // Earlier pages are only sent again if the list has expired.
      if (listed.error().kind() == ErrorKind::not_found) next_page.clear();
      report(listed.error());
      options_.health.fail(this, listed.error().message());
      co_await options_.clock.sleep(backoff.next(), stop);
    }
  }
  options_.health.recover(this);
  co_return version;
}

// Pages don't come from resourceVersion=0, for which the server would send all objects at once.
Task<Result<std::string>> ObjectFeed::list_from(std::string* next_page,
                                                std::optional<Listing> listing, StopToken stop) {
  while (true) {
    std::string query = fmt::format("limit={}", listing ? objects_per_page : 1);
    if (!next_page->empty()) {
      query += "&continue=" + net::escape_query(*next_page);
    } else if (listing && !listing->exact_version.empty()) {
      query += "&resourceVersionMatch=Exact&resourceVersion=" +
               net::escape_query(listing->exact_version);
    }
    CO_TRY(ObjectList page, co_await informer_.read_page(std::move(query), stop));
    if (!listing) co_return std::move(page.version);
    if (!next_page->empty() && page.next == *next_page)
      co_return fail("the server repeats a page of the list");
    std::vector<ObjectNews> news;
    for (ClusterObjectPointer& each : page.objects)
      if (auto object = as_whole(std::move(each)); listing->selects(*object, page.version))
        news.push_back({listing->kind, std::move(object)});
    if (!co_await hand_on(std::move(news), stop)) co_return fail("the list was interrupted");
    if (page.next.empty()) co_return std::move(page.version);
    *next_page = std::move(page.next);
  }
}

// Watches from the current position. Returns when the watch has ended and all its changes are
// delivered, or when a stop is requested.
Task<> ObjectFeed::follow(StopToken stop) {
  TaskGroup watching(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  is_watching_ = true;
  watching.spawn(watch_position(stop));
  for (bool has_more = true; has_more;) {
    if (co_await has_news_.wait(stop) == Wake::stopped) break;
    has_more = is_watching_;
    if (!co_await hand_on_waiting(stop)) break;
  }
  throttle_->open();
  co_await watching.join();
}

Task<> ObjectFeed::watch_position(StopToken stop) {
  co_await informer_.watch_from(position_, std::move(stop));
  is_watching_ = false;
  has_news_.notify();
}

// Queues changes for delivery. It may be called from any thread.
void ObjectFeed::add_waiting(ObjectChanges changes) {
  using enum ObjectNews::Kind;
  const MutexLock lock(mutex_);
  for (ObjectChange& change : changes.changes) {
    const ObjectNews::Kind kind = !change.object ? deleted : change.is_new ? added : modified;
    auto object = as_whole(std::move(kind == deleted ? change.last_state : change.object));
    waiting_bytes_ += object->json.size();
    waiting_.push_back({kind, std::move(object)});
  }
  if (!changes.version.empty()) waiting_position_ = std::move(changes.version);
  if (waiting_bytes_ >= waiting_bytes_max) throttle_->close();
  has_news_.notify();
}

Task<bool> ObjectFeed::hand_on_waiting(StopToken stop) {
  std::vector<ObjectNews> news;
  std::string position;
  {
    const MutexLock lock(mutex_);
    news.swap(waiting_);
    position.swap(waiting_position_);
    waiting_bytes_ = 0;
    throttle_->open();
  }
  if (!co_await hand_on(std::move(news), std::move(stop))) co_return false;
  if (!position.empty()) note_position_(position_ = std::move(position));
  co_return true;
}

Task<bool> ObjectFeed::hand_on(std::vector<ObjectNews> news, StopToken stop) {
  for (std::span<const ObjectNews> rest = news; !rest.empty();) {
    size_t count = 0;
    for (size_t bytes = 0; count < rest.size(); ++count) {
      bytes += rest[count].object->json.size();
      if (count > 0 && bytes > batch_bytes_max) break;
    }
    if (!co_await options_.take(rest.first(count), stop)) co_return false;
    rest = rest.subspan(count);
  }
  co_return true;
}

void ObjectFeed::report(const Error& error) const {
  options_.logger.warn(
      "failed to list or watch objects",
      {{"resource", type_.plural}, {"namespace", options_.name_space}, {"err", error}});
}

}  // namespace alloy::kubernetes
