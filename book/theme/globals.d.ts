// What the book's scripts share, for `tsc --checkJs`. `tests/sim/src/trace.rs` says what the fields of a trace mean.

interface Trace {
  lab: string;
  title: string;
  seed?: number | null;
  kept: string[];
  nodes: { id: number; name: string; role: string }[];
  violation: { t: number; invariant: string; message: string; nodes: number[] } | null;
  events: TraceEvent[];
}

interface TraceEvent {
  k: string;
  t: number;
  n: number;
  id?: number;
  of?: number;
  to?: number;
  m?: string;
  c?: string;
  s?: Record<string, unknown>;
  b?: { l: string; u: number | null }[];
}

/**
 * Something that begins at the time `t0` with the event `i0`. If it ends in the run, it ends at `t1` with the event
 * `i1`.
 */
interface TraceSpan {
  t0: number;
  i0: number;
  t1?: number;
  i1?: number;
}

interface TraceMessage extends TraceSpan {
  from: number;
  to: number;
  text: string;
  /** The protocol's name for it, if the lab gives one. */
  name: string;
  /** Its class, or `lost`. */
  kind: string;
  copy?: boolean;
}

interface TraceBand extends TraceSpan {
  n: number;
  text: string;
  kind: string;
  /** When a lease expires. */
  until?: number | null;
  /** When a lease was renewed. */
  ticks: number[];
}

interface TraceCut extends TraceSpan {
  a: number;
  b: number;
}

/** Draws the nodes of a run after its event `last` into `root`. */
type TraceCards = (root: HTMLElement, trace: Trace, last: number) => void;

/** In pixels. A box is left, top, right, bottom; a line is x and y of its start, then of its end. */
type TraceBox = [number, number, number, number];
type TraceRunData = InstanceType<typeof TraceRun.Run>;

// mdBook defines these.
declare const path_to_root: string | undefined;
interface Window {
  hljs: { highlightBlock(code: Element): void };
  elasticlunr?: { Index: { prototype: SearchIndex }; tokenizer(text: string): string[] };
}
interface SearchIndex {
  documentStore: { docs: Record<string, { title: string; body: string; breadcrumbs: string }> };
  /** The sections that have each token, by field. */
  index: Record<string, { removeToken(token: string, ref: string): void }>;
  pipeline: { run(words: string[]): string[] };
  search(this: SearchIndex, query: string, options: object): { ref: string; score: number }[];
}
