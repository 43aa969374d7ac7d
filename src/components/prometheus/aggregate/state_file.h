// The file in which the totals survive a restart: a line with version and checksum, then records.
// All functions block.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"

namespace alloy::prometheus::aggregate {

// Returns well-formed records, or an empty text if there is no file. Older totals than `age_max`
// are given up, since a process with another folder may have sent the same results meanwhile.
Result<std::string> read_state(const std::string& folder, Duration age_max = 5min,
                               uint64_t bytes_max = UINT64_MAX);

// Replaces the file atomically. If that fails, the old file is removed: totals that restart are
// harmless to queries, but outdated totals would be counted twice. A copied file is never read, and
// a state that wasn't written at a stop is only read until a reboot. After a power loss or in a
// backup, it may be older than what the backend has, and a total that falls to anything but zero
// looks like an increase of its whole value.
enum class Moment : uint8_t { running, stop };
Result<> write_state(const std::string& folder, std::string records, Moment moment);
// Tells whether the last run ended without saving its state at a stop. Call it before read_state().
bool has_crashed_since_state(const std::string& folder);

// Replaces the saved totals by a marker file, which says that other nodes may continue the results.
// write_state() removes the marker.
Result<> mark_state_shared(const std::string& folder);
bool is_state_shared(const std::string& folder);

// An orderly stop saves the memory limit, under which the totals evidently fit. Only the next start
// reads that limit, and later ones get 0, so oversized totals can't crash every start.
Result<> write_proven_limit(const std::string& folder, uint64_t limit);
uint64_t take_proven_limit(const std::string& folder);

// The ids of the stored series were made with this `replica_label`.
std::string read_replica_label(const std::string& folder);
Result<> write_replica_label(const std::string& folder, std::string_view label);

// The stored totals were counted for these destinations; see outgoing::reader_key_of(). The key is
// empty if they aren't known.
std::string read_destinations(const std::string& folder);
Result<> write_destinations(const std::string& folder, std::string_view key);

// Reads the key of Aggregator::settled_rules(). It is empty for a new component, and missing if an
// earlier release has left the totals. Call this before read_state().
std::optional<std::string> read_settled_rules(const std::string& folder);
Result<> write_settled_rules(const std::string& folder, std::string_view key);

// See PassedSeries. The text is empty if the file is damaged.
std::string read_passed_series(const std::string& folder);
Result<> write_passed_series(const std::string& folder, std::string saved);

// Reads the stored Table::misleading_names(). The set is empty if the file is damaged.
std::set<uint64_t> read_misleading_names(const std::string& folder);
Result<> write_misleading_names(const std::string& folder, const std::set<uint64_t>& names);

}  // namespace alloy::prometheus::aggregate
