#include "components/shared/kubernetes/api/informer.h"

#include <algorithm>
#include <atomic>

#include "base/memory/memory_limit.h"
#include "base/text.h"
#include "components/shared/clouds/page_tokens.h"
#include "net/url.h"

namespace alloy::kubernetes {
namespace {

constexpr size_t page_size = 500;
constexpr Duration backoff_min = 600ms;
constexpr Duration backoff_max = 22s;
constexpr double backoff_jitter = 0.3;
constexpr Duration watch_lasts = 2s;  // A watch that ends sooner is retried with a growing backoff.
constexpr size_t refusal_bytes_max = size_t{64} << 10;
constexpr int bad_request = 400;
constexpr int forbidden = 403;
constexpr int gone = 410;
constexpr int unprocessable = 422;
constexpr int too_many_requests = 429;

// Tells whether the text has more levels than JsonDocument is sure to read as JSON.
bool is_deeply_nested(std::string_view json) {
  constexpr int64_t levels_max = 1000;
  // Counting is much faster than following strings, and few objects have this many brackets.
  if (std::ranges::count(json, '{') + std::ranges::count(json, '[') <= levels_max) return false;
  int64_t level = 0;
  for (size_t i = 0; i < json.size() && level <= levels_max; ++i) {
    if (json[i] == '{' || json[i] == '[') ++level;
    if (json[i] == '}' || json[i] == ']') --level;
    if (json[i] != '"') continue;
    for (++i; i < json.size() && json[i] != '"'; ++i)
      if (json[i] == '\\') ++i;
  }
  return level > levels_max;
}

}  // namespace

Error status_error(int status, std::string_view status_line, std::string_view body) {
  const ErrorKind kind = status == gone        ? ErrorKind::not_found
                         : status == forbidden ? ErrorKind::invalid
                                               : ErrorKind::failed;
  if (const auto document = JsonDocument::parse(body)) {
    const auto message = document->root().is_object() ? document->root()["message"].text() : "";
    if (!message.empty()) return Error(std::string(message), kind);
  }
  constexpr size_t shown_max = 200;
  return Error(
      fmt::format("the server answered {}: {}", status_line, trim(body.substr(0, shown_max))),
      kind);
}

bool is_silence(const Error& error) {
  return error.kind() == ErrorKind::timeout || error.message().contains("connection lost");
}

Result<WatchEvent> parse_watch_event(std::string_view line, const ObjectType& type) {
  TRY(const auto document, JsonDocument::parse(line));
  const JsonNode root = document.root();
  const JsonNode object = root["object"];
  const auto name = root["type"].text();
  WatchEvent event;
  if (name == "ERROR") {
    const auto code = static_cast<int>(object["code"].integer());
    return std::unexpected(status_error(code, std::to_string(code), object.minified()));
  }
  event.version = object["metadata"]["resourceVersion"].text();
  if (name == "BOOKMARK") {
    event.kind = WatchEvent::Kind::bookmark;
    event.ends_initial_list =
        object["metadata"]["annotations"]["k8s.io/initial-events-end"].text() == "true";
  } else if (name == "ADDED" || name == "MODIFIED" || name == "DELETED") {
    event.kind = name == "ADDED"      ? WatchEvent::Kind::added
                 : name == "MODIFIED" ? WatchEvent::Kind::changed
                                      : WatchEvent::Kind::deleted;
    event.object = type.decode(object);
  }
  TRY(document.check());
  return event;
}

// Receives the response to one request. The body arrives on the HTTP client's strand.
class Informer::Answer {
 public:
  virtual ~Answer() = default;

  virtual Result<> take_head(const net::Response& head) {
    status_line_ = head.status_line;
    is_http2_ = head.http_major >= 2;
    status_ = head.status;
    progress_.notify();
    return {};
  }
  Result<> take(std::string_view piece) {
    progress_.notify();
    if (status_ == 200) return content_ = take_content(piece);
    if (refusal_.size() < refusal_bytes_max) refusal_ += piece;
    return {};
  }
  Result<> refusal() const {
    if (status_ == 200 || status_ == 0) return {};
    return std::unexpected(status_error(status_, status_line_, refusal_));
  }
  const Result<>& content() const { return content_; }
  // Returns the kind to put in the Accept header to request only metadata.
  virtual std::string_view metadata_kind() const = 0;

  // The following functions can be called from any thread.
  virtual Duration silence_max() const = 0;  // A limit of zero ends the request without an error.
  int status() const { return status_; }
  bool is_http2() const { return is_http2_; }
  Event& progress() { return progress_; }

 private:
  virtual Result<> take_content(std::string_view piece) = 0;

  std::atomic<int> status_ = 0;
  std::atomic<bool> is_http2_ = false;
  std::string status_line_;
  std::string refusal_;
  Result<> content_;
  Event progress_;
};

class Informer::ListAnswer final : public Answer {
 public:
  explicit ListAnswer(Informer& informer)
      : informer_(informer),
        reader_(informer.options_.type,
                [&informer](ClusterObjectPointer object, std::string_view json) {
                  informer.warn_if_deep(*object, json);
                  return informer.share(std::move(object));
                }),
        silence_max_(informer.options_.timeouts.list) {}
  Result<ObjectList> finish() { return reader_.finish(); }
  std::string_view metadata_kind() const override { return "PartialObjectMetadataList"; }
  Duration silence_max() const override { return silence_max_; }

 private:
  Result<> take_content(std::string_view piece) override {
    TRY(informer_.count_list(piece.size()));
    return reader_.take(piece);
  }

  Informer& informer_;
  ListReader reader_;
  const Duration silence_max_;
};

// Splits the response of a watch into events and reports them. During a streamed initial list,
// objects are collected until the bookmark that ends the list.
class Informer::WatchAnswer final : public Answer {
 public:
  enum class Begins : unsigned char { with_list, at_version };
  WatchAnswer(Informer& informer, Begins begins)
      : informer_(informer),
        begins_(begins),
        duration_(choose_duration()),
        is_listing_(begins == Begins::with_list) {}

  Result<> take_head(const net::Response& head) override {
    if (head.status == 200 && !is_listing_) informer_.recover();
    return Answer::take_head(head);
  }
  Result<> finish() {
    TRY(take_line(line_));
    flush();
    return {};
  }
  std::string_view metadata_kind() const override { return "PartialObjectMetadata"; }
  Duration silence_max() const override {
    const Timeouts& timeouts = informer_.options_.timeouts;
    if (is_listing_) return timeouts.streamed_list;
    // Without HTTP/2 pings, the long watch ends after the initial list, and short watches follow.
    if (begins_ == Begins::with_list && !is_http2()) return Duration::zero();
    return duration_ + timeouts.end_of_watch;
  }
  // The server is to end the watch after this time.
  std::chrono::seconds duration() const { return duration_; }
  bool is_listing() const { return is_listing_; }
  // Tells whether the server doesn't support streamed lists, as opposed to failing temporarily.
  bool is_unsupported() const {
    return status() == bad_request || status() == unprocessable || is_foreign_ ||
           (!content() && content().error().message().contains("RequestWatchProgress"));
  }

 private:
  // A long watch lasts a random five to ten minutes, so that watches don't all end at once.
  std::chrono::seconds choose_duration() {
    if (!informer_.has_pings_ && begins_ == Begins::at_version)
      return informer_.options_.timeouts.short_watch;
    return std::chrono::seconds(std::uniform_int_distribution(300, 600)(informer_.random_));
  }
  Result<> take_content(std::string_view piece) override {
    if (is_listing_) TRY(informer_.count_list(piece.size()));
    Result<> taken;
    for (size_t end = 0; taken && (end = piece.find('\n')) != std::string_view::npos;) {
      taken = take_line(line_ += piece.substr(0, end));
      line_.clear();
      piece.remove_prefix(end + 1);
    }
    flush();
    TRY(std::move(taken));
    line_ += piece;
    if (line_.size() > object_bytes_max) return fail("an object is too large");
    return {};
  }
  Result<> take_line(std::string_view line) {
    if (trim(line).empty()) return {};
    TRY(auto event, parse_watch_event(line, informer_.options_.type));
    if (event.object != nullptr) informer_.warn_if_deep(*event.object, line);
    if (!event.version.empty() && !is_listing_)
      informer_.version_ = changes_.version = event.version;
    switch (event.kind) {
      case WatchEvent::Kind::bookmark:
        if (event.ends_initial_list && is_listing_) end_list(std::move(event.version));
        break;
      case WatchEvent::Kind::added:
      case WatchEvent::Kind::changed:
        changes_.changes.push_back({.key = event.object->key(),
                                    .object = informer_.share(event.object),
                                    .is_new = event.kind == WatchEvent::Kind::added});
        break;
      case WatchEvent::Kind::deleted:
        changes_.changes.push_back(
            {.key = event.object->key(), .object = nullptr, .last_state = event.object});
        break;
      case WatchEvent::Kind::other:
        // The server may send something other than watch events, such as a plain list.
        is_foreign_ = is_listing_;
        break;
    }
    return {};
  }
  void end_list(std::string version) {
    changes_.is_complete = true;
    is_listing_ = false;
    informer_.version_ = changes_.version = std::move(version);
    informer_.recover();
    flush();
    progress().notify();
  }
  void flush() {
    const bool has_news = !changes_.changes.empty() || changes_.is_complete ||
                          (informer_.only_watches_ && !changes_.version.empty());
    if (is_listing_ || !has_news) return;
    informer_.pass_on(std::exchange(changes_, {}));
  }

  Informer& informer_;
  const Begins begins_;
  const std::chrono::seconds duration_;
  std::atomic<bool> is_listing_;
  bool is_foreign_ = false;
  std::string line_;  // The incomplete last line of the response so far.
  ObjectChanges changes_;
};

Informer::Informer(Options options)
    : options_(std::move(options)), backoff_(backoff_min, backoff_max) {}

// Returns the URL of the resource with the query and the selectors.
std::string Informer::url_with(std::string query) const {
  std::string url = options_.url + std::string(options_.type.prefix);
  if (!options_.name_space.empty() && options_.type.is_namespaced)
    url += "/namespaces/" + net::escape_path_segment(options_.name_space);
  url += "/" + std::string(options_.type.plural) + "?" + query;
  if (!options_.selectors.field.empty())
    url += "&fieldSelector=" + net::escape_query(options_.selectors.field);
  if (!options_.selectors.label.empty())
    url += "&labelSelector=" + net::escape_query(options_.selectors.label);
  return url;
}

void Informer::pass_on(ObjectChanges changes) {
  if (changes.is_complete) objects_ = 0;
  for (const ObjectChange& change : changes.changes)
    objects_ += change.object == nullptr ? -1 : changes.is_complete || change.is_new ? 1 : 0;
  options_.on_changes(std::move(changes));
}

// Fails if a list exhausts the memory. Small lists never fail, as they can't cause a shortage. Nor
// do lists without more objects than the last, since only a full list shows what can be freed.
Result<> Informer::count_list(size_t text_bytes) {
  const uint64_t limit = program_memory_limit();
  if (!list_ || limit == 0) return {};
  if (list_->objects >= objects_) list_->text_bytes += text_bytes;
  if (list_->text_bytes < limit / 16 || resident_bytes() < limit) return {};
  return fail("the list doesn't fit into the memory limit; select fewer objects");
}

// Returns an equal object that is still in use, if any, so that a new list shares the memory of the
// previous list.
ClusterObjectPointer Informer::share(ClusterObjectPointer object) {
  if (!list_) return object;
  ++list_->objects;
  if (known_.size() >= next_sweep_) sweep();
  auto& known = known_[object->key()];
  if (auto former = known.lock(); former && options_.type.equal(*former, *object)) return former;
  known = object;
  return object;
}

void Informer::warn_if_deep(const ClusterObject& object, std::string_view json) {
  if (has_warned_of_depth_ || !is_deeply_nested(json)) return;
  has_warned_of_depth_ = true;
  options_.logger.warn(
      "an object has more than 1000 levels, and deeper ones may be read as text; further such "
      "objects aren't logged",
      {{"resource", options_.type.plural}, {"object", object.key()}});
}

void Informer::sweep() {
  std::erase_if(known_, [](const auto& entry) { return entry.second.expired(); });
  next_sweep_ = 2 * known_.size() + page_size;
}

void Informer::recover() {
  if (options_.health != nullptr) options_.health->recover(this);
}

Task<> Informer::run(StopToken stop) {
  while (!stop.stop_requested() && (version_ || !only_watches_)) {
    const auto result = co_await step(stop);
    if (stop.stop_requested()) break;
    sweep();
    if (!result && result.error().kind() == ErrorKind::not_found) {
      version_.reset();  // Status 410 means that the version has expired.
    } else if (!result) {
      // If the role permits listing but not watching, repeated lists still deliver the changes.
      if (result.error().kind() == ErrorKind::invalid && !only_watches_) version_.reset();
      if (options_.health != nullptr) options_.health->fail(this, result.error().message());
      options_.on_failure(result.error());
    }
    const Watched watched = std::exchange(watched_, Watched::briefly);
    if (watched != Watched::briefly) backoff_.reset();
    if (watched != Watched::to_its_end)
      co_await options_.clock.sleep(jittered(backoff_.next(), backoff_jitter), stop);
  }
  recover();
}

Task<> Informer::watch_from(std::string version, StopToken stop) {
  only_watches_ = true;
  version_ = std::move(version);
  return run(std::move(stop));
}

Task<Result<ObjectList>> Informer::read_page(std::string query, StopToken stop) {
  ListAnswer answer(*this);
  CO_TRY(co_await fetch(std::move(query), &answer, std::move(stop)));
  co_return answer.finish();
}

Task<Result<>> Informer::step(StopToken stop) {
  if (!version_ && can_stream_lists_) {
    list_ = ListSize();
    WatchAnswer answer(*this, WatchAnswer::Begins::with_list);
    auto result = co_await watch(
        "allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan&sendInitialEvents=true"
        "&watch=true",
        &answer, stop);
    const bool has_ended = !answer.is_listing() && (!result || answer.is_http2());
    // A timeout falls back to a plain list, because a proxy may buffer streams but pass lists.
    const bool is_away =
        answer.status() == too_many_requests ||
        (answer.status() == 0 && !result && result.error().kind() != ErrorKind::timeout);
    if (has_ended || is_away || stop.stop_requested()) co_return result;
    // After any other failure, a plain list is tried, but only this time.
    if (answer.is_listing() && answer.is_unsupported()) can_stream_lists_ = false;
  }
  if (!version_) CO_TRY(co_await list(stop));
  WatchAnswer answer(*this, WatchAnswer::Begins::at_version);
  std::string query = "allowWatchBookmarks=true&watch=true";
  if (!version_->empty()) query += "&resourceVersion=" + net::escape_query(*version_);
  co_return co_await watch(std::move(query), &answer, std::move(stop));
}

Task<Result<>> Informer::list(StopToken stop) {
  constexpr size_t listed_objects_max = 5'000'000;
  ObjectChanges all{.is_complete = true, .changes = {}};
  std::string next;
  PageTokens tokens;
  list_ = ListSize();
  do {
    std::string query = fmt::format("limit={}", page_size);
    // Version 0 lets the server answer from its cache, which spares etcd but disables paging.
    query += next.empty() ? "&resourceVersion=0" : "&continue=" + net::escape_query(next);
    CO_TRY(auto page, co_await read_page(std::move(query), stop));
    for (ClusterObjectPointer& object : page.objects) {
      std::string key = object->key();
      all.changes.push_back({std::move(key), std::move(object)});
    }
    if (all.changes.size() > listed_objects_max)
      co_return fail(fmt::format("the list has more than {} objects", listed_objects_max));
    all.version = std::move(page.version);
    next = std::move(page.next);
    CO_TRY(tokens.add(next));
  } while (!next.empty());
  version_ = all.version;
  pass_on(std::move(all));
  co_return Result<>();
}

Task<Result<>> Informer::watch(std::string query, WatchAnswer* answer, StopToken stop) {
  query += fmt::format("&timeoutSeconds={}", answer->duration().count());
  const SteadyTime began = options_.clock.steady();
  auto result = co_await fetch(std::move(query), answer, std::move(stop));
  const bool has_lasted = answer->status() == 200 && !answer->is_listing() &&
                          options_.clock.steady() - began > watch_lasts;
  watched_ = !has_lasted ? Watched::briefly : result ? Watched::to_its_end : Watched::until_cut;
  // After an error in the stream, the objects are listed again, since the same version may fail
  // again. watch_from() retries the version once, because a list omits intermediate changes.
  if (!answer->content() &&
      (!only_watches_ || std::exchange(failed_version_, version_) == version_))
    version_.reset();
  if (result && answer->silence_max() != Duration::zero()) co_return answer->finish();
  if (result || !answer->content()) co_return result;
  // A cut connection isn't an error, since proxies close idle ones and the next watch detects a
  // dead server. A timeout is an error, because changes may have been missed for a while.
  if (has_lasted && !is_silence(result.error())) co_return Result<>();
  co_return result;
}

Task<Result<>> Informer::fetch(std::string query, Answer* answer, StopToken stop) {
  net::Request request{.url = url_with(std::move(query)), .timeout = 0s, .body_size_max = 0};
  request.throttle = options_.throttle;
  request.headers.add(
      "Accept", options_.type.needs_only_metadata
                    ? fmt::format("application/json;as={};g=meta.k8s.io;v=v1,application/json",
                                  answer->metadata_kind())
                    : "application/json");
  request.on_head = [answer](const net::Response& head) { return answer->take_head(head); };
  request.on_body = [answer](std::string_view piece) { return answer->take(piece); };
  struct Fetch {
    static Task<> run(net::HttpClient* client, net::Request wanted, StopToken until, Answer* into,
                      std::optional<Result<net::Response>>* response) {
      *response = co_await client->fetch(std::move(wanted), std::move(until));
      into->progress().notify();
    }
  };
  StopSource give_up;
  std::optional<Result<net::Response>> response;
  TaskGroup fetching(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  fetching.spawn(
      Fetch::run(&options_.client, std::move(request), give_up.get_token(), answer, &response));
  Duration silence = answer->silence_max();
  while (!response && silence != Duration::zero()) {
    const Wake wake = co_await answer->progress().wait(stop, silence);
    const bool is_held_back = options_.throttle != nullptr && options_.throttle->is_closed();
    if (wake == Wake::stopped || (wake == Wake::elapsed && !is_held_back)) break;
    silence = answer->silence_max();
  }
  const bool has_ended = response.has_value();
  give_up.request_stop();
  co_await fetching.join();
  if (answer->status() != 0) has_pings_ = answer->is_http2();
  CO_TRY(answer->refusal());
  CO_TRY(Result<>(answer->content()));
  if (silence == Duration::zero() || (response && *response)) co_return Result<>();
  if (!has_ended || !response) {
    co_return fail(fmt::format("the API server has been silent for {}", format_duration(silence)),
                   ErrorKind::timeout);
  }
  // Local errors get a neutral kind, so that a missing token file isn't mistaken for status 410.
  const Error& error = response->error();
  co_return fail(error.message(),
                 error.kind() == ErrorKind::timeout ? ErrorKind::timeout : ErrorKind::failed);
}

}  // namespace alloy::kubernetes
