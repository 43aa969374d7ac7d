#include "components/shared/outgoing/storage/refused_requests.h"

#include <algorithm>
#include <array>
#include <filesystem>

#include "base/protobuf.h"
#include "components/shared/outgoing/storage/refused_reserve.h"
#include "queue/inspect.h"

namespace alloy::outgoing {
namespace {

constexpr const char* refused_reader = "refused";
// Refused requests leave nearly all of a small disk to the queues.
constexpr uint64_t free_bytes_per_refused_byte = 16;
constexpr size_t waiting_refused_bytes_max = 8 << 20;

// A record is a protobuf message with these texts, numbered from 1, and the status.
constexpr std::array refused_texts = {&RefusedRequest::queue,   &RefusedRequest::reader_key,
                                      &RefusedRequest::url,     &RefusedRequest::tenant,
                                      &RefusedRequest::answer,  &RefusedRequest::items_name,
                                      &RefusedRequest::example, &RefusedRequest::payload};
constexpr uint32_t refused_status_field = refused_texts.size() + 1;

}  // namespace

std::string encode_refused(const RefusedRequest& request) {
  std::string payload;
  if (request.status > 0)
    protobuf::append_varint_field(payload, refused_status_field, request.status);
  // The large text comes last, or the string would grow to twice its size.
  for (uint32_t i = 0; i < refused_texts.size(); ++i)
    protobuf::append_bytes_field(payload, i + 1, request.*refused_texts[i]);
  return payload;
}

RefusedRequest decode_refused(std::string_view payload) {
  RefusedRequest request;
  for (ProtobufReader fields(payload); fields.next();) {
    if (fields.field() <= refused_texts.size())
      request.*refused_texts[fields.field() - 1] = fields.bytes();
    if (fields.field() == refused_status_field) request.status = static_cast<int>(fields.number());
  }
  return request;
}

// `alloy tools storage` may have taken the folder away since the last call.
Result<queue::Log*> RefusedRequests::log_of(const std::string& component_id) {
  const std::string folder = folder_ + "/" + component_id;
  std::shared_ptr<queue::Log>& log = logs_[component_id];
  if (log && !queue::real_file_system().is_missing(folder)) return log.get();
  log.reset();
  TRY(log, queue::Log::open({.folder = folder,
                             .limits = {.segment_bytes = bytes_max / 16, .memory_bytes_max = 0},
                             .clock = &clock_}));
  log->add_reader(refused_reader);
  return log.get();
}

Result<> RefusedRequests::add(const std::string& component_id, const RefusedRequest& request) {
  Encoded encoded{component_id, request.info, encode_refused(request)};
  const MutexLock lock(mutex_);
  Result<> written = write(encoded);
  if (written || waiting_bytes_ + encoded.payload.size() > waiting_refused_bytes_max)
    return written;
  waiting_bytes_ += encoded.payload.size();
  waiting_.push_back(std::move(encoded));
  return fail(written.error().message() + "; it waits in memory until the disk takes it");
}

void RefusedRequests::write_waiting() {
  const MutexLock lock(mutex_);
  for (; !waiting_.empty() && write(waiting_.front()); waiting_.pop_front())
    waiting_bytes_ -= waiting_.front().payload.size();
  // The list is rotated, so that a request that never fits doesn't block the others.
  if (!waiting_.empty()) std::ranges::rotate(waiting_, waiting_.begin() + 1);
}

Result<> RefusedRequests::write(const Encoded& request) {
  const auto& [component_id, info, payload] = request;
  const std::string storage = std::filesystem::path(folder_).parent_path();
  const uint64_t free = queue::real_file_system().free_bytes(storage).value_or(UINT64_MAX);
  // The size limit has a floor, or a new request would evict those just saved in the reserved
  // space.
  const uint64_t room =
      std::clamp(free / free_bytes_per_refused_byte, refused_reserve_bytes_max, bytes_max);
  if (payload.size() > room) return fail("it is larger than the room for refused requests");
  TRY(make_room_from_reserve(storage, payload.size()));
  TRY(queue::Log* const log, log_of(component_id));
  while (log->stats().bytes + payload.size() > room && !log->readers_of_oldest_segment().empty())
    log->drop_oldest_segment();
  if (log->has(log->append(info, payload))) return {};
  logs_.erase(component_id);
  return fail("the disk doesn't take it");
}

Result<> RefusedRequests::sync(const std::string& component_id) {
  const MutexLock lock(mutex_);
  TRY(queue::Log* const log, log_of(component_id));
  return log->sync();
}

void RefusedRequests::expire(const std::string& component_id) {
  const MutexLock lock(mutex_);
  const auto log = log_of(component_id);
  if (!log) return;
  (*log)->expire(refused_reader, clock_.wall() - age_max);
  if (!(*log)->is_drained()) return;
  const std::string folder = (*log)->folder();
  logs_.erase(component_id);
  (void)queue::Log::destroy(queue::real_file_system(), folder);
}

Result<> RefusedRequests::for_each(const std::string& folder,
                                   const std::function<void(RefusedRequest)>& take) {
  return queue::for_each_waiting(
      queue::real_file_system(), folder, [&](const queue::Record& record) {
        RefusedRequest request = decode_refused(record.payload);
        request.time = WallTime(std::chrono::milliseconds(record.header.appended_at));
        request.info = record.header.info;
        take(std::move(request));
      });
}

}  // namespace alloy::outgoing
