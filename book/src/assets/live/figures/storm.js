// RPC, stage 4: a server freezes for two seconds, and its queue drains or never does.
import { html } from '../html.js';
import { box, label, line, panel, range, verdict } from './parts.js';

/** @typedef {{load: number, wait: number, succeeded: number}} Second `load` counts the requests. */
/** @typedef {{title: string, unit: string, most: number, limit?: number, height: number}} Scale */

/** The requests that the server handles per second. */
const LIMIT = 100;
const FROZEN = { from: 2, until: 4 };

/**
 * One bar for each second. The scale ends at `most`, unless a value is larger.
 * @type {(scale: Scale, values: number[], isBad: (value: number) => boolean, width: number) => unknown}
 */
const chart = ({ title, unit, most, limit, height }, values, isBad, width) => {
  const column = width / values.length;
  const y = (/** @type {number} */ value) => height - (height - 16) * (value / Math.max(most, ...values));
  const bars = values.map((value, i) => {
    const kind = isBad(value) ? 'fg-solid fg-red' : 'fg-tint fg-blue';
    return html`${box(`fg-growing ${kind}`, column * (i + 0.12), y(value), column * 0.76, height - y(value))}
      ${label('fg-middle fg-small', column * (i + 0.5), y(Math.max(value, limit ?? 0)) - 4, value)}`;
  });
  return panel(
    { title, note: unit, spoken: `In each second: ${values.join(', ')}`, width, height: height + 1 },
    html`${box('fg-track', column * FROZEN.from, 0, column * (FROZEN.until - FROZEN.from), height)}
      ${line('fg-faint', `M0 ${height}H${width}`)}${bars}${limit && line('fg-dashed', `M0 ${y(limit)}H${width}`)}`,
  );
};

/** @type {(seconds: number, width: number) => unknown} */
const axis = (seconds, width) => {
  const column = width / seconds;
  return panel(
    { spoken: `The server is frozen from second ${FROZEN.from} to second ${FROZEN.until}.`, width, height: 30 },
    html`${range(seconds).map((i) => label('fg-middle fg-small', column * (i + 0.5), 9, i))}
      ${label('fg-middle fg-bold', (column * (FROZEN.from + FROZEN.until)) / 2, 26, 'server frozen')}
      ${label('fg-end', width, 26, 'second')}`,
  );
};

const LOAD = { title: 'Requests', unit: `the server handles ${LIMIT} (dashed)`, most: 500, limit: LIMIT, height: 100 };
const QUEUE = { title: 'Queue', unit: 'seconds that a request waits', most: 8, height: 80 };
const CALLS = { title: 'Calls that succeed', unit: 'percent', most: 100, height: 40 };

/** @type {import('./figure.js').Design} */
export default {
  title: 'Does the server recover?',
  controls: [
    { kind: 'switch', name: 'backoff', label: 'Backoff' },
    { kind: 'switch', name: 'jitter', label: 'Jitter' },
    { kind: 'switch', name: 'budget', label: 'Budget' },
  ],
  draw(/** @type {{seconds: Second[]}} */ { seconds }, _, width) {
    const loads = seconds.map(({ load }) => load);
    const waits = seconds.map(({ wait }) => Number(wait.toFixed(wait < 10 ? 1 : 0)));
    const calls = seconds.map(({ succeeded }) => succeeded);
    return html`${chart(LOAD, loads, (load) => load > LIMIT, width)}${chart(QUEUE, waits, (wait) => wait >= 1, width)}
      ${chart(CALLS, calls, (percent) => percent < 100, width)}${axis(seconds.length, width)}`;
  },
  say(/** @type {{seconds: Second[]}} */ { seconds }) {
    const { load, wait, succeeded } = seconds[seconds.length - 1];
    const recovery = seconds.findLastIndex((second) => second.succeeded < 100) + 1;
    if (succeeded === 100)
      return html`${verdict(true, 'The queue drains.')} From second ${recovery} on, every call succeeds.`;
    return html`${verdict(false, load > LIMIT ? 'The queue keeps growing.' : 'Calls keep failing.')} In the last second,
      the clients send ${load} requests. A request waits for ${Math.round(wait)}&nbsp;s, and
      ${succeeded}&nbsp;% of the calls succeed.`;
  },
};
