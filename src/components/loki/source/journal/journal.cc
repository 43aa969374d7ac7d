// loki.source.journal reads the journal of systemd and hands its entries on.

#include "base/ascii.h"
#include "base/memory/arena_meter.h"
#include "base/system/private_storage.h"
#include "base/text.h"
#include "component/component.h"
#include "components/loki/shared/forwarder.h"
#include "components/loki/source/journal/journal_reader.h"
#include "components/shared/cursors/saved_positions.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/positions.h"
#include "signals/log_batch_builder.h"
#include "signals/relabel.h"
#include "text/json/json_value.h"

namespace alloy::loki::source_journal {
namespace {

struct LegacyPosition {
  std::string file;
  std::string name;

  static constexpr auto schema() {
    using L = LegacyPosition;
    return fields(required<&L::file>("file", "Path of a positions file in an older format."),
                  required<&L::name>("name", "Name of the job in that file."));
  }
};

struct Arguments {
  bool format_as_json = false;
  Duration max_age = 7h;
  std::string path;
  RelabelRulesPointer relabel_rules;
  std::string matches;
  std::vector<LogsReceiverPointer> forward_to;
  std::map<std::string, std::string> labels;
  std::optional<LegacyPosition> legacy_position;

  static constexpr auto schema() {
    using A = Arguments;
    return fields(
        optional<&A::format_as_json>("format_as_json",
                                     "Whether the line is the whole entry as JSON."),
        optional<&A::max_age>("max_age", "Maximum age of entries when there is no position yet."),
        optional<&A::path>("path", "Folder with journal files; by default, this machine's."),
        optional<&A::relabel_rules>(
            "relabel_rules", "Relabelling rules, which see the fields of an entry as labels."),
        optional<&A::matches>("matches", "Selects entries: FIELD=value, separated by blanks."),
        required<&A::forward_to>("forward_to", "Components that receive the entries."),
        optional<&A::labels>("labels", "Labels to add to every entry."),
        block<&A::legacy_position>("legacy_position",
                                   "Takes over a position from Promtail or Grafana Agent."));
  }
};

constexpr size_t entries_a_batch = 512;
constexpr Duration poll_interval = 250ms;
constexpr Duration save_interval = 1s;
constexpr Duration reopen_interval = 10s;

std::string_view priority_keyword(std::string_view priority) {
  constexpr std::array<std::string_view, 8> keywords = {"emerg",   "alert",  "crit", "error",
                                                        "warning", "notice", "info", "debug"};
  const bool is_known = priority.size() == 1 && priority[0] >= '0' && priority[0] <= '7';
  return is_known ? keywords[static_cast<size_t>(priority[0] - '0')] : priority;
}

std::string as_json(const JournalEntry& entry) {
  std::map<std::string_view, std::string_view> sorted;
  for (const auto& [name, value] : entry.fields) sorted[name] = value;
  std::string out = "{";
  for (const auto& [name, value] : sorted) {
    if (out.size() > 1) out += ',';
    append_json_text(name, out);
    out += ':';
    append_json_text(value, out);
  }
  return out + "}";
}

// Entries and the memory that they lie in.
struct Batch {
  LogBatchBuilder builder;
  std::string cursor;
  uint64_t without_message = 0;
  uint64_t without_labels = 0;
};

// The cursor is also stored under this key, which doesn't change with the name of the component.
PositionKey selection_key(const Arguments& arguments) {
  return {fmt::format("cursor-journal:{}:{}", arguments.path, arguments.matches), ""};
}

class SourceJournal final : public AwaitingComponentWith<Arguments> {
 public:
  explicit SourceJournal(Options options);
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  struct Position {
    PositionsFile* file;
    PositionKey key;
  };
  Task<Result<>> open_positions(std::optional<LegacyPosition> legacy);
  Task<std::shared_ptr<JournalReader>> open(std::shared_ptr<const Arguments> arguments);
  Task<bool> follow(std::shared_ptr<JournalReader> reader,
                    std::shared_ptr<const Arguments> arguments, StopToken stop);
  std::shared_ptr<Batch> make_batch(std::vector<JournalEntry>& entries, const Arguments& arguments);
  void add(const JournalEntry& entry, const Arguments& arguments, Batch& batch);
  Task<> save_positions(StopToken stop);
  void count_errors(std::string_view why, uint64_t count);

  SeriesStore& store_;
  const std::shared_ptr<Forwarder> forwarder_;
  Counter& lines_;
  const PositionKey key_;
  PositionsOwner owner_{options()};
  std::shared_ptr<PositionsFile> positions_;
  std::shared_ptr<const Arguments> arguments_;
  int64_t last_timestamp_ns_ = 0;
};

SourceJournal::SourceJournal(Options options)
    : AwaitingComponentWith(std::move(options)),
      store_(this->options().services.get<SeriesStore>()),
      forwarder_(Forwarder::create(this->options())),
      lines_(this->options().metrics.counter("loki_source_journal_target_lines_total",
                                             "Total number of successful journal lines read",
                                             flow::in(flow::logs))),
      key_{"cursor-" + this->options().global_id(), ""} {}

Task<Result<>> SourceJournal::open_positions(std::optional<LegacyPosition> legacy) {
  struct Opener {
    std::string folder;
    PositionKey key;
    std::optional<LegacyPosition> legacy;
    outgoing::StoredData* stored;
    Result<std::shared_ptr<PositionsFile>> operator()() const {
      TRY(make_private_folder(folder));
      const std::string path = folder + "/positions.yml";
      if (!legacy) return PositionsFile::open(path, stored);
      TRY(std::shared_ptr<PositionsFile> file, PositionsFile::open(path, stored, legacy->file));
      const auto taken = file->get({"cursor-" + legacy->name, "{}"});
      if (taken && !file->get(key)) file->put(key, *taken);
      return file;
    }
  };
  CO_TRY(positions_,
         co_await run_blocking(options().executor.blocking(),
                               Opener{options().data_path, key_, std::move(legacy),
                                      options().services.find<outgoing::StoredData>()}));
  co_return Result<>();
}

Task<Result<>> SourceJournal::update(Arguments arguments) {
  if (positions_ == nullptr) CO_TRY(co_await open_positions(arguments.legacy_position));
  for (const std::string_view match : split(arguments.matches, ' '))
    if (!match.empty() && std::ranges::count(match, '=') != 1)
      co_return fail(fmt::format("Error parsing journal reader 'matches' configuration value: {}",
                                 quote(match)));
  forwarder_->route().set_receivers(arguments.forward_to, outgoing::no_targets);
  arguments_ = std::make_shared<const Arguments>(std::move(arguments));
  co_return Result<>();
}

Task<std::shared_ptr<JournalReader>> SourceJournal::open(
    std::shared_ptr<const Arguments> arguments) {
  const auto own = positions_->get(key_);
  // If `matches` has changed, it may no longer select the entry at the cursor.
  const bool is_same_selection = !own || own == positions_->get(selection_key(*arguments));
  if (own) positions_->put(selection_key(*arguments), *own);
  JournalOptions wanted{.path = arguments->path,
                        .cursor = positions_->get(selection_key(*arguments)).value_or(""),
                        .max_age = arguments->max_age};
  for (const std::string_view match : split(arguments->matches, ' '))
    if (!match.empty()) wanted.matches.emplace_back(match);
  auto reader = co_await run_blocking(options().executor.blocking(),
                                      [wanted] { return JournalReader::open(wanted); });
  if (!reader) {
    logger().error("error creating journal tailer", {{"err", reader.error()}});
    report_unhealthy("error creating journal tailer: " + reader.error().message());
    co_return nullptr;
  }
  if (is_same_selection && (*reader)->lacks_cursor()) {
    logger().warn("the journal has removed the last entry that was read, and maybe unread ones");
    options()
        .metrics
        .counter("loki_source_journal_log_gaps_total",
                 "Number of places where a log may lack lines.", {{"reason", "removed"}})
        .add();
  }
  report_healthy("journal tailer is running");
  co_return std::shared_ptr<JournalReader>(*std::move(reader));
}

Task<> SourceJournal::run(StopToken stop) {
  // Only a cursor for the same journal and the same matches counts.
  if (co_await owner_.inherit(*positions_, stop))
    for (const auto& [key, cursor] : positions_->all())
      if (key != selection_key(*arguments_)) positions_->remove(key);
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  tasks.spawn(Forwarder::run(forwarder_, stop));
  tasks.spawn(save_positions(stop));
  while (!stop.stop_requested()) {
    const auto arguments = arguments_;
    const auto reader = co_await open(arguments);
    if (reader == nullptr) {
      co_await clock().sleep(reopen_interval, stop);
      continue;
    }
    if (!co_await follow(reader, arguments, stop)) co_await clock().sleep(reopen_interval, stop);
  }
  co_await tasks.join();
  (void)co_await run_blocking(options().executor.blocking(),
                              [positions = positions_] { return positions->save(); });
  owner_.leave();
}

// Reads until the arguments change or a stop. Returns false if the journal can't be read.
Task<bool> SourceJournal::follow(std::shared_ptr<JournalReader> reader,
                                 std::shared_ptr<const Arguments> arguments, StopToken stop) {
  Result<std::vector<JournalEntry>> entries;
  while (!stop.stop_requested() && arguments == arguments_) {
    if (entries->empty()) {
      entries = co_await run_blocking(options().executor.blocking(),
                                      [reader] { return reader->read(entries_a_batch); });
    }
    if (!entries) {
      logger().error("failed to read journal entry", {{"err", entries.error()}});
      report_unhealthy(entries.error().message());
      co_return false;
    }
    if (entries->empty()) {
      co_await clock().sleep(poll_interval, stop);
      continue;
    }
    // A reload that changes the tenant may also change `matches`, so the selection is checked
    // again.
    const outgoing::ReaderRoute route(forwarder_->route());
    if (!co_await route.await_owner(stop) ||
        selection_key(*arguments) != selection_key(*arguments_))
      co_return true;
    const auto batch = make_batch(*entries, *arguments);
    const auto delivered = co_await Forwarder::deliver(forwarder_, batch->builder.entries(), batch,
                                                       Duration::max(), stop);
    if (!delivered) co_return true;
    lines_.add(static_cast<double>(batch->builder.entries().size()));
    count_errors("no_message", batch->without_message);
    count_errors("empty_labels", batch->without_labels);
    for (const PositionKey& key : {key_, selection_key(*arguments)})
      positions_->put(key, batch->cursor);
  }
  co_return true;
}

void SourceJournal::count_errors(std::string_view why, uint64_t count) {
  if (count == 0) return;
  options()
      .metrics
      .counter("loki_source_journal_target_parsing_errors_total",
               "Total number of parsing errors while reading journal messages",
               why == "empty_labels" ? flow::left_out(flow::logs, "relabel")
                                     : flow::lost(flow::logs, "malformed"),
               {{"error", std::string(why)}})
      .add(static_cast<double>(count));
}

// Takes entries from the front. Some are left if the rules make long labels.
std::shared_ptr<Batch> SourceJournal::make_batch(std::vector<JournalEntry>& entries,
                                                 const Arguments& arguments) {
  auto batch = std::make_shared<Batch>();
  constexpr uint64_t labels_bytes_max = 4 << 20;
  const ArenaMeter meter;
  auto next = entries.begin();
  while (next != entries.end() && meter.bytes() <= labels_bytes_max)
    add(*next++, arguments, *batch);
  batch->cursor = std::prev(next)->cursor;
  entries.erase(entries.begin(), next);
  return batch;
}

void SourceJournal::add(const JournalEntry& entry, const Arguments& arguments, Batch& batch) {
  LabelBuilder labels;
  labels.set("job", labels.keep(options().global_id()));
  for (const auto& [name, value] : arguments.labels) labels.set(name, value);
  std::string_view message;
  for (const auto& [name, value] : entry.fields) {
    if (name == "MESSAGE") message = value;
    if (name == "PRIORITY") labels.set("__journal_priority_keyword", priority_keyword(value));
    labels.set(labels.keep("__journal_" + ascii::lower(name)), value);
  }
  const std::string json = arguments.format_as_json ? as_json(entry) : "";
  if (arguments.format_as_json) message = json;
  if (message.empty()) {
    ++batch.without_message;
    return;
  }
  const bool is_kept = !arguments.relabel_rules || arguments.relabel_rules->apply(labels);
  labels.erase_if([](const Label& label) { return label.name.starts_with("__"); });
  if (!is_kept || labels.labels().empty()) {
    ++batch.without_labels;
    return;
  }
  // Entries of the same microsecond are set a nanosecond apart, so that they keep their order.
  last_timestamp_ns_ = entry.timestamp_ns > last_timestamp_ns_ - 1000
                           ? std::max(entry.timestamp_ns, last_timestamp_ns_ + 1)
                           : entry.timestamp_ns;
  batch.builder.entries().push_back({.labels = batch.builder.hold(store_.intern(labels.labels())),
                                     .timestamp_ns = last_timestamp_ns_,
                                     .line = batch.builder.keep(message)});
}

Task<> SourceJournal::save_positions(StopToken stop) {
  while (co_await clock().sleep(save_interval, stop) == Wake::elapsed) {
    const auto saved = co_await run_blocking(
        options().executor.blocking(), [positions = positions_] { return positions->save(); });
    if (!saved) logger().error("error writing positions file", {{"error", saved.error()}});
  }
}

}  // namespace
}  // namespace alloy::loki::source_journal

namespace alloy {

extern constexpr ComponentType loki_source_journal = {
    .name = "loki.source.journal",
    .doc = "Reads the systemd journal.",
    .arguments = &schema_of<loki::source_journal::Arguments>,
    .create = create<loki::source_journal::SourceJournal>,
};

}  // namespace alloy
