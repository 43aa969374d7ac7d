#include "components/prometheus/exporter/redis/keys.h"

#include <algorithm>
#include <cmath>
#include <map>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "base/text.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_redis {
namespace {

constexpr std::string_view scan_batch = "1000";
constexpr std::string_view other_groups = "overflow";

// Goes through one batch of keys on the server, so that only sums travel.
constexpr std::string_view group_script = R"(
local batch = redis.call("SCAN", ARGV[1], "COUNT", ARGV[2])
local counts, sizes = {}, {}
for _, key in ipairs(batch[2]) do
  local group = "unclassified"
  for i = 3, #ARGV do
    local found = {string.find(key, ARGV[i])}
    if found[1] then
      group = table.concat(found, "", 3)
      break
    end
  end
  counts[group] = (counts[group] or 0) + 1
  sizes[group] = (sizes[group] or 0) + (redis.call("MEMORY", "USAGE", key) or 0)
end
local answer = {batch[1]}
for group, count in pairs(counts) do
  table.insert(answer, {group, count, sizes[group]})
end
return answer
)";

// Sends a command, as in co_await ask(client, "GET", key). The words live in this coroutine's
// frame.
template <class... Words>
Task<Result<Reply>> ask(redis::Client* client, Words... words) {
  std::vector<std::string> command;
  (command.emplace_back(words), ...);
  co_return co_await client->ask(std::move(command));
}

class KeyReader {
 public:
  KeyReader(redis::Client* client, std::shared_ptr<const KeyOptions> options, Namer out)
      : client_(client), options_(std::move(options)), out_(std::move(out)) {}

  Task<Result<>> read(int databases);

 private:
  Task<Result<std::vector<std::string>>> find(Place place);
  Task<Result<>> select(std::string database);
  Task<Result<>> add_key(Place place);
  Task<Result<>> add_text(Place place);
  Task<Result<>> add_stream(Place place);
  Task<Result<>> add_stream_groups(Place place);
  Task<Result<>> count(Place place);
  Task<Result<>> add_groups(std::string database);
  // Calls `add` for each key that a pattern finds.
  using Add = Task<Result<>> (KeyReader::*)(Place);
  Task<Result<>> add_all(Place pattern, Add add);

  redis::Client* const client_;
  const std::shared_ptr<const KeyOptions> options_;
  Namer out_;
  std::string database_ = "";
};

Task<Result<>> KeyReader::select(std::string database) {
  if (database == database_) co_return Result<>();
  CO_TRY(co_await ask(client_, "SELECT", database));
  database_ = std::move(database);
  co_return Result<>();
}

Task<Result<std::vector<std::string>>> KeyReader::find(Place place) {
  CO_TRY(co_await select(place.database));
  std::vector<std::string> keys;
  std::string cursor = "0";
  do {
    CO_TRY(Reply reply, co_await ask(client_, "SCAN", cursor, "MATCH", place.name, "COUNT",
                                     std::string(scan_batch)));
    if (reply.items.size() < 2) co_return fail("SCAN was answered by something else");
    for (Reply& key : reply.items[1].items) keys.push_back(std::move(key.text));
    cursor = reply.at(0);
  } while (cursor != "0");
  // A scan may name a key twice.
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  co_return keys;
}

Task<Result<>> KeyReader::add_all(Place pattern, Add add) {
  const std::string database = pattern.database;
  CO_TRY(const auto keys, co_await find(std::move(pattern)));
  for (const std::string& key : keys)
    CO_TRY(co_await (this->*add)(Place{.database = database, .name = key}));
  co_return Result<>();
}

Task<Result<>> KeyReader::add_key(Place place) {
  CO_TRY(co_await select(place.database));
  CO_TRY(const Reply type, co_await ask(client_, "TYPE", place.name));
  const std::string database = "db" + place.database;
  if (type.text == "none") {  // There is no such key.
    if (!options_->is_cluster)
      out_.gauge("key_size", "The length or size of \"key\"",
                 {{"db", database}, {"key", place.name}}, 0);
    co_return Result<>();
  }
  const auto memory = co_await ask(client_, "MEMORY", "USAGE", place.name);
  if (memory && memory->number())
    out_.gauge("key_memory_usage_bytes", "The memory usage of \"key\" in bytes",
               {{"db", database}, {"key", place.name}}, *memory->number());
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 6> sizes = {
      {{"list", "LLEN"},
       {"set", "SCARD"},
       {"zset", "ZCARD"},
       {"hash", "HLEN"},
       {"stream", "XLEN"},
       {"array", "ARCOUNT"}}};
  for (const auto& [kind, command] : sizes) {
    if (kind != type.text) continue;
    CO_TRY(const Reply size, co_await ask(client_, std::string(command), place.name));
    out_.gauge("key_size", "The length or size of \"key\"", {{"db", database}, {"key", place.name}},
               size.number().value_or(0));
  }
  if (type.text != "string") co_return Result<>();
  co_return co_await add_text(std::move(place));
}

Task<Result<>> KeyReader::add_text(Place place) {
  const std::string database = "db" + place.database;
  // A HyperLogLog is a string, too; its size is what it counted.
  CO_TRY(const Reply start, co_await ask(client_, "GETRANGE", place.name, "0", "3"));
  const bool is_counter = start.text == "HYLL";
  CO_TRY(const Reply size, co_await ask(client_, is_counter ? "PFCOUNT" : "STRLEN", place.name));
  out_.gauge("key_size", "The length or size of \"key\"", {{"db", database}, {"key", place.name}},
             size.number().value_or(0));
  // A value above the reply size limit isn't fetched, since all later commands would fail too.
  const bool is_too_large =
      size.number().value_or(0) > static_cast<double>(redis::ReplyReader::bytes_max() / 2);
  if (is_counter || is_too_large || !options_->with_values) co_return Result<>();
  CO_TRY(const Reply value, co_await ask(client_, "GET", place.name));
  if (const auto number = value.number()) {
    out_.gauge("key_value", "The value of \"key\"", {{"db", database}, {"key", place.name}},
               *number);
  } else if (!value.text.empty()) {
    out_.gauge("key_value_as_string", "The value of \"key\" as a string",
               {{"db", database}, {"key", place.name}, {"val", value.text}}, 1);
  }
  co_return Result<>();
}

// "1798049138947-0" is a time in milliseconds and a number.
double time_of_id(std::string_view id) {
  return parse_double(id.substr(0, id.find('-'))).value_or(0);
}

struct StreamField {
  std::string_view name;
  std::string_view metric;
  std::string_view help;
};

constexpr auto stream_fields = std::to_array<StreamField>({
    {"length", "stream_length", "The number of elements of the stream"},
    {"radix-tree-keys", "stream_radix_tree_keys", "Radix tree keys count\""},
    {"radix-tree-nodes", "stream_radix_tree_nodes", "Radix tree nodes count"},
    {"last-generated-id", "stream_last_generated_id",
     "The epoch timestamp (ms) of the latest message on the stream"},
    {"max-deleted-entry-id", "stream_max_deleted_entry_id",
     "The epoch timestamp (ms) of last message was deleted from the stream"},
    {"groups", "stream_groups", "Groups count of stream"},
    {"first-entry", "stream_first_entry_id",
     "The epoch timestamp (ms) of the first message in the stream"},
    {"last-entry", "stream_last_entry_id",
     "The epoch timestamp (ms) of the last message in the stream"},
});

constexpr auto group_fields = std::to_array<StreamField>({
    {"consumers", "stream_group_consumers", "Consumers count of stream group"},
    {"pending", "stream_group_messages_pending", "Pending number of messages in that stream group"},
    {"last-delivered-id", "stream_group_last_delivered_id",
     "The epoch timestamp (ms) of the last delivered message"},
    {"entries-read", "stream_group_entries_read",
     "Total number of entries read from the stream group"},
    {"lag", "stream_group_lag",
     "The number of messages waiting to be delivered to the stream group's consumers"},
});

// An older server lacks some fields, which count as 0.
double value_of(const Reply* reply) {
  if (reply == nullptr) return 0;
  const Reply& value = reply->items.empty() ? *reply : reply->items.front();
  if (value.kind == Reply::Kind::number) return value.number().value_or(0);
  return time_of_id(value.text);
}

Task<Result<>> KeyReader::add_stream(Place place) {
  CO_TRY(co_await select(place.database));
  CO_TRY(const Reply type, co_await ask(client_, "TYPE", place.name));
  if (type.text != "stream") co_return Result<>();
  CO_TRY(const Reply stream, co_await ask(client_, "XINFO", "STREAM", place.name));
  const std::string database = "db" + place.database;
  for (const StreamField& field : stream_fields)
    out_.gauge(field.metric, field.help, {{"db", database}, {"stream", place.name}},
               value_of(stream.find(field.name)));
  co_return co_await add_stream_groups(std::move(place));
}

Task<Result<>> KeyReader::add_stream_groups(Place place) {
  const std::string database = "db" + place.database;
  CO_TRY(const Reply groups, co_await ask(client_, "XINFO", "GROUPS", place.name));
  for (const Reply& group : groups.items) {
    const Reply* name = group.find("name");
    if (name == nullptr) continue;
    for (const StreamField& field : group_fields)
      out_.gauge(field.metric, field.help,
                 {{"db", database}, {"stream", place.name}, {"group", name->text}},
                 value_of(group.find(field.name)));
    CO_TRY(const Reply consumers,
           co_await ask(client_, "XINFO", "CONSUMERS", place.name, name->text));
    for (const Reply& consumer : consumers.items) {
      const Reply* who = consumer.find("name");
      const Reply* pending = consumer.find("pending");
      const Reply* idle = consumer.find("idle");
      if (who == nullptr || pending == nullptr || idle == nullptr) continue;
      const Metrics::Pairs labels = {
          {"db", database}, {"stream", place.name}, {"group", name->text}, {"consumer", who->text}};
      out_.gauge("stream_group_consumer_messages_pending",
                 "Pending number of messages for this specific consumer", labels,
                 value_of(pending));
      out_.gauge("stream_group_consumer_idle_seconds", "Consumer idle time in seconds", labels,
                 value_of(idle) / 1000);
    }
  }
  co_return Result<>();
}

Task<Result<>> KeyReader::count(Place place) {
  const std::string database = "db" + place.database;
  const std::string name = place.name;
  CO_TRY(const auto keys, co_await find(std::move(place)));
  out_.gauge("keys_count", "Count of keys", {{"db", database}, {"key", name}},
             static_cast<double>(keys.size()));
  co_return Result<>();
}

struct Group {
  std::string name;
  double count = 0;
  double bytes = 0;
};

// Returns the largest groups, and one more group that sums up all others.
std::vector<Group> largest_groups(const std::map<std::string, Group>& all, size_t groups_max) {
  std::vector<Group> groups;
  for (const auto& [name, group] : all) groups.push_back(group);
  if (groups.size() <= groups_max) return groups;
  std::ranges::sort(groups, [](const Group& a, const Group& b) {
    return a.bytes == b.bytes ? a.name < b.name : a.bytes > b.bytes;
  });
  Group rest{.name = std::string(other_groups)};
  for (size_t i = groups_max; i < groups.size(); ++i) {
    rest.count += groups[i].count;
    rest.bytes += groups[i].bytes;
  }
  groups.resize(groups_max);
  groups.push_back(std::move(rest));
  return groups;
}

Task<Result<>> KeyReader::add_groups(std::string database) {
  CO_TRY(co_await select(database));
  // The memory per key group, whose name is in the map twice and once more in the sorted list.
  constexpr size_t group_bytes = 256;
  const size_t bytes_max = bytes_of_share({.parts = 3, .bytes_max = size_t{2} << 30});
  size_t bytes = 0;
  std::map<std::string, Group> groups;
  std::string cursor = "0";
  do {
    std::vector<std::string> command{"EVAL", std::string(group_script), "0", cursor,
                                     std::to_string(options_->group_batch)};
    command.insert(command.end(), options_->groups.begin(), options_->groups.end());
    CO_TRY(const Reply reply, co_await client_->ask(std::move(command)));
    if (reply.items.empty()) co_return fail("the script for groups of keys answered nothing");
    for (size_t i = 1; i < reply.items.size(); ++i) {
      const Reply& found = reply.items[i];
      if (found.items.size() < 3) continue;
      Group& group = groups[found.items[0].text];
      if (group.count == 0) bytes += group_bytes + 3 * found.items[0].text.size();
      if (bytes > bytes_max)
        co_return fail(fmt::format("the groups of keys take more than {} MiB", bytes_max >> 20));
      group.name = found.items[0].text;
      group.count += found.items[1].number().value_or(0);
      group.bytes += found.items[2].number().value_or(0);
    }
    cursor = reply.at(0);
  } while (cursor != "0");
  const std::string label = "db" + database;
  out_.gauge("number_of_distinct_key_groups", "Number of distinct key groups", {{"db", label}},
             static_cast<double>(groups.size()));
  const auto shown_max = static_cast<size_t>(std::max(options_->groups_max, 0));
  for (const Group& group : largest_groups(groups, shown_max)) {
    out_.gauge("key_group_count", "Count of keys in key group",
               {{"db", label}, {"key_group", group.name}}, group.count);
    out_.gauge("key_group_memory_usage_bytes", "Total memory usage of key group in bytes",
               {{"db", label}, {"key_group", group.name}}, group.bytes);
  }
  co_return Result<>();
}

Task<Result<>> KeyReader::read(int databases) {
  Result<> first;
  const auto note = [&first](Result<> result) {
    if (first && !result) first = std::move(result);
  };
  for (const Place& place : options_->patterns) note(co_await add_all(place, &KeyReader::add_key));
  for (const Place& place : options_->keys) note(co_await add_key(place));
  for (const Place& place : options_->stream_patterns)
    note(co_await add_all(place, &KeyReader::add_stream));
  for (const Place& place : options_->streams) note(co_await add_stream(place));
  for (const Place& place : options_->counted) note(co_await count(place));
  const SteadyTime start = real_clock().steady();
  // The server chooses the number of databases, and a lost connection fails each of them at once.
  constexpr int failures_max = 1000;
  for (int i = 0, failures = 0;
       !options_->groups.empty() && i < databases && failures < failures_max; ++i) {
    Result<> added = co_await add_groups(std::to_string(i));
    failures += added ? 0 : 1;
    note(std::move(added));
  }
  const auto took = std::chrono::duration<double, std::milli>(real_clock().steady() - start);
  out_.gauge("last_key_groups_scrape_duration_milliseconds",
             "Duration of the last key group metrics scrape in milliseconds", {},
             options_->groups.empty() ? 0 : std::floor(took.count()));
  co_return first;
}

}  // namespace

Task<Result<>> add_keys(redis::Client* client, std::shared_ptr<const KeyOptions> options,
                        int databases, Namer out) {
  KeyReader reader(client, std::move(options), std::move(out));
  co_return co_await reader.read(databases);
}

Task<Result<>> run_script(redis::Client* client, std::string path, std::string text, Namer out) {
  // Scripts always get one argument, "0".
  const auto reply = co_await ask(client, "EVAL", std::move(text), "0", "0");
  const bool has_values = reply && !reply->items.empty();
  out.gauge("script_result", "Result of the collect script evaluation", {{"filename", path}},
            !reply ? 0 : (has_values ? 1 : 2));
  if (!reply) co_return std::unexpected(reply.error());
  for (size_t i = 0; i + 1 < reply->items.size(); i += 2)
    if (const auto value = reply->items[i + 1].number())
      out.gauge("script_values", "Values returned by the collect script",
                {{"filename", path}, {"key", reply->items[i].text}}, *value);
  co_return Result<>();
}

}  // namespace alloy::prometheus::exporter_redis
