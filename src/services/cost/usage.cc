// Finds the selectors of a query. Whatever it can't prove to be a plain sum needs each series.
#include "services/cost/usage.h"

#include <algorithm>
#include <array>
#include <ranges>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "signals/metrics/query_reader.h"
#include "text/evaluation_budget.h"

namespace alloy::cost {
namespace {

// This word takes the place of each variable of Grafana.
constexpr std::string_view variable_word = "__variable__";
constexpr size_t query_bytes_max = 64 << 10;
// A query's range must cover two results of prometheus.aggregate, plus their delay.
constexpr Duration range_min = 5min;
// The offset covers the default aggregation interval, a scrape interval and `max_delay`.
constexpr Duration offset_min = 3min;
constexpr std::array<std::string_view, 3> rate_functions = {"rate", "irate", "increase"};
// These functions give the same result before or after a sum, even when series come and go. The
// empty name stands for plain parentheses.
constexpr std::array<std::string_view, 3> linear_functions = {"", "histogram_count",
                                                              "histogram_sum"};

// Returns the length of $name, ${name:format} or [[name]] at the front, or 0.
size_t variable_size(std::string_view text) {
  const auto end_of_name = [&](size_t place, std::string_view also) {
    while (place < text.size() &&
           (ascii::is_letter_or_digit(text[place]) || also.contains(text[place])))
      ++place;
    return place;
  };
  if (text.starts_with("${") || (text.starts_with("[[") && !text.starts_with("[[:"))) {
    const std::string_view close = text.front() == '$' ? "}" : "]]";
    const size_t end = end_of_name(2, "_:.-");
    return text.substr(end).starts_with(close) ? end + close.size() : 0;
  }
  const size_t end = text.starts_with('$') ? end_of_name(1, "_") : 0;
  return end > 1 ? end : 0;
}

std::string without_variables(std::string_view text) {
  std::string plain;
  while (!text.empty()) {
    const size_t size = variable_size(text);
    plain += size > 0 ? variable_word : text.substr(0, 1);
    text.remove_prefix(std::max<size_t>(size, 1));
  }
  return plain;
}

Result<Matcher> compile_matcher(const QueryToken::Matcher& written) {
  const auto index = std::ranges::find(operations, written.operation) - operations.begin();
  if (index == std::ssize(operations))
    return fail("unknown operator " + quote_abridged(written.operation));
  Matcher matcher{written.name, static_cast<LogSelector::Operation>(index), written.value, {}};
  if (written.operation.ends_with('~')) {
    TRY(matcher.expression, RegularExpression::create(written.value));
  }
  return matcher;
}

// Returns the selector's matchers, plus one for the name of the metric.
std::vector<QueryToken::Matcher> all_matchers(const QueryToken& selector) {
  std::vector<QueryToken::Matcher> all = selector.matchers;
  const std::string label(metric_name_label);
  for (QueryToken::Matcher& each : all)
    if (each.operation.empty() && each.written_name != each.name)
      each = {{}, label, "=", each.name};
  if (!selector.name.empty()) all.insert(all.begin(), {{}, label, "=", std::string(selector.name)});
  return all;
}

Result<Use> use_of(const QueryToken& selector) {
  Use use;
  for (QueryToken::Matcher& written : all_matchers(selector)) {
    if (written.operation == "=~" && written.value == ".*") continue;
    const bool is_name = written.name == metric_name_label;
    const bool has_variable_label = written.name.contains(variable_word);
    use.selecting.emplace(has_variable_label ? variable_word : written.name);
    if (is_name && written.operation.starts_with('=')) {
      use.has_name = true;
      const Label name{metric_name_label, written.value};
      use.has_counter_name = has_counter_name({&name, 1});
      use.has_gauge_name = !use.has_counter_name && written.operation == "=" &&
                           !written.value.contains(variable_word);
      for (size_t at = 0; (at = written.value.find(variable_word, at)) != std::string::npos;) {
        written.value.replace(at, variable_word.size(), ".*");
        written.operation = "=~";
      }
    }
    if (has_variable_label || written.value.contains(variable_word)) continue;
    TRY(Matcher matcher, compile_matcher(written));
    use.matchers.push_back(std::move(matcher));
  }
  return use;
}

// Parses a by/without clause. Returns nothing if its labels depend on a Grafana variable.
std::optional<Grouping> grouping_of(const QueryToken* list) {
  std::vector<std::string> names;
  if (list == nullptr) return Grouping{.by = names, .without = {}};
  if (list->text.contains(variable_word) || list->text.contains('#')) return std::nullopt;
  for (const std::string_view name : split(list->text.substr(list->name.size()), ','))
    names.emplace_back(trim(name, " \t\r\n()\"'`"));
  if (ascii::lower(list->name) == "by") return Grouping{.by = names, .without = {}};
  return Grouping{.by = {}, .without = names};
}

// A duration given by a Grafana variable is assumed to be long enough.
bool is_shorter(std::string_view written, Duration limit) {
  std::string length(written);
  if (!length.empty() && ascii::is_digit(length.back())) length += 's';
  return parse_duration(length).value_or(limit) < limit;
}

// Follows each selector outwards through its parentheses, to see whether it is summed.
class UseFinder {
 public:
  explicit UseFinder(std::vector<QueryToken> tokens) : tokens_(std::move(tokens)) {}

  Result<std::vector<Use>> find() {
    for (; place_ < tokens_.size(); ++place_) TRY(step(tokens_[place_]));
    if (frames_.size() > 1) return fail("unclosed left parenthesis");
    return std::move(uses_);
  }
  // compares() and has_unknown_metric() are only valid after find().
  bool compares() const { return has("<") || has(">"); }
  bool has_unknown_metric() const { return has_unknown_metric_; }

 private:
  struct Frame {
    std::string function;
    const QueryToken* list = nullptr;
    std::optional<size_t> use = {};  // The index of the selector that is the sole operand, if any.
    bool has_operand = false;
    bool is_linear = true;
  };

  // An index before the first token has wrapped around, so it is out of range too.
  const QueryToken* token_at(size_t place, QueryToken::Kind kind) const {
    return place < tokens_.size() && tokens_[place].kind == kind ? &tokens_[place] : nullptr;
  }
  const QueryToken* grouping_at(size_t place) const {
    const QueryToken* const list = token_at(place, QueryToken::Kind::label_list);
    const std::string word = list != nullptr ? ascii::lower(list->name) : "";
    return word == "by" || word == "without" ? list : nullptr;
  }
  bool has(std::string_view text) const {
    return std::ranges::any_of(tokens_, [&](const QueryToken& token) {
      return token.kind != QueryToken::Kind::selector && ascii::lower(token.text) == text;
    });
  }
  void add_operand(std::optional<size_t> use) {
    Frame& frame = frames_.back();
    frame.use = std::exchange(frame.has_operand, true) ? std::nullopt : use;
  }
  Result<> step(const QueryToken& token);
  Result<> add_selector(const QueryToken& token);
  void close();

  const std::vector<QueryToken> tokens_;
  size_t place_ = 0;
  std::vector<Frame> frames_ = std::vector<Frame>(1);
  std::vector<Use> uses_;
  bool has_unknown_metric_ = false;
};

Result<> UseFinder::step(const QueryToken& token) {
  using enum QueryToken::Kind;
  if (token.kind == selector) return add_selector(token);
  if (token.text == "(") {
    const QueryToken* const list = grouping_at(place_ - 1);
    const QueryToken* const name = token_at(place_ - (list != nullptr ? 2 : 1), word);
    frames_.push_back({name != nullptr ? ascii::lower(name->text) : "", list});
  } else if (token.text == ")") {
    if (frames_.size() == 1) return fail("unexpected right parenthesis");
    close();
  } else if (token.text == "," && frames_.back().function == "label_values") {
    // This function of Grafana lists the values of the label that follows.
    if (++place_ == tokens_.size() || !frames_.back().use) return {};
    Use& use = uses_.back();
    use.selecting.emplace(trim(tokens_[place_].text, "\""));
    use.sum = grouping_of(nullptr);
    use.reads_values = false;
  } else if (token.kind == sign) {
    frames_.back().is_linear &=
        token.text == "*" || (token.text == "/" && frames_.back().has_operand);
  }
  return {};
}

Result<> UseFinder::add_selector(const QueryToken& token) {
  const QueryToken* const range = token_at(place_ + 1, QueryToken::Kind::range);
  TRY(Use use, use_of(token));
  const auto is_any_name = [](const Matcher& each) {
    return each.label == metric_name_label && each.value == ".*";
  };
  if (std::ranges::any_of(use.matchers, is_any_name)) {
    // A lone Grafana variable is assumed to be a number if it follows an operand or is the first of
    // several arguments.
    const bool is_parameter = place_ + 1 < tokens_.size() && tokens_[place_ + 1].text == ",";
    has_unknown_metric_ |= token.text != variable_word || range != nullptr ||
                           (!frames_.back().has_operand && !is_parameter);
    return {};
  }
  if (range != nullptr) {
    use.has_short_range =
        is_shorter(trim(range->text.substr(0, range->text.find(':')), "[] "), range_min);
  }
  const size_t next = place_ + (range != nullptr ? 2 : 1);
  use.has_offset = next + 1 < tokens_.size() && tokens_[next].text == "offset" &&
                   tokens_[next + 1].text != "-" && !is_shorter(tokens_[next + 1].text, offset_min);
  add_operand(uses_.size());
  uses_.push_back(std::move(use));
  return {};
}

void UseFinder::close() {
  const Frame frame = std::move(frames_.back());
  frames_.pop_back();
  if (!frame.has_operand && frame.function.empty()) return;
  if (!frame.use || !frame.is_linear) return add_operand({});
  Use& use = uses_[*frame.use];
  const bool is_rate = contains(rate_functions, frame.function);
  const bool is_absent = frame.function.starts_with("absent");
  const auto is_for_histograms = [](const Frame& outer) {
    return outer.function.starts_with("histogram_");
  };
  const auto ignores_scale = [&](const Frame& outer) {
    return is_for_histograms(outer) && !contains(linear_functions, outer.function);
  };
  if (is_rate && use.reads_values && has_time_for(frames_.size())) {
    use.takes_rate = true;
    use.takes_irate = frame.function == "irate";
    use.reads_increase = std::ranges::none_of(frames_, is_for_histograms);
    use.feels_lag = !use.has_offset && std::ranges::none_of(frames_, ignores_scale);
  }
  if (is_rate || is_absent) use.reads_values = false;
  if (is_absent || frame.function == "sum")
    use.sum = grouping_of(frame.list != nullptr ? frame.list : grouping_at(place_ + 1));
  add_operand(is_rate || contains(linear_functions, frame.function) ? frame.use : std::nullopt);
}

// Loki makes a series of each stream, and of each set of attributes in it. Merging some of them
// changes nothing only if the function around them would merge them in the same way.
class StreamCheck {
 public:
  // `tokens` are those of a LogQL query, and belong to the caller.
  explicit StreamCheck(std::span<const QueryToken> tokens) : tokens_(tokens) {}

  bool needs_single_streams() const {
    std::vector<size_t> opened;
    for (size_t place = 0; place < tokens_.size(); ++place) {
      if (at(place) == "(") opened.push_back(place);
      if (at(place) != ")" || opened.empty()) continue;
      const size_t name = opened.back() - 1;
      opened.pop_back();
      const auto is_variable = [](const QueryToken& one) { return one.text == variable_word; };
      if (at(name) == "by" &&
          (!has_time_for(place - name) ||
           std::ranges::any_of(tokens_.subspan(name, place - name), is_variable)))
        return true;
      if (makes_series(at(name)) && !is_merged(name, place + 1)) return true;
    }
    return false;
  }

 private:
  // An index before the first token has wrapped around, so it is out of range too.
  std::string at(size_t place) const {
    return place < tokens_.size() ? ascii::lower(tokens_[place].text) : "";
  }
  static bool makes_series(std::string_view function) {
    return function == "rate" || function == "bytes_rate" || function == "rate_counter" ||
           (function.ends_with("_over_time") && function != "absent_over_time");
  }
  static std::string_view merger_of(std::string_view function) {
    constexpr std::array<std::string_view, 5> adding = {"rate", "bytes_rate", "count_over_time",
                                                        "bytes_over_time", "sum_over_time"};
    if (function == "max_over_time" || function == "min_over_time") return function.substr(0, 3);
    return contains(adding, function) ? "sum" : "no function";
  }
  // `after` is the index of the token after the function's arguments.
  bool is_merged(size_t name, size_t after) const {
    if (at(after) == "by" || at(after) == "without") return at(after) == "by";
    while (at(after) == "*" || at(after) == "/") after += 2;
    if (at(name - 1) != "(" || at(after) != ")" || at(after + 1) == "without") return false;
    size_t outer = name - 2;
    if (at(outer) == ")") {
      while (outer < tokens_.size() && at(outer) != "(") --outer;
      if (at(outer - 1) != "by") return false;
      outer -= 2;
    }
    return at(outer) == merger_of(at(name));
  }

  const std::span<const QueryToken> tokens_;
};

Result<std::vector<QueryToken>> tokens_of_query(std::string_view text, QueryLanguage language) {
  std::vector<QueryToken> tokens;
  while (!text.empty()) {
    TRY(QueryToken token, take_query_token(text, language));
    if (token.kind != QueryToken::Kind::blank) tokens.push_back(std::move(token));
  }
  return tokens;
}

}  // namespace

Result<> Usage::add_query(Query query) {
  if (query.text.size() > query_bytes_max) return fail("the query is longer than 64 KiB");
  const std::string plain = without_variables(query.text);
  TRY(auto tokens, tokens_of_query(plain, QueryLanguage::promql));
  query.may_be_promql &= !contains(tokens, std::string_view("|"), &QueryToken::text);
  if (query.may_be_logql || !query.may_be_promql) {
    TRY(auto as_logql, tokens_of_query(plain, QueryLanguage::logql));
    query.needs_single_streams = StreamCheck(as_logql).needs_single_streams();
    if (!query.may_be_promql) tokens = std::move(as_logql);
  }
  size_t bytes = sizeof query + query.name.size() + query.place.size() + 4 * plain.size();
  for (const QueryToken& token : tokens)
    if (token.kind == QueryToken::Kind::selector)
      bytes += 2 * (sizeof(Use) + (token.matchers.size() + 1) * sizeof(Matcher));
  EvaluationBudget* const budget = ThreadBudget::current();
  if (budget != nullptr && !budget->take_bytes(bytes)) return fail(budget->refusal());
  UseFinder finder(std::move(tokens));
  TRY(std::vector<Use> found, finder.find());
  // Each aggregated series has its own lag, so even a ratio of two rates is wrong.
  const bool needs_true_rate =
      query.kind == recording_rule || query.has_outer_condition || finder.compares();
  for (Use& use : found) {
    use.query = queries.size();
    use.group = query.has_outer_condition ? query.first_of_alert : use.query;
    use.needs_true_rate = needs_true_rate;
    uses.push_back(std::move(use));
  }
  queries.push_back(std::move(query));
  if (finder.has_unknown_metric()) return fail("a variable chooses the metric");
  return {};
}

bool Usage::may_be_gauge(std::string_view metric) const {
  const Label label{metric_name_label, metric};
  const auto known = misleading_names.find(metric);
  if (known == misleading_names.end()) return !has_counter_name({&label, 1});
  return known->second || has_counter_name({&label, 1});
}

void Usage::correct_types(MisleadingNames names) {
  misleading_names = std::move(names);
  for (Use& use : uses) {
    if (!use.has_name) continue;
    const auto exact = std::ranges::find_if(use.matchers, [](const Matcher& each) {
      return each.label == metric_name_label && each.operation == LogSelector::Operation::equal;
    });
    const auto is_read_counter = [&](std::string_view name) {
      const Label label{metric_name_label, name};
      return !has_counter_name({&label, 1}) && use.accepts_name(name);
    };
    if (exact == use.matchers.end()) {
      use.has_counter_name |=
          std::ranges::any_of(std::views::keys(misleading_names), is_read_counter);
    } else if (const auto known = misleading_names.find(exact->value);
               known != misleading_names.end()) {
      std::swap(use.has_counter_name, use.has_gauge_name);
      if (known->second) use.has_counter_name = use.has_gauge_name = true;
    }
  }
}

bool Usage::may_read(const Use& use, Signal signal) const {
  if (signal == Signal::metrics) return queries[use.query].may_be_promql;
  return signal == Signal::logs && queries[use.query].may_be_logql && !use.has_name;
}

std::optional<std::string> Use::objection(std::string_view label) const {
  if (selecting.contains(label)) return "needs the label " + quote_abridged(label);
  if (selecting.contains(variable_word)) return "selects by labels that a variable chooses";
  if (!sum) return "needs the single series, not only their sum";
  if (sum->keeps(label)) return "groups by " + quote_abridged(label);
  return std::nullopt;
}

std::optional<std::string> Use::objection_to_totals() const {
  if (reads_values && has_counter_name) return "reads a counter's value, but totals begin at zero";
  if (reads_increase && has_gauge_name)
    return R"(reads it as a counter, so the rule needs type = "counter")";
  if (has_short_range) return "has a range below 5m, too short for a result per minute";
  if (takes_irate) return "takes irate, whose peaks a result per minute flattens";
  if (needs_true_rate && feels_lag)
    return "records a rate or compares it, which needs offset 3m, since totals lag";
  return std::nullopt;
}

bool Use::accepts_name(std::string_view name) const {
  return has_time_for(matchers.size()) &&
         std::ranges::all_of(matchers, [&](const Matcher& matcher) {
           return matcher.label != metric_name_label || matcher.accepts(name);
         });
}

Result<Matchers> parse_selector(std::string_view text) {
  const auto plain = SeriesSelector::parse(text);
  if (plain) return plain->matchers();
  const auto tokens = tokens_of_query(text, QueryLanguage::promql);
  if (!tokens || tokens->size() != 1 || tokens->front().kind != QueryToken::Kind::selector)
    return std::unexpected(plain.error());
  Matchers matchers;
  for (const QueryToken::Matcher& written : all_matchers(tokens->front())) {
    if (written.operation.empty()) return std::unexpected(plain.error());
    TRY(Matcher matcher, compile_matcher(written));
    matchers.push_back(std::move(matcher));
  }
  return matchers;
}

bool has_time_for(size_t steps) {
  EvaluationBudget* const budget = ThreadBudget::current();
  return budget == nullptr || budget->pass_time(steps + 1);
}

}  // namespace alloy::cost
