#include "services/cost/table.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "base/contains.h"
#include "base/protobuf.h"
#include "signals/metrics/active_series.h"

namespace alloy::cost {
namespace {

// With half this many sampled label sets, the estimate has a standard error of 0.45 %.
constexpr size_t witnesses_max = 100'000;
constexpr uint64_t level_max = 32;
constexpr size_t main_value_bytes_max = 256;
// The bytes per item for the index and the allocator's headers.
constexpr size_t overhead_bytes = 32;
// Senders wait for the lock while a reader copies this many entries.
constexpr size_t entries_per_lock = 1024;
// Writers hold samples back for up to about this long.
constexpr double batching_seconds = 10;

bool is_of_usual_size(std::span<const Label> labels) {
  if (labels.size() > set_labels_max) return false;
  size_t bytes = 0;
  for (const Label& label : labels) bytes += label.name.size() + label.value.size();
  return bytes <= set_bytes_max;
}

// The hashes are sums, so those of similar sets depend on each other until they are mixed.
bool is_witness(uint64_t hash, uint64_t level) {
  return std::cmp_greater_equal(std::countl_zero((hash ^ hash >> 32) * 0x9e3779b97f4a7c15), level);
}

Amount presence(uint32_t first, uint32_t last, int64_t weight, const Times& times) {
  const double end = last + std::chrono::duration<double>(active_series_window).count();
  const int64_t now = end > times.now ? weight : 0;
  // A sender may have added the entry since the times were taken.
  const bool had_begun = std::min<double>(first, times.now) <= times.growth_begin;
  return {.series = now, .growth = now - (had_begun && end > times.growth_begin ? weight : 0)};
}

void append_plain(std::string& out, const auto& plain) {
  out.append(reinterpret_cast<const char*>(&plain), sizeof plain);
}

template <class Plain>
Plain take_plain(ProtobufReader& in) {
  std::array<char, sizeof(Plain)> bytes{};
  std::ranges::copy(in.take(bytes.size()), bytes.begin());
  return std::bit_cast<Plain>(bytes);
}

}  // namespace

Amount& Amount::operator+=(const Amount& more) {
  series += more.series;
  growth += more.growth;
  bytes_per_second += more.bytes_per_second;
  items += more.items;
  bytes += more.bytes;
  return *this;
}

void Table::Counts::add(const Sent& sent, uint32_t now) {
  last = now;
  items[0] += sent.items;
  bytes[0] += sent.bytes;
  if (sent.items == 0) return;
  last_ms = static_cast<uint32_t>(sent.time_ms.value_or(0));
  if (samples == 0) first_ms = last_ms;
  samples = !sent.time_ms ? 0 : samples == 0 ? 1 : samples + sent.items;
}

bool Table::add_guessed(Cursor& cursor, const Sent& sent, uint32_t now) {
  const MutexLock lock(mutex_);
  if (cursor.fingerprint == 0 || cursor.index >= entries_.size() ||
      entries_[cursor.index].fingerprint != cursor.fingerprint)
    return false;
  cursor.hash = entries_[cursor.index].counts.hash;
  cursor.is_new = false;
  entries_[cursor.index++].counts.add(sent, now);
  cursor.fingerprint = 0;
  return true;
}

void Table::add(std::span<const Label> labels, uint64_t hash, const Sent& sent, uint32_t now,
                Cursor& cursor) {
  const MutexLock lock(mutex_);
  uint32_t number = find(hash);
  cursor.is_new = false;
  if (number == IdTable::none && bytes_ < bytes_max_ - bytes_max_ / 8 && is_of_usual_size(labels)) {
    if (std::exchange(cursor.rebuilds, rebuilds_) != rebuilds_) cursor.pairs.clear();
    number = insert(labels, {.hash = hash, .first = now}, cursor.pairs);
    cursor.pairs = entries_.back().pairs;
    cursor.is_new = true;
    witnesses_.erase(hash);
  }
  const uint64_t fingerprint = std::exchange(cursor.fingerprint, 0);
  if (number == IdTable::none) {
    number = sum_for(labels.first(std::min(labels.size(), set_labels_max)), now);
    note_witness(hash, entries_[number - 1].counts.hash, now);
  } else if (fingerprint != 0) {
    entries_[number - 1].fingerprint = fingerprint;
    cursor.index = number;
  }
  cursor.hash = entries_[number - 1].counts.hash;
  entries_[number - 1].counts.add(sent, now);
}

void Table::add_known(uint64_t hash, const Sent& sent, uint32_t now) {
  const MutexLock lock(mutex_);
  if (const uint32_t number = find(hash)) entries_[number - 1].counts.add(sent, now);
}

void Table::note_type(std::string_view name, Declared declared) {
  constexpr size_t misleading_names_max = 20'000;
  const MutexLock lock(mutex_);
  if (const auto known = misleading_names_.find(name); known != misleading_names_.end()) {
    known->second |= declared == Declared::as_named;
  } else if (declared == Declared::otherwise && misleading_names_.size() < misleading_names_max &&
             name.size() <= main_value_bytes_max) {
    misleading_names_.emplace(name, false);
  }
}

MisleadingNames Table::misleading_names() const {
  const MutexLock lock(mutex_);
  return misleading_names_;
}

uint32_t Table::find(uint64_t hash) {
  const auto entries = entries_.begin();
  return entry_numbers_.find(
      hash, [&](uint32_t candidate) { return entries[candidate - 1].counts.hash == hash; });
}

uint32_t Table::insert(std::span<const Label> labels, const Counts& counts,
                       std::span<const uint32_t> first_pairs) {
  Entry entry{counts, {}};
  entry.pairs.reserve(labels.size());
  entry.pairs.assign(first_pairs.begin(), first_pairs.end());
  for (const Label& label : labels.subspan(first_pairs.size())) {
    const auto pairs = pairs_.begin();
    uint32_t number = pair_numbers_.find(hash_of(label), [&](uint32_t candidate) {
      return label == Label{pairs[candidate - 1].name, pairs[candidate - 1].value};
    });
    if (number == IdTable::none) {
      pairs_.push_back({std::string(label.name), std::string(label.value)});
      number = static_cast<uint32_t>(pairs_.size());
      index_pair(number - 1);
    }
    entry.pairs.push_back(number - 1);
  }
  entries_.push_back(std::move(entry));
  index_entry(static_cast<uint32_t>(entries_.size() - 1));
  return static_cast<uint32_t>(entries_.size());
}

void Table::index_pair(uint32_t index) {
  const Pair& pair = pairs_[index];
  pair_numbers_.insert(hash_of({pair.name, pair.value}), index + 1);
  bytes_ += sizeof pair + pair.name.size() + pair.value.size() + overhead_bytes;
}

void Table::index_entry(uint32_t index) {
  const Entry& entry = entries_[index];
  entry_numbers_.insert(entry.counts.hash, index + 1);
  bytes_ += sizeof entry + entry.pairs.size() * sizeof(uint32_t) + overhead_bytes;
}

// Names, services and tenants can be unbounded too, so there are three ever coarser overflow sums.
// The coarsest always gets room, since only the configuration creates destinations.
uint32_t Table::sum_for(std::span<const Label> labels, uint32_t now) {
  std::vector<Label> kept;
  kept.reserve(8);
  kept.push_back({overflow_label, "true"});
  for (const Label& label : labels)
    if (is_main_label(label.name) && label.value.size() <= main_value_bytes_max &&
        !contains(kept, label.name, &Label::name))
      kept.push_back(label);
  for (size_t kind = 0;; ++kind) {
    uint64_t hash = 0;
    for (const Label& label : kept) hash += hash_of(label);
    if (const uint32_t known = find(hash)) return known;
    if (bytes_ < std::array{bytes_max_ - bytes_max_ / 16, bytes_max_, SIZE_MAX}[kind])
      return insert(kept, {.hash = hash, .first = now, .weight = 0});
    std::erase_if(kept, [kind](const Label& label) {
      return kind == 0 ? label.name == metric_name_label || label.name == attribute_label
                       : label.name == tenant_label || !is_about_sending(label.name);
    });
  }
}

void Table::note_witness(uint64_t hash, uint64_t sum_hash, uint32_t now) {
  if (!is_witness(hash, level_)) return;
  Witness& witness = witnesses_.try_emplace(hash, Witness{.first = now}).first->second;
  witness = {sum_hash, witness.first, now, level_};
  if (witnesses_.size() <= witnesses_max) return;
  const uint64_t level = level_ = std::min(level_ + 1, level_max);
  std::erase_if(witnesses_, [level](const auto& each) { return !is_witness(each.first, level); });
  for (auto& [key, other] : witnesses_) other.level = std::max(other.level, level);
}

Amount Table::amount_of(const Counts& counts, const Times& times) {
  Amount amount = presence(counts.first, counts.last, counts.weight, times);
  amount.items = static_cast<double>(counts.items[0]) + counts.items[1];
  amount.bytes = counts.bytes[0] + counts.bytes[1];
  double seconds = std::max(times.now - times.sums_begin, 1.0);
  // A steady series' rate mustn't depend on how many of its samples fall into the time window.
  if (counts.samples > 1 && counts.weight > 0) {
    const double interval = (counts.last_ms - counts.first_ms) / 1000.0 / (counts.samples - 1);
    const double covered = amount.items * interval;
    if (covered >= seconds / 2 && std::abs(covered - seconds) <= interval + batching_seconds)
      seconds = covered;
  }
  amount.bytes_per_second = amount.bytes / seconds;
  return amount;
}

void Table::visit(const Times& times, const Visit& take) const {
  std::unordered_map<uint64_t, Amount> estimates;
  MutexLock first_lock(mutex_);
  for (const auto& [hash, each] : witnesses_)
    estimates[each.sum_hash] += presence(each.first, each.last, int64_t{1} << each.level, times);
  const size_t count = entries_.size();
  first_lock.unlock();
  std::vector<Label> labels;
  std::vector<std::pair<Counts, size_t>> copies;
  for (size_t begin = 0; begin < count; begin += entries_per_lock) {
    labels.clear();
    copies.clear();
    MutexLock lock(mutex_);
    for (size_t i = begin; i < std::min(count, begin + entries_per_lock); ++i) {
      for (const uint32_t pair : entries_[i].pairs)
        labels.push_back({pairs_[pair].name, pairs_[pair].value});
      copies.emplace_back(entries_[i].counts, entries_[i].pairs.size());
    }
    lock.unlock();
    std::span<const Label> rest = labels;
    for (const auto& [counts, size] : copies) {
      Amount amount = amount_of(counts, times);
      if (counts.weight == 0) amount += estimates[counts.hash];
      if (!take(rest.first(size), amount)) return;
      rest = rest.subspan(size);
    }
  }
}

void Table::begin_period() {
  const MutexLock lock(mutex_);
  for (Entry& entry : entries_) {
    entry.counts.items = {0, entry.counts.items[0]};
    entry.counts.bytes = {0, entry.counts.bytes[0]};
  }
}

void Table::forget(uint32_t last_before) {
  const MutexLock lock(mutex_);
  std::erase_if(witnesses_, [&](const auto& each) { return each.second.last < last_before; });
  if (witnesses_.size() < witnesses_max / 4 && level_ > 0) --level_;
  if (witnesses_.empty()) level_ = 0;
  if (last_before == UINT32_MAX) {
    misleading_names_.clear();
  }
  const auto is_old = [&](const Entry& entry) { return entry.counts.last < last_before; };
  // Senders wait while the table is rebuilt, so it is only done if enough entries are old.
  const auto old = static_cast<size_t>(std::ranges::count_if(entries_, is_old));
  if (old <= entries_.size() / (bytes_ < bytes_max_ - bytes_max_ / 8 ? 8 : 64)) return;
  std::erase_if(entries_, is_old);
  ++rebuilds_;
  std::vector<uint32_t> places(pairs_.size(), UINT32_MAX);
  for (const Entry& entry : entries_)
    for (const uint32_t pair : entry.pairs) places[pair] = 0;
  bytes_ = 0;
  pair_numbers_ = {};
  entry_numbers_ = {};
  uint32_t kept = 0;
  for (size_t i = 0; i < places.size(); ++i) {
    if (places[i] == UINT32_MAX) continue;
    pairs_[kept].name.swap(pairs_[i].name);
    pairs_[kept].value.swap(pairs_[i].value);
    places[i] = kept;
    index_pair(kept++);
  }
  pairs_.resize(kept);
  for (uint32_t i = 0; i < entries_.size(); ++i) {
    for (uint32_t& pair : entries_[i].pairs) pair = places[pair];
    index_entry(i);
  }
}

size_t Table::bytes() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

// Writes the overflow samples, the label pairs and the entries. The first two start with a count.
void Table::save(std::string& out) const {
  MutexLock first_lock(mutex_);
  const size_t pairs = pairs_.size();
  const size_t entries = entries_.size();
  protobuf::append_varint(out, witnesses_.size());
  for (const auto& [hash, witness] : witnesses_) {
    append_plain(out, hash);
    append_plain(out, witness);
  }
  first_lock.unlock();
  protobuf::append_varint(out, pairs);
  for (size_t i = 0; i < pairs; ++i) {
    const MutexLock lock(mutex_);
    for (const std::string* text : {&pairs_[i].name, &pairs_[i].value}) {
      protobuf::append_varint(out, text->size());
      out += *text;
    }
  }
  for (size_t i = 0; i < entries; ++i) {
    const MutexLock lock(mutex_);
    append_plain(out, entries_[i].counts);
    protobuf::append_varint(out, entries_[i].pairs.size());
    for (const uint32_t pair : entries_[i].pairs) protobuf::append_varint(out, pair);
  }
}

bool Table::restore(std::string_view saved) {
  const MutexLock lock(mutex_);
  ProtobufReader in(saved);
  for (uint64_t left = in.varint(); left > 0 && !in.is_broken(); --left) {
    const auto hash = take_plain<uint64_t>(in);
    const auto witness = take_plain<Witness>(in);
    if (witness.level > level_max) return false;
    level_ = std::max(level_, witness.level);
    witnesses_[hash] = witness;
  }
  std::vector<Label> pairs;
  for (uint64_t left = in.varint(); left > 0 && !in.is_broken(); --left)
    pairs.push_back({in.take(in.varint()), in.take(in.varint())});
  std::vector<Label> labels;
  while (!in.at_end()) {
    const auto counts = take_plain<Counts>(in);
    labels.clear();
    for (uint64_t left = in.varint(); left > 0; --left) {
      const uint64_t pair = in.varint();
      if (in.is_broken() || pair >= pairs.size()) return false;
      labels.push_back(pairs[pair]);
    }
    if (bytes_ > 2 * bytes_max_) return false;
    insert(labels, counts);
  }
  return !in.is_broken();
}

}  // namespace alloy::cost
