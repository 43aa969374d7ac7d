// Remembers what feeds each login, also across restarts, so that a shift of labels can be noticed.
#include <algorithm>
#include <ranges>

#include "base/protobuf.h"
#include "components/shared/outgoing/storage/label_shift.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "services/checked_file.h"

namespace alloy::outgoing {
namespace {

enum FeedsField : uint8_t { fed_login_field = 1, feed_field };

CheckedFile feeds_file_in(const std::string& storage) { return {storage + "/feeds", "feeds 1"}; }

// A missing or damaged file gives no evidence, like the folder of an earlier release.
LoginFeeds read_feeds(const std::string& storage) {
  const std::string content = feeds_file_in(storage).read().value_or("");
  LoginFeeds table;
  uint64_t login = 0;
  for (ProtobufReader in(content); in.next();) {
    if (in.field() == fed_login_field) login = in.number();
    if (in.field() == feed_field) table.emplace(login, in.number());
  }
  return table;
}

OutputIdentity destinations_of_readers(const std::vector<std::string>& keys) {
  OutputIdentity all;
  for (const std::string& key : keys)
    std::ranges::move(destinations_of_reader(key), std::back_inserter(all));
  return all;
}

}  // namespace

std::vector<FedWriter> StoredData::fed_writers() const {
  // An exporter that has stored nothing doesn't know its destination of the last run. The queue of
  // a processor in front of it does, under the exporter's name.
  std::map<std::string, OutputIdentity> predecessors;
  for (const std::shared_ptr<Claim>& claim : claims_ | std::views::values) {
    if (has_loaded_ || !claim->logins_.empty() || !claim->keys_before_load_) continue;
    const OutputIdentity before = destinations_of_readers(*claim->keys_before_load_);
    for (const DestinationIdentity& present : destinations_of_readers(claim->keys_))
      for (const DestinationIdentity& former : before)
        if (former.name == present.name) predecessors[login_of(present)].push_back(former);
  }
  std::vector<FedWriter> writers;
  for (const std::shared_ptr<Claim>& claim : claims_ | std::views::values) {
    if (claim->has_ended_ || claim->logins_.empty()) continue;
    FedWriter& writer = writers.emplace_back();
    if (claim->keys_before_load_)
      writer.former = destinations_of_readers(*claim->keys_before_load_);
    writer.present = destinations_of_readers(claim->keys_);
    if (writer.former.empty()) writer.former = predecessors[*claim->logins_.begin()];
    writer.feed = claim->feed_;
  }
  return writers;
}

void StoredData::look_for_label_shift() {
  std::map<const Claim*, uint64_t> feeds;
  for (const auto& [id, feed] : options_.find_feeds())
    for (const std::shared_ptr<Claim>& claim : claims_of(id)) feeds[claim.get()] = feed;
  LoginFeeds stored = has_loaded_ ? LoginFeeds() : read_feeds(options_.path);
  const MutexLock lock(mutex_);
  saved_feeds_.merge(stored);
  for (const std::shared_ptr<Claim>& claim : claims_ | std::views::values)
    claim->feed_ = feeds[claim.get()];
  if (!gained_logins_.empty()) shifted_logins_ = find_shifted_logins(saved_feeds_, fed_writers());
}

void StoredData::save_feeds() {
  const MutexLock lock(mutex_);
  // During a load, a writer may already have the login of one pipeline and still another's feed.
  if (are_writers_changing_) return;
  has_renewed_logins_ = false;
  LoginFeeds table = login_feeds_of(fed_writers());
  if (table == saved_feeds_) return;
  saved_feeds_ = std::move(table);
  ProtobufWriter out;
  for (const auto& [login, feed] : saved_feeds_) {
    out.fixed64(fed_login_field, login);
    out.fixed64(feed_field, feed);
  }
  // The queues report a disk that can't be written.
  (void)feeds_file_in(options_.path).write(out.bytes());
}

void StoredData::save_renewed_logins() {
  if (has_renewed_logins_) save_feeds();
}

bool StoredData::has_shifted(const std::string& key) const {
  const OutputIdentity destinations = destinations_of_reader(key);
  const MutexLock lock(mutex_);
  return std::ranges::any_of(destinations, [&](const DestinationIdentity& each) {
    mutex_.assume_held();
    return shifted_logins_.contains(login_of(each));
  });
}

}  // namespace alloy::outgoing
