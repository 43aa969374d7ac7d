// The one stream of live numbers, which all parts of the page share, and data that follows it. It
// rests while nobody sees the page.
import { useEffect, useReducer, useRef, useState } from 'preact/hooks';
import { address, ask, type Overview } from './api';

export type Connection = 'connecting' | 'open' | 'lost';

const listeners = new Set<() => void>();
let stream: EventSource | undefined;
let retry: number | undefined;
/** The state of the stream; read it through useOverview(). */
let now: { overview?: Overview; connection: Connection } = { connection: 'connecting' };

function change(next: Partial<typeof now>): void {
  now = { ...now, ...next };
  for (const listener of [...listeners]) listener();
}

function connect(): void {
  disconnect();
  stream = new EventSource(address('api/v1/events'));
  stream.addEventListener('overview', (event) =>
    change({ overview: JSON.parse((event as MessageEvent<string>).data), connection: 'open' }),
  );
  stream.addEventListener('error', () => {
    change({ connection: 'lost' });
    // Browsers give up after some errors, such as an answer of a proxy.
    if (stream?.readyState === EventSource.CLOSED) retry = window.setTimeout(connect, 2000);
  });
}

function disconnect(): void {
  stream?.close();
  stream = undefined;
  window.clearTimeout(retry);
}

/** Begins to follow the program whenever the page can be seen. */
export function follow(): void {
  const begin = () => (document.hidden ? disconnect() : connect());
  document.addEventListener('visibilitychange', begin);
  begin();
}

export function useOverview(): typeof now {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  useEffect(() => {
    const listener = () => redraw(undefined);
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
    };
  }, []);
  return now;
}

export interface Loaded<Data> {
  data?: Data;
  error?: string;
  /** Changes with each answer or failure. */
  outcome?: object;
  /** Asks again at once. */
  reload: () => void;
}

/** What `path` answers, asked anew at each event of the stream (or only once). A body is posted. */
export function useData<Data>(
  path: string,
  how: 'live' | 'once' = 'live',
  body?: string,
): Loaded<Data> {
  const [state, setState] = useState<{ path: string; data?: Data; error?: string }>({ path });
  const [round, reload] = useReducer((count: number) => count + 1, 0);
  const busy = useRef(false);
  useEffect(() => {
    const stop = new AbortController();
    const load = async () => {
      if (busy.current) return;
      busy.current = true;
      try {
        const data = await ask<Data>(path, {
          signal: stop.signal,
          method: body ? 'POST' : 'GET',
          body,
        });
        setState({ path, data });
      } catch (error) {
        if (!stop.signal.aborted)
          setState((before) => ({ ...before, path, error: (error as Error).message }));
      } finally {
        busy.current = false;
      }
    };
    busy.current = false;
    load();
    if (how === 'live') listeners.add(load);
    return () => {
      listeners.delete(load);
      stop.abort();
    };
  }, [path, how, body, round]);
  // What another path answered says nothing about this one, but keeps its place until then.
  return {
    data: state.data,
    outcome: state,
    error: state.path === path ? state.error : undefined,
    reload: () => reload(undefined),
  };
}
