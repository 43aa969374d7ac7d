// Compares the destinations in the names of readers (see destination.h).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/outgoing/storage/destination.h"

namespace alloy::outgoing {

class StoredData;

// Tells whether the other readers together have every destination of this one.
bool is_served_by(std::string_view key, std::span<const std::string> others);
// Tells whether a former destination has no successor while a new one has no predecessor. Data
// accepted for the former destinations would then reach the wrong recipient.
bool has_replacement(const std::vector<std::string>& former, const std::vector<std::string>& next);
// Tells whether a destination is replaced by one of another tenant or account. Unlike a backlog,
// data that a processor still holds may go to any other successor.
bool changes_owner(const OutputIdentity& former, const OutputIdentity& next);

// Groups destinations of which any may get the whole backlog, like the levels of `failover`. All of
// them then count as replaced if any tenant changes or any account is replaced.
OutputIdentity with_shared_owners(OutputIdentity destinations);

// These functions return a placeholder for a tenant or account whose file is missing or empty. Data
// goes to the first owner that the file names. While the file is missing, nothing is sent, so a
// former owner is kept instead.
std::string owner_to_come_in(std::string_view missing_file);
std::string owner_to_come_in_empty(std::string_view file);
// Tells whether `key` could become `known_key` once its missing files name their tenant or account.
bool may_turn_into(std::string_view key, std::string_view known_key);
// This character separates the digest of a token file from the digest of the other secrets.
inline constexpr char token_file_mark = '/';
// Adds the digest of a token file's current content. Tokens are renewed without a reload, so the
// digest is only compared when the address changes.
void add_token_file(DestinationIdentity& destination, const std::string& path);

// If a component's folder has this file, not even a command gives its data to another owner.
inline constexpr const char* keeps_owners_mark = "keeps_owners";

// Returns the name of the only reader for these destinations.
std::string reader_key_of(const OutputIdentity& output);
// Returns the destinations of a reader, or none for the names that earlier releases gave.
OutputIdentity destinations_of_reader(std::string_view key);
// Returns the single destination in the key of a writer's or exporter's queue reader, without its
// `owners`.
DestinationIdentity destination_of_reader(std::string_view key);

// A stored destination may contain values of references that only an earlier run knew, so they
// can't be masked one by one. A mask that replaces this test string hides the whole destination.
inline constexpr std::string_view any_stored_destination = "any stored destination";
// Returns a queue reader's description for log messages, with secrets masked. `stored` may be null.
std::string shown_reader(const StoredData* stored, std::string_view key);

}  // namespace alloy::outgoing
