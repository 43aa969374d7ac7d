#include "components/shared/file_tail/target_state.h"

#include <algorithm>
#include <utility>

namespace alloy::file_tail {

TargetState::TargetState(const TailEnvironment& environment, PositionKey key, SeriesRef labels,
                         std::shared_ptr<const TailSettings> settings)
    : environment_(environment),
      key_(std::move(key)),
      labels_(std::move(labels)),
      settings_(std::move(settings)) {}

PositionKey TargetState::key() const {
  const MutexLock lock(mutex_);
  return next_key_.value_or(key_);
}

void TargetState::set_key(PositionKey key, SeriesRef labels) {
  const MutexLock lock(mutex_);
  next_key_ = std::move(key);
  labels_ = std::move(labels);
}

void TargetState::set_settings(std::shared_ptr<const TailSettings> settings) {
  const MutexLock lock(mutex_);
  settings_ = std::move(settings);
}

TargetState::Durable TargetState::durable() const {
  const MutexLock lock(mutex_);
  if (!current_ || !current_ledger_) return {};
  Durable durable{.inode = current_->inode()};
  if (!unpacked_size_)
    durable.bytes = current_ledger_->committed();
  else if (current_ledger_->is_settled())
    durable.bytes = *unpacked_size_;
  return durable;
}

bool TargetState::is_at_path(Inode inode) const {
  const auto info = inspect(key().path);
  return info && info->inode == inode;
}

void TargetState::publish_begin() {
  const MutexLock lock(mutex_);
  if (!current_) return;
  const int64_t offset = current_ledger_ ? current_ledger_->committed() : current_->offset();
  publishing_ = is_published_ ? offset : ReadMark::unpublished;
  current_->set_publishing(publishing_);
  if (is_published_)
    environment_.positions.put(key_, std::to_string(publishing_));
  else
    environment_.positions.remove(key_);
}

void TargetState::publish_end() {
  const MutexLock lock(mutex_);
  if (current_) current_->set_published(publishing_);
}

void TargetState::retire(const std::optional<FileInfo>& at_path) {
  const MutexLock lock(mutex_);
  if (at_path) at_retirement_ = {.inode = at_path->inode, .bytes = at_path->size};
  is_retired_ = true;
}

int64_t TargetState::size_at_retirement(Inode inode) const {
  const MutexLock lock(mutex_);
  return at_retirement_.inode == inode ? at_retirement_.bytes : -1;
}

Compression TargetState::compression() const {
  const MutexLock lock(mutex_);
  return settings_->read.compression;
}

void TargetState::linger() {
  const MutexLock lock(mutex_);
  // Only a file that has really left the path can come back; a search may just have missed it.
  const auto there = inspect(key_.path);
  const bool has_vanished = current_ && (!there || there->inode != current_->inode());
  vanished_ = has_vanished ? current_->inode() : Inode();
  vanished_begun_ns_ = current_ ? current_->begun_ns() : 0;
  lingers_until_ = environment_.read.clock.steady() + linger_time;
}

void TargetState::linger_on() {
  const MutexLock lock(mutex_);
  lingers_until_ = std::max(lingers_until(), environment_.read.clock.steady() + 5s);
}

bool TargetState::revive() {
  const MutexLock lock(mutex_);
  const auto there = inspect(key_.path);
  // The birth time is checked too, since a new file may reuse the inode and already be being read.
  const bool is_own_file =
      is_lingering() && there && there->inode == vanished_ && there->born_ns <= vanished_begun_ns_;
  if (is_own_file) is_retired_ = begins_anew_ = true;
  lingers_until_ = SteadyTime::max();
  if (!is_retired_) route_.come_back();
  return !is_retired_;
}

void TargetState::ask_for(Inode inode) {
  const MutexLock lock(mutex_);
  asked_for_ = inode;
}

std::string TargetState::problem() const {
  const MutexLock lock(mutex_);
  return problem_;
}

void TargetState::set_problem(std::string problem) {
  const MutexLock lock(mutex_);
  problem_ = std::move(problem);
}

std::string TargetState::proven_name() const {
  const MutexLock lock(mutex_);
  return proven_name_;
}

void TargetState::set_proven_name(std::string_view name) {
  const MutexLock lock(mutex_);
  proven_name_ = name;
}

TargetState::News TargetState::take_news() {
  const MutexLock lock(mutex_);
  if (is_lingering() && environment_.read.clock.steady() >= lingers_until()) is_retired_ = true;
  if (next_key_) key_ = *next_key_;
  return {.labels = labels_,
          .settings = settings_,
          .key = std::exchange(next_key_, std::nullopt),
          .asked_for = std::exchange(asked_for_, Inode())};
}

void TargetState::show(const LogFile* last, bool is_gone, bool is_compressed) {
  is_running_ = last != nullptr && !last->has_ended() && !last->is_let_go();
  const MutexLock lock(mutex_);
  is_published_ = !is_gone;
  if (last == nullptr) return;
  has_begun_ = true;
  position_ = last->position();
  size_ = last->size();
  current_ = last->mark();
  current_ledger_ = last->ledger();
  unpacked_size_.reset();
  if (is_compressed) unpacked_size_ = last->has_ended() && !last->failed_since() ? last->size() : 0;
}

std::optional<ReadMark> TargetState::current() const {
  const MutexLock lock(mutex_);
  return current_;
}

void TargetState::set_current(ReadMark mark) {
  const MutexLock lock(mutex_);
  current_ = mark;
}

void TargetState::forget(Position position) {
  const MutexLock lock(mutex_);
  if (position == Position::goes) {
    if (current_ledger_) current_ledger_->abandon();
    environment_.positions.remove(key_);
  } else if (current_) {
    environment_.positions.put(key_, std::to_string(current_->offset()));
  }
  current_.reset();
}

}  // namespace alloy::file_tail
