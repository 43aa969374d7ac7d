// The manual of this very program, with search. Its pages are built in, so it needs no other server.
import { useEffect, useMemo } from 'preact/hooks';
import { address } from '../api';
import { State } from '../parts/basics';
import { anchorOf, Markdown } from '../parts/markdown';
import { usePlace } from '../router';

/** The name of the asset with all pages: {"docs/tutorial": text}. */
declare const manualAsset: string;

const pages = (await (await fetch(address(manualAsset))).json()) as Record<string, string>;
const resultsMax = 50;

const pathOf = (page: string) => `manual/${page === 'README' ? '' : page.replace(/^docs\//, '')}`;

/** Links between pages are relative to their files. Other files of the project aren't built in. */
function resolve(page: string, target: string): string | undefined {
  if (/^https?:/.test(target)) return target;
  const url = new URL(target, `https://manual/${page}.md`);
  const name = url.pathname.slice(1).replace(/\.md$/, '');
  return Object.hasOwn(pages, name) ? pathOf(name) + url.hash : undefined;
}

interface Section {
  href: string;
  title: string;
  text: string;
}

function sectionsOf(page: string, text: string): Section[] {
  const [first = '', ...rest] = text.split(/^#{2,} /m);
  const title = /^# (.*)/m.exec(first)?.[1]?.replaceAll('`', '') ?? page;
  const later = rest.map((section) => {
    const heading = section.slice(0, section.indexOf('\n'));
    return {
      href: `${pathOf(page)}#${anchorOf(heading)}`,
      title: `${title} › ${heading.replaceAll('`', '')}`,
      text: section,
    };
  });
  return [{ href: pathOf(page), title, text: first }, ...later];
}

/** Finds the best section of each page that has all words. Words in a short title count most. */
function search(query: string): Section[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const count = (text: string) => words.filter((word) => text.toLowerCase().includes(word)).length;
  const rank = ({ title, text }: Section) => {
    const lines = text.split('\n').filter((line) => count(line) === words.length).length;
    return count(title) * (1 + 10 / title.length) + lines / (lines + 1);
  };
  const bestFirst = (a: Section, b: Section) => rank(b) - rank(a);
  return Object.entries(pages)
    .flatMap(([page, text]) =>
      sectionsOf(page, text)
        .filter((section) => count(section.title + section.text) === words.length)
        .sort(bestFirst)
        .slice(0, 1),
    )
    .sort(bestFirst)
    .map((section) => {
      const lines = section.text.split('\n').slice(1);
      const best = lines.reduce((a, b) => (count(b) > count(a) ? b : a), '');
      return { ...section, text: best.replace(/[`|*]/g, '').slice(0, 240) };
    });
}

function Results({ query }: { query: string }) {
  const found = useMemo(() => search(query), [query]);
  if (found.length === 0) return <State what="Nothing in the manual has these words." />;
  return (
    <ul class="manual plain">
      {found.slice(0, resultsMax).map((section) => (
        <li key={section.href}>
          <a href={section.href}>{section.title}</a>
          <p class="muted">{section.text}</p>
        </li>
      ))}
      {found.length > resultsMax && <li class="muted">and {found.length - resultsMax} more</li>}
    </ul>
  );
}

export function Manual({ path }: { path: string }) {
  const query = usePlace().parameters.get('q')?.trim();
  const page = [path || 'README', `docs/${path}`].find((name) => Object.hasOwn(pages, name));
  useEffect(
    () => document.getElementById(location.hash.slice(1))?.scrollIntoView(),
    [page, query, location.hash],
  );
  if (query) return <Results query={query} />;
  if (!page) return <State error="The manual has no such page." />;
  return <Markdown text={pages[page] ?? ''} resolve={(target) => resolve(page, target)} />;
}
