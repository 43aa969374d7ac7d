#include "components/pyroscope/scrape/profile_difference.h"

#include <algorithm>

#include "base/memory/memory_share.h"
#include "base/protobuf.h"
#include "components/pyroscope/scrape/pprof_view.h"
#include "net/http/body_codec.h"

namespace alloy::pyroscope::scrape {
namespace {

constexpr size_t profile_bytes_max = 256 << 20;
constexpr int compression_level = 1;  // These profiles are small, and sent once.

bool only_grows(const PprofView::ValueType& type) {
  constexpr std::pair<std::string_view, std::string_view> growing[] = {{"alloc_objects", "count"},
                                                                       {"alloc_space", "bytes"},
                                                                       {"contentions", "count"},
                                                                       {"delay", "nanoseconds"}};
  return std::ranges::find(growing, std::pair(type.type, type.unit)) != std::end(growing);
}

// Writes a profile that has some samples of another one, with other values.
class Excerpt {
 public:
  explicit Excerpt(const PprofView& profile)
      : profile_(profile),
        location_is_used_(profile.locations.size()),
        function_is_used_(profile.functions.size()),
        string_is_used_(profile.strings.size()) {
    for (const std::string_view field : profile.other_fields) out_ += field;
    for (const uint64_t index : profile.other_strings) use_string(index);
  }

  void add(const PprofView::Sample& sample, std::span<const int64_t> values) {
    message_.clear();
    for (ProtobufReader fields(sample.message); fields.next();)
      if (fields.field() != 2) message_ += fields.whole_field();
    packed_.resize(values.size() * varint_bytes_max);
    char* end = packed_.data();
    for (const int64_t value : values)
      end = protobuf::write_varint(end, static_cast<uint64_t>(value));
    protobuf::append_bytes_field(message_, 2, {packed_.data(), end});
    protobuf::append_bytes_field(out_, 2, message_);
    for (const uint32_t index : profile_.locations_of(sample)) location_is_used_[index] = true;
    for (const uint64_t index : profile_.strings_of(sample)) use_string(index);
  }

  // Appends the locations and other entries that the samples refer to, and returns the profile.
  std::string finish() {
    for (size_t i = 0; i < profile_.locations.size(); ++i) {
      if (!location_is_used_[i]) continue;
      const PprofView::Location& location = profile_.locations[i];
      out_ += location.field;
      for (const uint32_t index : profile_.functions_of(location)) function_is_used_[index] = true;
    }
    for (size_t i = 0; i < profile_.functions.size(); ++i) {
      if (!function_is_used_[i]) continue;
      out_ += profile_.functions[i].field;
      for (const uint64_t index : profile_.functions[i].strings) use_string(index);
    }
    // Strings are referred to by index, so unused ones are emptied instead of removed.
    for (size_t i = 0; i < profile_.strings.size(); ++i) {
      protobuf::append_bytes_field(out_, 6,
                                   string_is_used_[i] ? profile_.strings[i] : std::string_view());
    }
    return std::move(out_);
  }

 private:
  static constexpr size_t varint_bytes_max = 10;

  void use_string(uint64_t index) {
    if (index < string_is_used_.size()) string_is_used_[index] = true;
  }

  const PprofView& profile_;
  std::string out_;
  // The next two buffers are reused for each sample.
  std::string message_;
  std::string packed_;
  std::vector<bool> location_is_used_;
  std::vector<bool> function_is_used_;
  std::vector<bool> string_is_used_;
};

// Single values may fall a little by rounding, their sum doesn't.
bool has_restarted(const std::vector<bool>& grows, const StackTotals& before,
                   const StackTotals& now) {
  for (size_t i = 0; i < std::min(grows.size(), before.sums().size()); ++i)
    if (grows[i] && now.sums()[i] < before.sums()[i]) return true;
  return false;
}

// Returns how much a value has grown, and never less than nothing.
int64_t growth(int64_t before, int64_t now) {
  int64_t difference = 0;
  return __builtin_sub_overflow(now, before, &difference) ? 0 : std::max<int64_t>(difference, 0);
}

}  // namespace

Result<std::optional<std::string>> ProfileDifference::take(std::string_view encoded) {
  std::string unpacked;
  if (encoded.starts_with("\x1f\x8b")) {
    const size_t bytes_max = bytes_of_share({.parts = 4, .bytes_max = profile_bytes_max});
    TRY(unpacked, net::unpack_body("gzip", encoded, bytes_max));
    encoded = unpacked;
  }
  TRY(const PprofView profile, PprofView::read(encoded));
  std::vector<bool> grows;
  for (const PprofView::ValueType& type : profile.value_types) grows.push_back(only_grows(type));

  const std::optional<StackTotals> before = std::exchange(before_, StackTotals(profile));
  if (!before) return std::nullopt;
  const StackTotals& totals = *before_;
  const bool subtracts = !has_restarted(grows, *before, totals);

  Excerpt excerpt(profile);
  std::vector<int64_t> values;
  for (size_t stack = 0; stack < totals.size(); ++stack) {
    const PprofView::Sample& sample = profile.samples[totals.first_sample(stack)];
    values.assign(totals.values_of(stack).begin(), totals.values_of(stack).end());
    const auto earlier = subtracts ? before->find(sample.hash) : std::span<const int64_t>();
    for (size_t i = 0; i < std::min(values.size(), earlier.size()); ++i)
      if (grows[i]) values[i] = growth(earlier[i], values[i]);
    const bool is_unchanged = std::ranges::all_of(values, [](int64_t value) { return value == 0; });
    if (!is_unchanged) excerpt.add(sample, values);
  }
  TRY(auto packed, net::pack_body("gzip", excerpt.finish(), compression_level));
  return packed;
}

}  // namespace alloy::pyroscope::scrape
