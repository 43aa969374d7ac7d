#include "services/graphql/playground.h"

namespace alloy::graphql {
namespace {

using net::ServerRequest;
using net::ServerResponse;

// Forbids other origins, inline scripts and styles, and embedding in a frame.
constexpr std::string_view policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

constexpr std::string_view page = R"(<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>GraphQL playground</title>
<link rel="stylesheet" href="playground.css">
<script src="playground.js" defer></script>
</head>
<body>
<h1>GraphQL playground</h1>
<main>
<form id="question">
<label for="query">Query</label>
<textarea id="query" spellcheck="false" autofocus>{
  alloy { version isReady }
  components { id health { message } }
}</textarea>
<label for="variables">Variables, as JSON</label>
<textarea id="variables" spellcheck="false" placeholder='{"id": "..."}'></textarea>
<button title="Ctrl+Enter">Run</button>
</form>
<section aria-live="polite">
<h2 id="status">Answer</h2>
<pre id="answer" tabindex="0"></pre>
</section>
<section>
<h2>What can be asked for</h2>
<dl id="types"></dl>
</section>
</main>
</body>
</html>
)";

constexpr std::string_view style = R"(
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
body { margin: 1rem; }
h1 { font-size: 1.25rem; }
h2, label { display: block; font-size: 1rem; font-weight: 600; margin: .5rem 0; }
main {
  display: grid;
  gap: 1rem;
  grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr));
}
textarea, pre { box-sizing: border-box; font: 14px/1.5 ui-monospace, monospace; width: 100%; }
textarea { min-height: 4rem; padding: .5rem; resize: vertical; }
#query { min-height: 14rem; }
pre { margin: 0; overflow-wrap: anywhere; white-space: pre-wrap; }
button { font: inherit; margin-top: .5rem; padding: .25rem 1.5rem; }
dt { font-weight: 600; }
dd { margin: 0 0 .25rem 1rem; }
)";

// The script shows responses only as text.
constexpr std::string_view script = R"("use strict";
const element = (id) => document.getElementById(id);

async function ask(question) {
  const response = await fetch("../graphql", {
    method: "POST",
    headers: { "Content-Type": "application/json", Accept: "application/json" },
    body: JSON.stringify(question),
  });
  const text = await response.text();
  try {
    return { status: response.status, answer: JSON.parse(text) };
  } catch {
    throw new Error(`${response.status}: ${text}`);
  }
}

async function run() {
  const variables = element("variables").value.trim();
  try {
    const question = { query: element("query").value };
    if (variables !== "") question.variables = JSON.parse(variables);
    const { status, answer } = await ask(question);
    const isFine = status === 200 && answer.errors === undefined;
    element("status").textContent = isFine ? "Answer" : `Answer with errors (${status})`;
    element("answer").textContent = JSON.stringify(answer, null, 2);
  } catch (error) {
    element("status").textContent = "No answer";
    element("answer").textContent = String(error);
  }
}

function add(parent, kind, text) {
  const child = document.createElement(kind);
  child.textContent = text;
  parent.append(child);
}

function nameOf(type) {
  if (type.kind === "NON_NULL") return `${nameOf(type.ofType)}!`;
  return type.kind === "LIST" ? `[${nameOf(type.ofType)}]` : type.name;
}

async function describe() {
  const type = "kind name ofType { kind name ofType { kind name ofType { kind name } } }";
  const { answer } = await ask({
    query: `{ __schema { types { kind name fields {
      name description args { name type { ${type} } } type { ${type} } } } } }`,
  });
  for (const shown of answer.data.__schema.types) {
    if (shown.kind !== "OBJECT" || shown.name.startsWith("__")) continue;
    add(element("types"), "dt", shown.name);
    for (const field of shown.fields) {
      const inputs = field.args.map((input) => `${input.name}: ${nameOf(input.type)}`).join(", ");
      const call = inputs === "" ? field.name : `${field.name}(${inputs})`;
      add(element("types"), "dd", `${call}: ${nameOf(field.type)}  # ${field.description}`);
    }
  }
}

element("question").addEventListener("submit", (event) => {
  event.preventDefault();
  run();
});
element("question").addEventListener("keydown", (event) => {
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) run();
});
describe().catch((error) => add(element("types"), "dt", String(error)));
)";

void add_file(HttpRouter& router, std::string path, std::string_view content,
              std::string_view type) {
  router.add(
      std::move(path),
      [content, type](ServerRequest) {
        return ready(ServerResponse{.headers = {{"Content-Type", std::string(type)},
                                                {"Cache-Control", "no-cache"},
                                                {"Content-Security-Policy", std::string(policy)},
                                                {"X-Content-Type-Options", "nosniff"},
                                                {"Referrer-Policy", "no-referrer"}},
                                    .body = std::string(content),
                                    .compress = true});
      },
      {"GET", "HEAD"});
}

}  // namespace

void add_playground_routes(HttpRouter& router, const std::string& path) {
  add_file(router, path, page, "text/html; charset=utf-8");
  add_file(router, path + ".css", style, "text/css; charset=utf-8");
  add_file(router, path + ".js", script, "text/javascript; charset=utf-8");
}

}  // namespace alloy::graphql
