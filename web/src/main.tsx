// The frame around all pages: navigation, search, keys, and whether the program can be reached.
import { type ComponentType, render } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { query } from './api';
import { follow, useOverview } from './live';
import { Component } from './pages/component';
import { Overview } from './pages/overview';
import { State } from './parts/basics';
import { catchLinks, go, setParameters, usePlace } from './router';

const pages = [
  { key: 'o', path: '', name: 'Overview' },
  { key: 'g', path: 'graph', name: 'Graph' },
  { key: 't', path: 'targets', name: 'Targets' },
  { key: 'd', path: 'discovery', name: 'Discovery' },
  { key: 'l', path: 'logs', name: 'Logs' },
  { key: 'v', path: 'live', name: 'Live' },
  { key: 's', path: 'cost', name: 'Cost' },
  { key: 'r', path: 'refused', name: 'Refused' },
  { key: 'c', path: 'configuration', name: 'Configuration' },
  { key: 'n', path: 'clustering', name: 'Cluster' },
  { key: 'm', path: 'manual', name: 'Manual' },
];

/** A page that is fetched when it is first shown. */
function later<Properties extends object>(
  load: () => Promise<ComponentType<Properties>>,
): ComponentType<Properties> {
  let loaded: ComponentType<Properties> | undefined;
  return (properties: Properties) => {
    const [error, setError] = useState<string>();
    const [, redraw] = useState(false);
    useEffect(() => {
      if (loaded) return;
      load().then(
        (page) => {
          loaded = page;
          redraw(true);
        },
        (reason: Error) => setError(reason.message),
      );
    }, []);
    const Loaded = loaded;
    return Loaded ? <Loaded {...properties} /> : <State error={error} />;
  };
}

const Graph = later(async () => (await import('./pages/graph')).Graph);
const Targets = later(async () => (await import('./pages/targets')).Targets);
const Discovery = later(async () => (await import('./pages/discovery')).Discovery);
const Logs = later(async () => (await import('./pages/logs')).Logs);
const Live = later(async () => (await import('./pages/live')).Live);
const Cost = later(async () => (await import('./pages/cost')).Cost);
const Refused = later(async () => (await import('./pages/refused')).Refused);
const Configuration = later(async () => (await import('./pages/configuration')).Configuration);
const Cluster = later(async () => (await import('./pages/cluster')).Cluster);
const Manual = later(async () => (await import('./pages/manual')).Manual);

const themes = ['auto', 'light', 'dark'] as const;
type Theme = (typeof themes)[number];

/** Follows the system unless somebody has chosen. */
function useTheme(): [Theme, () => void] {
  const [theme, setTheme] = useState(() => (localStorage.getItem('theme') ?? 'auto') as Theme);
  useEffect(() => {
    document.documentElement.dataset.theme = theme;
    localStorage.setItem('theme', theme);
  }, [theme]);
  return [theme, () => setTheme(themes[(themes.indexOf(theme) + 1) % themes.length] ?? 'auto')];
}

/** Pages that have nothing to search; there the field finds components. */
const unsearched = /^(logs|clustering|(remotecfg\/)?component\/.*)$/;

function Search() {
  const { path, parameters } = usePlace();
  const [typed, type] = useState<string>();
  const field = useRef<HTMLInputElement>(null);
  const isElsewhere = unsearched.test(path);
  useEffect(() => {
    const focus = (event: KeyboardEvent) => {
      if (event.key !== '/' || isTyping(event)) return;
      event.preventDefault();
      field.current?.focus();
    };
    addEventListener('keydown', focus);
    return () => removeEventListener('keydown', focus);
  }, []);
  // Not each letter of a word is asked for.
  useEffect(() => {
    if (typed === undefined) return;
    const timer = setTimeout(() => {
      if (isElsewhere) go(`./${query({ q: typed })}`);
      else setParameters({ q: typed, offset: '' });
      type(undefined);
    }, 150);
    return () => clearTimeout(timer);
  }, [typed]);
  useEffect(() => type(undefined), [path]);
  return (
    <input
      ref={field}
      type="search"
      aria-label={isElsewhere ? 'Find a component' : 'Search on this page'}
      placeholder={isElsewhere ? 'Find a component  /' : 'Search  /'}
      value={typed ?? parameters.get('q') ?? ''}
      onInput={(event) => type(event.currentTarget.value)}
      onKeyDown={(event) => event.key === 'Escape' && event.currentTarget.blur()}
    />
  );
}

const isTyping = (event: KeyboardEvent) =>
  (event.target as Element).matches('input, textarea, select, [contenteditable]');

function Keys({ close }: { close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} onClose={close} aria-label="Keys">
      <h2>Keys</h2>
      <dl>
        {pages.map((page) => (
          <div key={page.key}>
            <dt>
              <kbd>{page.key}</kbd>
            </dt>
            <dd>{page.name}</dd>
          </div>
        ))}
        <div>
          <dt>
            <kbd>/</kbd>
          </dt>
          <dd>Search</dd>
        </div>
        <div>
          <dt>
            <kbd>↑</kbd> <kbd>↓</kbd>
          </dt>
          <dd>Rows of a table</dd>
        </div>
      </dl>
      <form method="dialog">
        <button type="submit">Close</button>
      </form>
    </dialog>
  );
}

function Page({ path }: { path: string }) {
  const component = /^(?:remotecfg\/)?component\/(.+)$/.exec(path)?.[1];
  if (component) return <Component key={component} id={component} />;
  const [first, ...rest] = path.split('/');
  if (first === 'debug') return <Live key={path} id={rest.join('/')} />;
  if (first === 'graph') return <Graph module={rest.join('/')} />;
  if (first === 'manual') return <Manual path={rest.join('/')} />;
  switch (path) {
    case '':
      return <Overview />;
    case 'targets':
      return <Targets />;
    case 'discovery':
      return <Discovery />;
    case 'logs':
      return <Logs />;
    case 'live':
      return <Live id="" />;
    case 'cost':
      return <Cost />;
    case 'refused':
      return <Refused />;
    case 'configuration':
      return <Configuration />;
    case 'clustering':
      return <Cluster />;
    case 'remotecfg':
      return <Overview remote />;
    default:
      return <State error="There is no such page." />;
  }
}

function LostConnection() {
  const { overview, connection } = useOverview();
  if (connection !== 'lost') return null;
  return (
    <p class="lost" role="alert">
      The program does not answer{overview && ', what you see is its last word'}. Trying again …
    </p>
  );
}

function App() {
  const { path } = usePlace();
  const [theme, nextTheme] = useTheme();
  const [showsKeys, showKeys] = useState(false);
  const present = pages.find((page) => page.path === path.replace(/^debug/, 'live').split('/')[0]);
  useEffect(() => {
    // On a narrow screen the names of the pages are more than there is room for.
    document
      .querySelector('[aria-current]')
      ?.scrollIntoView({ block: 'nearest', inline: 'center' });
    document.title = `${present?.name ?? path.replace(/^.*component\//, '')} – Alloy`;
  }, [present, path]);
  // Before the page counts as loaded: keys that are pressed from then on must not be missed.
  useLayoutEffect(() => {
    const act = (event: KeyboardEvent) => {
      if (isTyping(event) || event.ctrlKey || event.metaKey || event.altKey) return;
      const page = pages.find((one) => one.key === event.key);
      if (page) go(page.path || './');
      if (event.key === '?') showKeys(true);
      // The arrow keys move within a table, and this takes them there.
      if (event.key === 'ArrowDown' && !(event.target as Element).closest('main'))
        document.querySelector<HTMLElement>('main tbody :is(a, button)')?.focus();
    };
    addEventListener('keydown', act);
    return () => removeEventListener('keydown', act);
  }, []);
  return (
    <>
      <a class="skip" href="#content" data-outside>
        To the content
      </a>
      <header class="frame">
        <a class="brand" href="./">
          Alloy
        </a>
        <nav aria-label="Pages">
          {pages.map((page) => (
            <a
              key={page.path}
              href={page.path || './'}
              aria-current={page === present ? 'page' : undefined}
            >
              {page.name}
            </a>
          ))}
        </nav>
        <Search />
        <button type="button" onClick={nextTheme} title="Light, dark, or as the system has it">
          {theme}
        </button>
        <button type="button" onClick={() => showKeys(true)} aria-label="Keys">
          ?
        </button>
      </header>
      <LostConnection />
      <main id="content" tabIndex={-1}>
        <Page path={path} />
      </main>
      {showsKeys && <Keys close={() => showKeys(false)} />}
    </>
  );
}

catchLinks();
follow();
render(<App />, document.body);
