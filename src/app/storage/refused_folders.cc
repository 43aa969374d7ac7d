#include "app/storage/refused_folders.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "app/storage/component_folders.h"
#include "components/shared/outgoing/storage/queue_store.h"

namespace alloy::app {
namespace {

using outgoing::RefusedRequest;
using outgoing::RefusedRequests;

// Answers quote times, sizes and series, which differ where the reason is the same. The words
// before the first quotation tell the reason.
std::string reason_of(std::string_view answer) {
  constexpr size_t reason_bytes_max = 160;
  std::string reason;
  for (const char c : answer.substr(0, answer.find_first_of("{'`\n", answer.find(": ") + 3)))
    if (c < '0' || c > '9') reason += c;
  return reason.substr(0, reason_bytes_max);
}

}  // namespace

Result<std::vector<RefusedGroup>> group_refused(const std::string& folder) {
  std::map<std::tuple<std::string, std::string, std::string, int, std::string>, size_t> index;
  std::vector<RefusedGroup> groups;
  TRY(RefusedRequests::for_each(folder, [&](RefusedRequest request) {
    const auto [place, is_new] = index.try_emplace({request.url, request.tenant, request.items_name,
                                                    request.status, reason_of(request.answer)},
                                                   groups.size());
    if (is_new) groups.push_back({.last = {}, .first_time = request.time});
    RefusedGroup& group = groups[place->second];
    ++group.requests;
    group.items += request.info.counts[0];
    std::string().swap(request.payload);
    group.last = std::move(request);
  }));
  std::ranges::sort(groups, std::greater(), &RefusedGroup::items);
  return groups;
}

Result<> queue_refused(const std::string& folder, const std::string& component_folder) {
  // Each destination of each queue gets a log of its own.
  std::map<std::string, outgoing::QueueStore> stores;
  bool is_whole = true;
  TRY(RefusedRequests::for_each(folder, [&](const RefusedRequest& request) {
    const outgoing::QueueStore::Options options{component_folder + "/" + request.queue,
                                                real_clock()};
    outgoing::QueueStore& store = stores.try_emplace(request.queue, options).first->second;
    const auto log = store.assign(queue::checksum(request.reader_key), {request.reader_key});
    is_whole &= log->has(log->append(request.info, request.payload));
  }));
  for (const auto& [name, store] : stores)
    for (const auto& log : store.logs()) is_whole &= log->sync().has_value();
  stores.clear();
  const Result<> removed = remove_folder(is_whole ? folder : component_folder);
  if (!is_whole) return fail("the disk has no room for a copy of the requests in " + folder);
  return removed;
}

}  // namespace alloy::app
