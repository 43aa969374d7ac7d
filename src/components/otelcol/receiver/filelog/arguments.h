// The arguments of otelcol.receiver.filelog.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/operators/chain.h"
#include "components/otelcol/shared/operators/line_splitter.h"
#include "components/otelcol/shared/operators/log_server.h"
#include "components/shared/file_tail/log_file.h"

namespace alloy::file_tail {

constexpr auto enum_names(ShortenedFile) {
  return std::array{EnumName{ShortenedFile::from_beginning, "read_whole_file"},
                    EnumName{ShortenedFile::from_new_end, "read_new"},
                    EnumName{ShortenedFile::from_old_end, "ignore"}};
}

}  // namespace alloy::file_tail

namespace alloy::otelcol::receiver_filelog {

struct SortArguments {
  std::string sort_type;
  std::string regex_key;
  bool ascending = false;
  std::string layout;
  std::string location;

  static constexpr auto schema() {
    using T = SortArguments;
    return fields(optional<&T::sort_type>(
                      "sort_type", "How to sort: numeric, lexicographic, timestamp or mtime."),
                  optional<&T::regex_key>("regex_key", "Group of `regex` to sort by."),
                  optional<&T::ascending>("ascending", "Whether to sort in ascending order."),
                  optional<&T::layout>(
                      "layout", "Format of the time in the form of strptime, for `timestamp`."),
                  optional<&T::location>("location", "Time zone of the time; UTC by default."));
  }
  bool operator==(const SortArguments&) const = default;
};

struct OrderingArguments {
  std::string regex;
  int64_t top_n = 0;
  std::vector<SortArguments> sort_by;
  std::string group_by;

  static constexpr auto schema() {
    using T = OrderingArguments;
    return fields(
        optional<&T::regex>("regex", "Regular expression for the path, with named groups."),
        optional<&T::top_n>("top_n", "Number of files to read per group; 0 means one."),
        blocks<&T::sort_by>("sort_by", "Sort criteria; the first one is the most important."),
        optional<&T::group_by>(
            "group_by", "Regular expression whose first group divides the files into groups."));
  }
  bool operator==(const OrderingArguments&) const = default;
};

struct HeaderArguments {
  std::string pattern;
  operators::OperatorList metadata_operators;

  static constexpr auto schema() {
    using T = HeaderArguments;
    return fields(required<&T::pattern>("pattern", "Regular expression that header lines match."),
                  required<&T::metadata_operators>(
                      "metadata_operators",
                      "Operators that parse the header. Its attributes are added to all records."));
  }
  std::vector<FieldError> check_strictly() const {
    return operators::check_strictly("metadata_operators", metadata_operators);
  }
};

enum class LongRecords : uint8_t { split, truncate };
constexpr auto enum_names(LongRecords) {
  return std::array{EnumName{LongRecords::split, "split"},
                    EnumName{LongRecords::truncate, "truncate"}};
}

struct Arguments {
  std::vector<std::string> include;
  std::vector<std::string> exclude;
  Duration exclude_older_than = 0s;
  std::optional<OrderingArguments> ordering_criteria;
  Duration poll_interval = 200ms;
  int64_t max_concurrent_files = 1024;
  int64_t max_batches = 0;
  std::string start_at = "end";
  ByteSize fingerprint_size = ByteSize::kib(1);
  ByteSize max_log_size = ByteSize::mib(1);
  LongRecords max_log_size_behavior = LongRecords::split;
  file_tail::ShortenedFile on_truncate = file_tail::ShortenedFile::from_beginning;
  std::string encoding = "utf-8";
  Duration force_flush_period = 500ms;
  bool delete_after_read = false;
  bool include_file_record_number = false;
  bool include_file_record_offset = false;
  std::string compression;
  bool acquire_fs_lock = false;
  bool file_cache_advise = false;
  std::optional<operators::MultilineArguments> multiline;
  bool preserve_leading_whitespaces = false;
  bool preserve_trailing_whitespaces = false;
  std::optional<HeaderArguments> header;
  bool include_file_name = true;
  bool include_file_path = false;
  bool include_file_name_resolved = false;
  bool include_file_path_resolved = false;
  bool include_file_owner_name = false;
  bool include_file_owner_group_name = false;
  bool include_file_permissions = false;
  std::map<std::string, std::string> attributes;
  std::map<std::string, std::string> resource;
  operators::OperatorList operators;
  operators::RetryArguments retry_on_failure;
  StorageHandlerPointer storage;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::include>("include", "Patterns for the files to read."),
        optional<&T::exclude>("exclude", "Patterns for files to exclude."),
        optional<&T::exclude_older_than>("exclude_older_than",
                                         "Skips new files unchanged for this long; 0 means none."),
        block<&T::ordering_criteria>("ordering_criteria", "Limits which files are read."),
        optional<&T::poll_interval>("poll_interval", "How often to look for files."),
        optional<&T::max_concurrent_files>("max_concurrent_files", "Maximum number of open files.")
            .ignored("All files stay open, so that a rotation loses nothing."),
        optional<&T::max_batches>("max_batches", "Maximum number of groups of files per poll.")
            .ignored("Files aren't read in groups; each gets its turn."),
        optional<&T::start_at>(
            "start_at", "Where to start in files that exist at the first start: beginning or end."),
        optional<&T::fingerprint_size>(
            "fingerprint_size", "Number of bytes at the beginning of a file that identify it."),
        optional<&T::max_log_size>("max_log_size", "Maximum size of a record."),
        optional<&T::max_log_size_behavior>("max_log_size_behavior",
                                            "Whether to split or truncate a longer record.")
            .ours(),
        optional<&T::on_truncate>("on_truncate", "What to read of a shortened file.").ours(),
        optional<&T::encoding>("encoding", "IANA name of the encoding, or nop if it is no text."),
        optional<&T::force_flush_period>("force_flush_period",
                                         "How long an incomplete last record waits; 0: for ever."),
        optional<&T::delete_after_read>(
            "delete_after_read", "Whether to delete files once all of their records are durable."),
        optional<&T::include_file_record_number>(
            "include_file_record_number",
            "Whether to add the attribute log.file.record_number, which counts from the start."),
        optional<&T::include_file_record_offset>("include_file_record_offset",
                                                 "Whether to add log.file.record_offset (bytes).")
            .ours(),
        optional<&T::compression>(
            "compression",
            "Compression of the files: gzip, auto (by the suffix .gz), or empty for none."),
        optional<&T::acquire_fs_lock>("acquire_fs_lock",
                                      "Whether to skip files that another process has locked."),
        optional<&T::file_cache_advise>("file_cache_advise",
                                        "Whether the system may drop read data from its cache."),
        block<&T::multiline>("multiline", "Where records begin or end, if not at line ends."),
        optional<&T::preserve_leading_whitespaces>(
            "preserve_leading_whitespaces", "Whether to keep blanks at the beginning of a record."),
        optional<&T::preserve_trailing_whitespaces>(
            "preserve_trailing_whitespaces", "Whether to keep blanks at the end of a record."),
        block<&T::header>("header", "Reads information from the first lines of a file."),
        optional<&T::include_file_name>("include_file_name", "Whether to add log.file.name."),
        optional<&T::include_file_path>("include_file_path", "Whether to add log.file.path."),
        optional<&T::include_file_name_resolved>(
            "include_file_name_resolved", "Whether to add the attribute log.file.name_resolved."),
        optional<&T::include_file_path_resolved>(
            "include_file_path_resolved", "Whether to add the attribute log.file.path_resolved."),
        optional<&T::include_file_owner_name>("include_file_owner_name",
                                              "Whether to add the attribute log.file.owner.name."),
        optional<&T::include_file_owner_group_name>("include_file_owner_group_name",
                                                    "Whether to add log.file.owner.group.name."),
        optional<&T::include_file_permissions>(
            "include_file_permissions", "Whether to add the attribute log.file.permissions."),
        optional<&T::attributes>("attributes",
                                 "Attributes to add; EXPR(...) contains an expression."),
        optional<&T::resource>("resource", "Resource attributes to add."),
        optional<&T::operators>("operators", "Operators that process the records, in order."),
        block<&T::retry_on_failure>("retry_on_failure", "How to retry refused records.")
            .ignored("Refused records wait in their file until they are taken."),
        optional<&T::storage>("storage",
                              "Where to save positions: the handler of an otelcol.storage "
                              "component. By default, in the component's data folder."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the records."));
  }
  // Checks the arguments beyond their types.
  Result<> check() const;
  std::vector<FieldError> check_strictly() const {
    auto errors = operators::check_strictly("operators", operators);
    if (include_file_record_offset && !has_offsets())
      errors.push_back({"include_file_record_offset", "it has no effect with this encoding"});
    return errors;
  }
  // A line that was decoded no longer has the size that it has in its file.
  bool has_offsets() const {
    return include_file_record_offset && operators::decoded_encoding(encoding).empty();
  }
};

}  // namespace alloy::otelcol::receiver_filelog
