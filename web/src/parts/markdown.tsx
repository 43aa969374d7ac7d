// Shows Markdown as elements. No HTML is inserted, so the content policy of the pages holds here too.
import { Lexer, type MarkedToken, type Token, type Tokens } from 'marked';
import { type ComponentChildren, h } from 'preact';

/** Turns the target of a link into an address, or into nothing if it can't be followed from here. */
export type Resolve = (target: string) => string | undefined;

/** Returns the name by which links refer to a heading. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\w\- ]/g, '')
    .trim()
    .replaceAll(' ', '-');

function Table({ of, resolve }: { of: Tokens.Table; resolve: Resolve }) {
  const cells = (tag: string, row: Tokens.TableCell[]) =>
    h('tr', null, ...row.map((cell) => h(tag, null, show(cell.tokens, resolve))));
  return (
    <div class="scroll">
      <table>
        <thead>{cells('th', of.header)}</thead>
        <tbody>{of.rows.map((row) => cells('td', row))}</tbody>
      </table>
    </div>
  );
}

function showOne(token: MarkedToken, resolve: Resolve): ComponentChildren {
  const inside = 'tokens' in token && token.tokens && show(token.tokens, resolve);
  switch (token.type) {
    case 'heading':
      return h(`h${token.depth}`, { id: anchorOf(token.text) }, inside);
    case 'paragraph':
      return <p>{inside}</p>;
    case 'blockquote':
    case 'strong':
    case 'em':
      return h(token.type, null, inside);
    case 'list':
      return h(token.ordered ? 'ol' : 'ul', null, show(token.items, resolve));
    case 'list_item':
      return <li>{inside}</li>;
    case 'table':
      return <Table of={token} resolve={resolve} />;
    case 'code':
      return <pre>{token.text}</pre>;
    case 'codespan':
      return <code>{token.text}</code>;
    case 'link': {
      const href = resolve(token.href);
      return href ? (
        <a href={href} rel="noreferrer">
          {inside}
        </a>
      ) : (
        inside
      );
    }
    case 'html':
      return token.text.startsWith('<!--') ? null : token.text;
    case 'text':
    case 'escape':
      return inside || token.text;
    default:
      return null;
  }
}

function show(tokens: Token[], resolve: Resolve): ComponentChildren[] {
  return tokens.map((token) => showOne(token as MarkedToken, resolve));
}

export function Markdown({ text, resolve }: { text: string; resolve: Resolve }) {
  return <article class="manual">{show(Lexer.lex(text), resolve)}</article>;
}
