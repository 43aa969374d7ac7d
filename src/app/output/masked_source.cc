#include "app/output/masked_source.h"

#include <algorithm>
#include <optional>
#include <set>
#include <unordered_set>
#include <vector>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/formats/private_key_text.h"
#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "runtime/graph/model.h"
#include "schema/hidden.h"
#include "syntax/literal.h"
#include "syntax/parser.h"
#include "syntax/parts.h"
#include "syntax/printer.h"

namespace alloy::app {
namespace {

using syntax::BlockStatement;
using syntax::Expression;
using syntax::Span;

// Finds the string literals of an expression.
void find_strings(const Expression& expression, std::vector<Span>& found) {
  const auto* literal = syntax::as<syntax::LiteralExpression>(expression);
  if (literal != nullptr && literal->literal_kind == syntax::TokenKind::string)
    found.push_back(literal->span());
  for (const Expression* part : syntax::parts_of(expression)) find_strings(*part, found);
}

using Expressions = std::unordered_set<const Expression*>;

// Adds the expression and those of its parts that have an object in them. An object from which only
// a member is taken doesn't count.
void find_object_holders(const Expression& expression, Expressions& holders) {
  bool has_object = syntax::as<syntax::ObjectExpression>(expression) != nullptr;
  for (const Expression* part : syntax::parts_of(expression)) {
    find_object_holders(*part, holders);
    has_object |= holders.contains(part);
  }
  if (has_object && syntax::as<syntax::IndexExpression>(expression) == nullptr &&
      syntax::as<syntax::AccessExpression>(expression) == nullptr)
    holders.insert(&expression);
}

// Returns the schema of blocks of this type, or null if the type is no block.
const Schema* block_schema(const MemberType& type) {
  const MemberType* inner = &type;
  while (inner->kind == MemberKind::list || inner->kind == MemberKind::optional)
    inner = inner->element;
  return inner->kind == MemberKind::structure ? &inner->schema() : nullptr;
}

const Field* find_field(std::span<const Field> fields, std::string_view name) {
  for (const Field& field : fields) {
    if (field.kind == FieldKind::inlined) {
      if (const Field* found = find_field(field.inlined_fields, name)) return found;
    } else if (field.kind == FieldKind::one_of) {
      if (!name.starts_with(field.name) || name.size() <= field.name.size()) continue;
      const Schema* choice = block_schema(*field.type);
      if (choice == nullptr) continue;
      if (const Field* found = find_field(choice->fields, name.substr(field.name.size() + 1)))
        return found;
    } else if (field.kind != FieldKind::label && field.name == name) {
      return &field;
    }
  }
  return nullptr;
}

// Decides whether the line ends in a masked text are kept.
enum class LineBreaks : unsigned char { kept, joined };

std::string line_ends_of(std::string_view text, LineBreaks lines) {
  const auto count = lines == LineBreaks::kept ? std::ranges::count(text, '\n') : 0;
  return std::string(static_cast<size_t>(count), '\n');
}

class Masker {
 public:
  // The file must outlive this object.
  Masker(const syntax::FilePointer& file, const FindSchema& find_schema)
      : text_(file->source()->text), find_schema_(find_schema) {
    runtime::Model::of(runtime::statements_of(file->body(), file))
        ->for_each_block([this](const auto&, const runtime::ModelBlock& block) { add(block); });
  }

  std::string apply(LineBreaks lines) {
    std::string text(text_);
    std::vector<std::pair<Span, Secrecy>> all;
    for (const Span& span : found_) all.emplace_back(span, Secrecy::whole);
    for (const Span& span : urls_) all.emplace_back(span, Secrecy::url);
    // A string that was found twice is masked as a whole.
    const auto offset = [](const auto& one) { return one.first.start.offset; };
    std::ranges::sort(all, std::greater(), [&](const auto& one) {
      return std::pair(offset(one), one.second == Secrecy::whole);
    });
    all.erase(std::ranges::unique(all, {}, offset).begin(), all.end());
    for (const auto& [span, secrecy] : all) {
      const size_t size = span.end.offset + 1 - span.start.offset;
      const std::string secret = text.substr(span.start.offset, size);
      text.replace(span.start.offset, size,
                   secrecy == Secrecy::url
                       ? secret.substr(0, 1) + hide_address_secrets(secret.substr(1))
                       : "\"(secret)\"" + line_ends_of(secret, lines));
    }
    return hide_url_credentials(std::move(text));
  }

  // Every character stays in its column, since messages point at columns.
  void put_stars(std::string& text) const {
    std::vector<Span> hidden = found_;
    // A URL without a scheme is hidden now, since later steps wouldn't recognise it.
    std::ranges::copy_if(urls_, std::back_inserter(hidden), [this](const Span& span) {
      const std::string url(content_of(span));
      return (!url.contains("://") && url.contains('@')) ||
             hide_address_secrets(url) != hide_url_secrets(url);
    });
    for (const auto& [start, end] : hidden)
      for (size_t at = start.offset + 1; at < end.offset; ++at)
        if (text[at] != '\n') text[at] = '*';
  }

 private:
  std::string_view content_of(const Span& string) const {
    return text_.substr(string.start.offset + 1, string.end.offset - string.start.offset - 1);
  }

  void add(const runtime::ModelBlock& block) {
    using enum runtime::BlockKind;
    const BlockStatement& text = *block.statement;
    if (block.kind == foreach) return walk_foreach(text.body);
    if (block.kind != declare && block.kind != local)
      walk(text.body, block.kind == custom ? nullptr : find_schema_(text.name));
  }

  void walk_foreach(syntax::Body body) {
    const BlockStatement* const in_model = runtime::template_in(body);
    for (const auto* statement : body) {
      if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
        if (attribute->name.name == "collection") mask(*attribute->value);
      } else if (const auto* block = syntax::as<BlockStatement>(*statement)) {
        if (block != in_model) walk(block->body, nullptr);
      }
    }
  }

  void walk(syntax::Body body, const Schema* schema) {
    for (const auto* statement : body) {
      if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
        const Field* field = schema ? find_field(schema->fields, attribute->name.name) : nullptr;
        const auto* literal = syntax::as<syntax::LiteralExpression>(*attribute->value);
        if (field == nullptr || may_be_secret(*field) ||
            (literal != nullptr && contains_private_key(literal->text))) {
          mask(*attribute->value);
          // A password of digits may lack its quotation marks.
          if (field != nullptr && literal != nullptr &&
              literal->literal_kind == syntax::TokenKind::number && literal->text.size() >= 4)
            found_.push_back(literal->span());
        } else if (field->secrecy == Secrecy::url ||
                   (literal != nullptr && is_login_without_scheme(field->name, literal->text))) {
          mask_url(*attribute->value);
        } else if (const CredentialTest test = credential_test_of(*field)) {
          mask_credentials(*attribute->value, test);
        }
        mask_declared_secrets(*attribute->value);
        Expressions object_holders;
        find_object_holders(*attribute->value, object_holders);
        mask_composed_urls(*attribute->value, object_holders);
      } else if (const auto* block = syntax::as<BlockStatement>(*statement)) {
        const Field* field = schema ? find_field(schema->fields, block->name) : nullptr;
        const bool is_known = field != nullptr && field->secrecy == Secrecy::none;
        walk(block->body, is_known ? block_schema(*field->type) : nullptr);
      }
    }
  }

  void mask(const Expression& expression) { find_strings(expression, found_); }

  void mask_declared_secrets(const Expression& expression) {
    const auto* call = syntax::as<syntax::CallExpression>(expression);
    const auto* name = call ? syntax::as<syntax::IdentifierExpression>(*call->value) : nullptr;
    if (name != nullptr && name->identifier.name == "to_secret") return mask(expression);
    for (const Expression* part : syntax::parts_of(expression)) mask_declared_secrets(*part);
  }

  // A password may only be recognisable in the whole URL, so all its parts are judged together.
  void mask_composed_urls(const Expression& expression, const Expressions& object_holders) {
    const bool composes = syntax::as<syntax::BinaryExpression>(expression) != nullptr ||
                          syntax::as<syntax::CallExpression>(expression) != nullptr;
    if (!composes || object_holders.contains(&expression)) {
      for (const Expression* part : syntax::parts_of(expression))
        mask_composed_urls(*part, object_holders);
      return;
    }
    std::vector<Span> parts;
    find_strings(expression, parts);
    std::string joined;
    for (const Span& part : parts) joined += content_of(part);
    if (parts.size() > 1 && hide_url_credentials(joined) != joined) mask(expression);
  }

  // Any part of a URL that is put together may be its password or key.
  void mask_url(const Expression& expression) {
    std::vector<Span> parts;
    find_strings(expression, parts);
    const bool is_whole =
        parts.size() <= 1 || syntax::as<syntax::ArrayExpression>(expression) != nullptr;
    std::ranges::copy(parts, std::back_inserter(is_whole ? urls_ : found_));
  }

  void mask_credentials(const Expression& expression, CredentialTest is_credential) {
    // A list should only have header names, but may contain whole headers by mistake.
    if (syntax::as<syntax::ArrayExpression>(expression) != nullptr) {
      const auto has_value = [this](const Span& string) {
        return content_of(string).find_first_of(":=") != std::string_view::npos;
      };
      for (const Expression* element : syntax::parts_of(expression)) {
        std::vector<Span> parts;
        find_strings(*element, parts);
        if (std::ranges::any_of(parts, has_value)) mask(*element);
      }
      return;
    }
    const auto* by_name = syntax::as<syntax::ObjectExpression>(expression);
    if (by_name == nullptr) return mask(expression);
    for (const syntax::ObjectField& each : by_name->fields)
      if (is_credential(each.name.name) || each.name.name.contains('\\')) mask(*each.value);
  }

  const std::string_view text_;
  const FindSchema& find_schema_;
  std::vector<Span> found_;
  std::vector<Span> urls_;
};

// A comment may contain anything, usually an older version of the configuration with its secrets.
std::string without_comments(const syntax::File& file, LineBreaks lines) {
  const std::string& text = file.source()->text;
  std::string out;
  size_t copied = 0;
  for (const syntax::CommentGroup group : file.comments()) {
    for (const syntax::Comment& comment : group) {
      const size_t begin = comment.position.offset;
      const bool is_block = comment.text.starts_with("/*");
      const size_t end = is_block ? text.find("*/", begin + 2) + 2 : text.find('\n', begin);
      out.append(text, copied, begin - copied) += ' ';
      copied = std::min(end, text.size());
      out += line_ends_of(std::string_view(text).substr(begin, copied - begin), lines);
    }
  }
  return out.append(text, copied);
}

// Returns the masked text, or nothing if it can't be parsed.
std::optional<std::string> mask(const syntax::SourcePointer& source, const FindSchema& find_schema,
                                LineBreaks lines) {
  const auto commented = syntax::parse_file(source);
  if (!commented) return std::nullopt;
  const auto file = syntax::parse_file(source->name, without_comments(**commented, lines));
  if (!file) return std::nullopt;
  return Masker(*file, find_schema).apply(lines);
}

// Finds secrets only by argument names, also in comments, which often have an old secret.
class ExcerptMasker {
 public:
  ExcerptMasker(std::string& text, const FindSchema& find_schema)
      : text_(text), find_schema_(find_schema) {}

  void run() {
    for (size_t at = 0; at < text_.size();) {
      const char c = text_[at];
      if (c == '"' || c == '`' || (c == '\'' && is_in_secret_ && !is_part_of_name(text_[at - 1]))) {
        at = take_string(at);
      } else if (is_part_of_name(c)) {
        at = take_name(at);
      } else {
        is_in_comment_ = c != '\n' && (is_in_comment_ || text_.compare(at, 2, "//") == 0);
        take_sign(c);
        ++at;
      }
    }
  }

  // Returns the words of secrets that lack their quotation marks or `=`, which messages may quote.
  std::set<std::string> take_quoted_words() { return std::move(quoted_words_); }

 private:
  static bool is_part_of_name(char c) {
    return ascii::is_letter_or_digit(c) || c == '_' || c == '.';
  }

  void set_name(std::string name) {
    name_ = std::move(name);
    is_secret_name_ =
        secret_names_.contains(name_) || carries_credentials(name_) || names_credentials(name_);
  }

  // A token hardly ever looks like a keyword, a small number or the path of an export.
  static bool reads_as_code(std::string_view name) {
    constexpr std::string_view keywords[] = {"else", "false", "for",  "if",
                                             "in",   "null",  "then", "true"};
    if (contains(keywords, name) || name.starts_with("locals.") || name.starts_with("argument."))
      return true;
    if (ascii::is_digit(name.front())) return name.size() < 4;
    const std::string_view kind = name.substr(0, name.find('.', name.find('.') + 1));
    return kind.contains('.') && ascii::lower(kind) == kind;
  }

  size_t take_unquoted_secret(size_t begin) {
    const size_t end = std::min(text_.find_first_of(" \t\r\n,)]}\"`", begin), text_.size());
    for (size_t at = begin, name = begin; at <= end; ++at) {
      if (at < end && is_part_of_name(text_[at])) continue;
      quoted_words_.emplace(text_, name, at - name);
      name = at + 1;
    }
    text_.replace(begin, end - begin, end - begin, '*');
    set_name("");
    last_sign_ = ' ';
    return end;
  }

  size_t take_name(size_t begin) {
    size_t end = begin;
    while (end < text_.size() && is_part_of_name(text_[end])) ++end;
    // A word directly after a name is treated as a value whose `=` is missing.
    is_in_secret_ |=
        !is_in_comment_ && last_sign_ == ' ' && !name_.contains('.') && is_secret_name_;
    const bool is_code = text_[end] == '(' || text_[end] == '[' ||
                         (begin > 0 && text_[begin] == '.') ||
                         reads_as_code(std::string_view(text_).substr(begin, end - begin));
    if (is_in_secret_ && !is_in_comment_ && !is_code) return take_unquoted_secret(begin);
    set_name(text_.substr(begin, end - begin));
    last_sign_ = ' ';
    is_in_secret_ |= name_ == "to_secret";
    if (name_.contains('.'))
      if (const Schema* schema = find_schema_(name_)) learn_names(*schema);
    return end;
  }

  size_t take_string(size_t begin) {
    const char quote = text_[begin];
    size_t end = begin + 1;
    while (end < text_.size() && text_[end] != quote && (quote == '`' || text_[end] != '\n'))
      end += quote == '"' && text_[end] == '\\' ? 2 : 1;
    end = std::min(end, text_.size());
    // Behind a name, a string is the label of a block, or a value whose `=` is missing.
    const size_t next = text_.find_first_not_of(" \t", end + 1);
    const bool is_label = name_.contains('.') || (next != std::string::npos && text_[next] == '{');
    const bool lacks_sign = last_sign_ == ' ' && !is_label && is_secret_name_;
    is_in_secret_ |= lacks_sign;
    set_name(text_.substr(begin + 1, end - begin - 1));
    // Without "=", the parser takes a secret for a block label, and its error quotes it in these
    // forms.
    if (lacks_sign && !is_in_comment_ && !name_.empty()) {
      const std::string escaped = alloy::quote(name_);
      quoted_words_.insert({escaped.substr(1, escaped.size() - 2), "`" + name_ + "`",
                            syntax::sanitize_identifier(name_)});
    }
    for (size_t at = begin + 1; is_in_secret_ && at < end; ++at)
      if (text_[at] != '\n') text_[at] = '*';
    last_sign_ = quote;
    return end < text_.size() && text_[end] == quote ? end + 1 : end;
  }

  // A value ends with its line, or with the comma behind it, unless a bracket is open.
  void take_sign(char c) {
    if (!is_in_secret_) {
      is_in_secret_ = (c == '=' || c == ':') && is_secret_name_;
    } else if (c == '(' || c == '[' || c == '{') {
      ++depth_;
    } else if (c == ')' || c == ']' || c == '}') {
      is_in_secret_ = depth_ > 0;
      depth_ -= is_in_secret_ ? 1 : 0;
    } else if (depth_ == 0 && (c == '\n' || c == ',') && last_sign_ != '+' && last_sign_ != '=') {
      is_in_secret_ = false;
    }
    if (c != ' ' && c != '\t' && c != '\r') last_sign_ = c;
  }

  void learn_names(const Schema& schema) {
    if (!learned_.insert(&schema).second) return;
    for (const Field& field : schema.fields) {
      if (field.kind == FieldKind::attribute) {
        if (may_be_secret(field)) secret_names_.insert(field.name);
      } else if (const Schema* inner = block_schema(*field.type)) {
        learn_names(*inner);
      }
    }
  }

  std::string& text_;
  const FindSchema& find_schema_;
  std::set<const Schema*> learned_;
  std::set<std::string_view> secret_names_;  // The schemas own these strings.
  std::string name_;                         // The last name or string that was scanned.
  std::set<std::string> quoted_words_;
  bool is_secret_name_ = false;
  bool is_in_secret_ = false;
  bool is_in_comment_ = false;
  size_t depth_ = 0;  // The number of open brackets in the secret.
  char last_sign_ = ' ';
};

constexpr std::string_view unreadable = "// This file can't be parsed.\n";

}  // namespace

std::function<void(std::string&)> masking_unquoted_secrets(
    std::span<const syntax::SourcePointer> sources, const FindSchema& find_schema) {
  std::set<std::string> names;
  for (const syntax::SourcePointer& source : sources) {
    std::string text = source->text;
    ExcerptMasker masker(text, find_schema);
    masker.run();
    names.merge(masker.take_quoted_words());
  }
  return [names = std::move(names)](std::string& message) {
    for (size_t begin = message.find('"'); begin != std::string::npos;) {
      const size_t end = message.find('"', ++begin);
      if (end != std::string::npos && names.contains(message.substr(begin, end - begin)))
        message.replace(begin, end - begin, end - begin, '*');
      begin = end;
    }
  };
}

void mask_messages(syntax::Diagnostics& diagnostics,
                   const std::function<void(std::string&)>& mask) {
  for (syntax::Diagnostic& each : diagnostics) {
    mask(each.message);
    std::ranges::for_each(each.notes, mask);
  }
}

std::string render_masked(const syntax::Diagnostics& diagnostics,
                          std::span<const syntax::SourcePointer> sources,
                          const FindSchema& find_schema, syntax::Colour colour) {
  std::vector<syntax::SourcePointer> shown;
  for (const syntax::SourcePointer& source : sources)
    shown.push_back(
        syntax::make_source(source->name, mask_for_excerpts(source->text, find_schema)));
  std::string text = syntax::render(diagnostics, shown, colour);
  masking_unquoted_secrets(sources, find_schema)(text);
  return text;
}

std::string mask_for_excerpts(std::string text, const FindSchema& find_schema) {
  const auto file = syntax::parse_file("", text);
  ExcerptMasker(text, find_schema).run();
  if (file) Masker(*file, find_schema).put_stars(text);
  return hide_url_secrets(std::move(text));
}

std::string mask_secrets_in_place(const syntax::SourcePointer& source,
                                  const FindSchema& find_schema) {
  return mask(source, find_schema, LineBreaks::kept).value_or(std::string(unreadable));
}

std::string mask_secrets(const syntax::SourcePointer& source, const FindSchema& find_schema) {
  auto masked = mask(source, find_schema, LineBreaks::joined);
  if (!masked) return std::string(unreadable);
  return syntax::format(syntax::make_source(source->name, *std::move(masked))).value_or("");
}

NamedTexts masked_sources(const std::vector<syntax::SourcePointer>& local,
                          const std::vector<syntax::SourcePointer>& remote,
                          const FindSchema& find_schema) {
  NamedTexts texts;
  for (const auto& source : local)
    texts.emplace_back(source->name.substr(source->name.rfind('/') + 1),
                       mask_secrets(source, find_schema));
  for (const auto& source : remote)
    texts.emplace_back("remote-config/remote.alloy", mask_secrets(source, find_schema));
  return texts;
}

}  // namespace alloy::app
