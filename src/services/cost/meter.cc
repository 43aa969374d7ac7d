#include "services/cost/meter.h"

#include <algorithm>
#include <filesystem>
#include <xxhash.h>

#include "base/file.h"
#include "base/memory/memory_share.h"
#include "base/protobuf.h"
#include "services/appended_file.h"
#include "services/checked_file.h"
#include "signals/metrics/active_series.h"

namespace alloy::cost {
namespace {

constexpr size_t series_table_bytes_max = 192 << 20;
constexpr size_t other_table_bytes_max = 16 << 20;
constexpr double counting_seconds = 30 * 60;
constexpr double active_seconds = std::chrono::duration<double>(active_series_window).count();
// During the warm-up, a series seen for the first time may just have a long interval.
constexpr double warm_up_seconds = 2 * 60;
constexpr double period_seconds = 10 * 60;
constexpr double sweep_seconds = 60;
constexpr Duration tidy_interval = 5s;
// Saving takes longer with more series, so it waits a second per this many bytes.
constexpr size_t saved_bytes_per_second = 20'000;
constexpr Duration save_pause_max = 10min;
constexpr size_t journal_bytes_usual = 4 << 20;
constexpr size_t logins_max = 4096;
constexpr std::string_view file_kind = "cost 1";

double wall_seconds(const Clock& clock) {
  return std::chrono::duration<double>(clock.wall().time_since_epoch()).count();
}

size_t journal_bytes_limit() {
  constexpr size_t journal_bytes_max = 256 << 20;
  return std::max<size_t>(bytes_of_share({.parts = 8, .bytes_max = journal_bytes_max}),
                          2 * journal_bytes_usual);
}

}  // namespace

Meter::Meter(Clock& clock, uint64_t memory_limit, Mask mask)
    : clock_(clock), mask_(std::move(mask)) {
  const uint64_t memory = memory_limit == 0 ? UINT64_MAX : memory_limit;
  tables_.emplace_back(std::min<uint64_t>(series_table_bytes_max, memory / 10));
  while (tables_.size() < 2 * signal_names.size())
    tables_.emplace_back(std::min<uint64_t>(other_table_bytes_max, memory / 100));
}

double Meter::seconds() const {
  const SteadyTime began = began_;
  return std::chrono::duration<double>(clock_.steady() - began).count();
}

std::string Meter::account_of(Login login) {
  const MutexLock lock(logins_mutex_);
  const auto likeness = [&](const Login& known) {
    if (known.destination != login.destination) return 0;
    if (known.sender == login.sender) return 3;
    if (known.credentials == login.credentials) return 2;
    return known.sender == nullptr && known.component == login.component ? 1 : 0;
  };
  const auto best = std::ranges::max_element(logins_, {}, likeness);
  const bool is_known = best != logins_.end() && likeness(*best) > 0;
  login.account = is_known ? best->account : login.credentials;
  if (is_known && (best->sender == login.sender || best->sender == nullptr))
    return (*best = std::move(login)).account;
  if (logins_.size() >= logins_max) logins_.pop_front();
  return logins_.emplace_back(std::move(login)).account;
}

void Meter::look(const std::function<void(const Times&)>& read) {
  const MutexLock lock(turn_);
  if (!is_counting_) clear();
  is_counting_ = true;
  if (are_sums_outdated_) begin_period_if_due();
  looked_ = seconds();
  read({.now = looked_,
        .sums_begin = sums_begin_,
        .growth_begin = std::min(looked_, std::max(warm_up_seconds, looked_ - period_seconds))});
}

void Meter::count_always() {
  counts_always_ = true;
  look([](const Times&) {});
}

void Meter::clear() {
  is_counting_ = false;
  for (Table& table : tables_) table.forget(UINT32_MAX);
  began_ = clock_.steady();
  swept_ = period_begin_ = sums_begin_ = 0;
}

void Meter::begin_period_if_due() {
  const double now = seconds();
  // The sums cover two periods, so resetting them takes two new periods.
  int due = are_sums_outdated_.exchange(false) ? 2 : now - period_begin_ >= period_seconds ? 1 : 0;
  for (; due > 0; --due) {
    sums_begin_ = std::exchange(period_begin_, now);
    for (Table& table : tables_) table.begin_period();
  }
}

void Meter::tidy() {
  const MutexLock lock(turn_);
  if (!is_counting_) return;
  const double now = seconds();
  if (counts_always_) looked_ = now;
  if (now - looked_ >= counting_seconds) return clear();
  begin_period_if_due();
  if (now - swept_ < sweep_seconds) return;
  swept_ = now;
  for (Table& table : tables_)
    table.forget(static_cast<uint32_t>(std::max(now - period_seconds - active_seconds, 0.0)));
}

// The saved format is five timestamps, then each table preceded by its size, then the logins.
std::string Meter::save() {
  const MutexLock lock(turn_);
  std::string out;
  if (!is_counting_) return out;
  size_t bytes = 0;
  for (const Table& table : tables_) bytes += table.bytes();
  out.reserve(bytes);
  for (const double time : {wall_seconds(clock_), seconds(), looked_, period_begin_, sums_begin_})
    protobuf::append_double(out, time);
  for (const Table& table : tables_) {
    const size_t begin = out.append(sizeof(uint64_t), '\0').size();
    table.save(out);
    const uint64_t size = out.size() - begin;
    std::memcpy(&out[begin - sizeof size], &size, sizeof size);
  }
  const MutexLock logins_lock(logins_mutex_);
  for (const Login& login : logins_) {
    for (auto* text : {&login.component, &login.destination, &login.credentials, &login.account}) {
      protobuf::append_varint(out, text->size());
      out += *text;
    }
  }
  return out;
}

bool Meter::restore(std::string_view saved) {
  if (saved.empty()) return true;
  ProtobufReader in(saved);
  std::array<double, 5> times{};
  for (double& time : times) {
    time = std::bit_cast<double>(in.fixed(8));
    const bool is_plausible = time >= 0 && time < 4e9;
    if (!is_plausible) return false;
  }
  const auto [wall, then, looked, period_begin, sums_begin] = times;
  const double now = then + std::max(wall_seconds(clock_) - wall, 0.0);
  if (now - looked >= counting_seconds) return true;
  const MutexLock lock(turn_);
  for (Table& table : tables_) {
    if (table.restore(in.take(in.fixed(8)))) continue;
    clear();
    return false;
  }
  const MutexLock logins_lock(logins_mutex_);
  while (!in.at_end() && !in.is_broken() && logins_.size() < logins_max) {
    Login& login = logins_.emplace_back();
    for (auto* text : {&login.component, &login.destination, &login.credentials, &login.account})
      *text = in.take(in.varint());
  }
  began_ = clock_.steady() - std::chrono::round<Duration>(std::chrono::duration<double>(now));
  looked_ = looked;
  period_begin_ = period_begin;
  sums_begin_ = sums_begin;
  is_counting_ = true;
  return true;
}

bool Meter::has_room_in_journal() const { return journal_bytes_ < journal_bytes_usual; }

// The journal records a series with all its labels, also those that a whole request shares.
size_t Meter::journal_bytes_left() const {
  const size_t bytes_max = journal_bytes_limit();
  return std::min(bytes_max - std::min<size_t>(journal_bytes_, bytes_max), bytes_max / 8);
}

void Meter::add_to_journal(std::string_view notes, Signal signal, uint32_t now) noexcept {
  if (notes.empty() || journal_path_.empty() || !is_counting_) return;
  try {
    const auto began = static_cast<uint64_t>(wall_seconds(clock_) - seconds());
    std::string text;
    for (const uint64_t number :
         std::array<uint64_t, 5>{began, now, static_cast<uint64_t>(signal),
                                 XXH3_64bits(notes.data(), notes.size()), notes.size()})
      protobuf::append_varint(text, number);
    text += notes;
    journal_bytes_ += text.size();
    // A disk that fails is reported at the next saving.
    (void)append_to_file(journal_path_, text);
  } catch (const std::bad_alloc&) {
    journal_bytes_ += journal_bytes_usual;
  }
}

// Counting may have begun after the last save, so each request in the journal has that start time.
void Meter::replay(std::string_view journal) {
  const MutexLock lock(turn_);
  std::vector<Label> labels;
  for (ProtobufReader requests(journal); !requests.at_end();) {
    const double age = wall_seconds(clock_) - static_cast<double>(requests.varint());
    const auto now = static_cast<uint32_t>(requests.varint());
    const uint64_t signal = requests.varint();
    const uint64_t checksum = requests.varint();
    const std::string_view notes = requests.take(requests.varint());
    if (signal >= signal_names.size() || checksum != XXH3_64bits(notes.data(), notes.size()))
      return;
    if (!is_counting_) {
      if (age < 0 || age >= counting_seconds) return;
      began_ = clock_.steady() - std::chrono::round<Duration>(std::chrono::duration<double>(age));
      is_counting_ = true;
    }
    for (ProtobufReader in(notes); !in.at_end();) {
      const uint64_t head = in.varint();
      const uint64_t hash = in.varint();
      const Sent sent{static_cast<uint32_t>(in.varint()), std::bit_cast<double>(in.fixed(8))};
      labels.clear();
      for (uint64_t left = head / 2; left > 0 && !in.is_broken(); --left)
        labels.push_back({in.take(in.varint()), in.take(in.varint())});
      Table& table = tables_[2 * signal + head % 2];
      Table::Cursor cursor;
      labels.empty() ? table.add_known(hash, sent, now)
                     : table.add(labels, hash, sent, now, cursor);
    }
  }
}

// The previous journal is kept until its counts are saved in the main file.
Result<size_t> Meter::save_in(const std::string& path) {
  std::error_code ignored;
  const std::string former = journal_path_ + "_former";
  if (!std::filesystem::exists(former, ignored))
    std::filesystem::rename(journal_path_, former, ignored);
  journal_bytes_ = 0;
  std::string text = save();
  const size_t bytes = text.size();
  const Result<> written = CheckedFile{path, file_kind}.write(std::move(text));
  std::filesystem::remove(former, ignored);
  if (!written) return std::unexpected(written.error());
  return bytes;
}

Task<> Meter::resume(const std::string& storage_path, AnyExecutor blocking, Logger logger,
                     StopToken stop) {
  const CheckedFile file{storage_path + "/alloy_cost", file_kind};
  // If the storage folder can't be read, other code reports that.
  if (std::error_code ignored; std::filesystem::exists(file.path, ignored)) {
    // The limit may have been lowered, and restoring takes about twice the file's size.
    const bool fits =
        std::filesystem::file_size(file.path, ignored) <= bytes_of_share({.parts = 3});
    Result<std::string> saved = fits ? file.read() : std::string();
    if (!fits || (saved && !restore(*saved)))
      saved = fail(file.path + " is too large for the memory limit");
    if (!saved) logger.warn("the page Cost counts anew", {{"err", saved.error()}});
    if (!is_counting_) std::filesystem::remove(file.path, ignored);
  }
  journal_path_ = file.path + "_journal";
  const auto former = read_file(journal_path_ + "_former", 2 * journal_bytes_limit());
  const auto last = read_file(journal_path_, 2 * journal_bytes_limit());
  for (const auto* journal : {&former, &last}) {
    if (!*journal && journal->error().kind() == ErrorKind::full)
      logger.warn("the page Cost lacks its latest counts", {{"err", journal->error()}});
  }
  if (former) replay(*former);
  if (last) replay(*last);
  if (former || last) {
    (void)save_in(file.path);
    std::error_code ignored;
    std::filesystem::remove(journal_path_, ignored);
  }
  return run(file.path, std::move(blocking), std::move(logger), std::move(stop));
}

Task<> Meter::run(std::string path, AnyExecutor blocking, Logger logger, StopToken stop) {
  SteadyTime next_save{};
  bool has_warned = false;
  for (bool is_last = false; !is_last;) {
    is_last = co_await clock_.sleep(tidy_interval, stop) != Wake::elapsed;
    if (!is_counting_) continue;
    const Result<> saved = co_await run_blocking(blocking, [&]() -> Result<> {
      try {
        tidy();
        if (is_counting_ && !is_last && clock_.steady() < next_save) return {};
        TRY(const size_t bytes, save_in(path));
        next_save = clock_.steady() +
                    std::min<Duration>(std::chrono::seconds(bytes / saved_bytes_per_second),
                                       save_pause_max);
        return {};
      } catch (const std::bad_alloc&) {
        return fail("there is no memory for that");
      }
    });
    if (!saved && !std::exchange(has_warned, true))
      logger.warn("can't save the counts of the page Cost", {{"err", saved.error()}});
  }
}

}  // namespace alloy::cost
