// Finds the errors in the texts of an editor: the same ones as `alloy validate --strict`.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "lsp/session.h"

namespace alloy::lsp {

class Diagnosis {
 public:
  // Gives the parameters of textDocument/publishDiagnostics.
  using Publish = std::function<void(const JsonValue& parameters, Scratch& scratch)>;

  Diagnosis(Session& session, Publish publish) : session_(session), publish_(std::move(publish)) {}

  // Schedules a check after the text has changed, which may affect its whole folder.
  void expire(const OpenText& text);
  void expire_all();
  bool has_work() const { return !expired_.empty(); }
  // Checks one folder again.
  void work();

 private:
  using List = std::vector<syntax::Diagnostic>;
  // A text as it was when its configuration could last be parsed, and what was found then.
  struct Judgement {
    TextPointer text;
    List found;
  };

  void judge(const Configuration& configuration, std::set<std::string>& shown);
  // Returns the diagnostics of a text that still apply while something in its configuration can't
  // be parsed.
  List remembered(const OpenText& text) const;
  void publish(const OpenText& text, const List& found);

  Session& session_;
  Publish publish_;
  std::set<std::string> expired_;  // Folders, or URIs of non-file texts, that need a new check.
  // The key is the folder; the value contains the texts with diagnostics.
  std::map<std::string, std::set<std::string>> published_;
  std::map<std::string, Judgement, std::less<>> judgements_;  // The key is the URI.
};

}  // namespace alloy::lsp
