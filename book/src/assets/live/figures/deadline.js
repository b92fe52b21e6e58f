// Lock, stage 2: the time in which a client acts as the holder, under the server's lease.
import { html } from '../html.js';
import { box, label, line, mark, panel, range, verdict } from './parts.js';

/** @typedef {{from: number, until: number | null} | null} Span In true milliseconds. */
/** @typedef {{lease: Span, acting: Span}} Data */

/** The end of the time axis. */
const END = 1650;
const BAR = 26;
const ROWS = { server: 24, client: 100, axis: 160 };

/** @type {(span: Span) => number} */
const endOf = (span) => (span ? (span.until ?? Infinity) : 0);

/** @type {(time: number) => string} */
const millis = (time) => (Number.isFinite(time) ? `${time.toLocaleString('en')}\u00a0ms` : 'an unlimited time');

/** @type {import('./figure.js').Design} */
export default {
  title: 'Does A stop in time?',
  controls: [
    {
      kind: 'slider',
      name: 'delay',
      label: 'The grant travels for',
      values: range(50).map((i) => 10 * i + 10),
      start: 250,
      text: millis,
    },
    {
      kind: 'slider',
      name: 'slow',
      label: 'A’s clock is',
      values: range(21).map((i) => i - 10),
      start: 0,
      text: (slow) => (slow ? `${Math.abs(slow)} % ${slow > 0 ? 'slow' : 'fast'}` : 'exact'),
    },
    {
      kind: 'choice',
      name: 'bug',
      label: 'A counts from',
      values: [null, 'D7'],
      text: (bug) => (bug ? 'the reply' : 'its request'),
    },
  ],
  draw(/** @type {Data} */ { lease, acting }, { delay }, width) {
    const x = (/** @type {number} */ time) => 6 + ((width - 12) * Math.min(time, END)) / END;
    const { server, client, axis } = ROWS;
    const expiry = x(endOf(lease));
    const stop = x(endOf(acting));
    const arrival = x(acting?.from ?? delay);
    const late = Math.max(expiry, arrival);
    const ofServer = lease ? `Server: the lease lasts until ${millis(endOf(lease))}` : 'Server: no lease';
    const ofClient = acting ? `A: acts until ${millis(endOf(acting))}` : 'A: does not act';
    const ticks = [0, 500, 1000, 1500].map(
      (time) => html`${line('', `M${x(time)} ${axis}v4`)}
        ${label(time ? 'fg-small fg-middle' : 'fg-small', x(time), axis + 17, time ? millis(time) : 'A asks')}`,
    );
    return panel(
      { spoken: `${ofServer}. ${ofClient}.`, width, height: axis + 22 },
      html`${box('fg-track', expiry, server, x(END) - expiry, axis - server, 0)}
        ${label('', expiry + 8, server + 17, 'the lock is free')}${label('fg-bold fg-blue', x(0), server - 8, ofServer)}
        ${box('fg-tint fg-blue', x(0), server, expiry - x(0), BAR)}
        ${box('fg-tint fg-green', arrival, client, stop - arrival, BAR)}
        ${box('fg-overhang fg-solid fg-red', late, client, stop - late, BAR, 0)}
        ${label('fg-bold fg-red', late + 8, client - 8, stop > late && 'too long!')}
        ${label('fg-bold fg-green', x(0), client + BAR + 18, ofClient)}
        ${line('', `M${x(0)} ${client}V${server + BAR}L${arrival} ${client}`)}
        ${mark('circle', 'fg-solid', arrival, client, 3)}
        ${label('', (x(0) + arrival) / 2 + 12, client - 30, 'grant')}
        ${line('fg-dashed', `M${expiry} ${server}V${axis}`)}${line('', `M${x(0)} ${axis}H${x(END)}`)}${ticks}`,
    );
  },
  say(/** @type {Data} */ { lease, acting }) {
    if (!lease) return verdict(false, 'The server has granted no lease.');
    if (!acting) return verdict(false, 'The grant has arrived, but A does not consider itself the holder.');
    const overhang = endOf(acting) - endOf(lease);
    if (overhang <= 0)
      return html`${verdict(true, `A stops ${millis(Math.abs(overhang))} before its lease expires.`)} It has
        ${millis(endOf(acting) - acting.from)} to work.`;
    return html`${verdict(false, `A acts for ${millis(overhang)} under an expired lease.`)} Another client may hold the
      lock by then.`;
  },
};
