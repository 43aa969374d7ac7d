// The push request of Loki (logproto.PushRequest), as far as it can be written piece by piece.
//
// A request is a list of streams, a stream its labels as text and a list of entries. An entry is
// written in one go; a stream is begun before its size is known, and ended once it is.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/error.h"
#include "signals/log_batch.h"

namespace alloy::wire {

// {cluster="c", job="x"}, as Grafana Alloy spells the labels of a stream: without internal ones,
// which begin with two underscores. The labels are sorted by name.
void append_loki_stream_labels(std::string& out, std::span<const Label> labels);

// Returns the size of an entry inside its stream, with and without its own header.
struct LokiEntrySize {
  size_t timestamp = 0;
  size_t message = 0;
  size_t field = 0;
};
LokiEntrySize measure_loki_entry(const LogEntry& entry);
// Writes the entry, which takes `size.field` bytes, and returns the end of the output.
char* write_loki_entry(char* out, const LogEntry& entry, const LokiEntrySize& size);

// The size of the header before a stream's labels and entries: a tag, and a length of fixed size
// that is zero until end_loki_stream() sets it.
inline constexpr size_t loki_stream_head_bytes = 5;
inline constexpr size_t loki_stream_bytes_max = (size_t{1} << 28) - 1;
// Returns the size of a stream's header and labels.
size_t loki_stream_bytes(std::string_view labels);
char* begin_loki_stream(char* out, std::string_view labels);
// `begin` is where the stream was begun, `end` where its last entry ends.
void end_loki_stream(char* begin, const char* end);

// Repairs a truncated request whose last stream was never ended, or ends beyond the cut.
void mend_loki_request(std::span<char> request);

// The parts of a stream in a request: its labels, and its entries as fields.
struct LokiStreamFields {
  std::string_view labels;
  std::string_view entries;
};
// Takes the front stream off a request that begin_loki_stream() and so on wrote. Fails for anything
// else.
Result<LokiStreamFields> take_loki_stream(std::string_view& request);

}  // namespace alloy::wire
