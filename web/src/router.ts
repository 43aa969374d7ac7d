// Addresses: which page is shown, and its filters, so that a link shows a colleague the same.
import { useEffect, useReducer } from 'preact/hooks';

const base = new URL(document.baseURI).pathname;
const listeners = new Set<() => void>();

export interface Place {
  /** Without the prefix: "component/prometheus.scrape.a". */
  path: string;
  parameters: URLSearchParams;
}

/**
 * Pages append parts of the path to addresses of the API. What could lead elsewhere stays encoded,
 * or a link on another website could make a page request any route.
 */
function decodedPath(encoded: string): string {
  try {
    const path = decodeURIComponent(encoded);
    return /[%\\?#\t\n\r]|\.\./.test(path) ? encoded : path;
  } catch {
    return encoded;
  }
}

function place(): Place {
  return {
    path: decodedPath(location.pathname.slice(base.length)),
    parameters: new URLSearchParams(location.search),
  };
}

/** Goes to an address below the prefix; `replace` keeps the way back short while somebody types. */
export function go(to: string, how: 'push' | 'replace' = 'push'): void {
  const url = new URL(to, document.baseURI);
  if (how === 'push') history.pushState(null, '', url);
  else history.replaceState(null, '', url);
  for (const listener of [...listeners]) listener();
  if (how === 'push') scrollTo(0, 0);
}

/** Changes some of the present address's parameters; an empty value removes one. */
export function setParameters(changes: Record<string, string>, how?: 'push' | 'replace'): void {
  const { path, parameters } = place();
  for (const [name, value] of Object.entries(changes))
    if (value === '') parameters.delete(name);
    else parameters.set(name, value);
  const text = parameters.toString();
  go(`${path || './'}${text && `?${text}`}`, how ?? 'replace');
}

export function usePlace(): Place {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  useEffect(() => {
    const listener = () => redraw(undefined);
    listeners.add(listener);
    addEventListener('popstate', listener);
    return () => {
      listeners.delete(listener);
      removeEventListener('popstate', listener);
    };
  }, []);
  return place();
}

/** Lets links within the pages work without loading the document anew. */
export function catchLinks(): void {
  document.addEventListener('click', (event) => {
    const link = (event.target as Element).closest('a');
    if (!link || event.defaultPrevented || event.button !== 0 || link.target || link.download)
      return;
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    const url = new URL(link.href);
    if (url.origin !== location.origin || link.dataset.outside !== undefined) return;
    event.preventDefault();
    go(url.href);
  });
}

/** The address of a component's page. */
export const componentPath = (id: string): string =>
  id.startsWith('remotecfg/') ? `remotecfg/component/${id}` : `component/${id}`;
