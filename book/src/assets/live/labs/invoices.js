// The story of the introduction, a scene of the lock lab: two machines, the invoice store and the customer.
/** @import {Drawing} from '../types.js' */
import { html } from '../html.js';
import { bar, chip, hueOfName, line, nothing } from './parts.js';

/** @type {Record<string, (invoice: number) => string>} */
const DOING = {
  resting: () => 'rests',
  locking: () => 'asks for the lock',
  reading: () => 'asks which invoice is due',
  preparing: (invoice) => `prepares invoice ${invoice}`,
  marking: (invoice) => `marks ${invoice} as sent`,
};

/** The looks of the story's roles. @type {Record<string, Drawing['node']>} */
export const STORY = {
  machine({ name, state, timers, view: { doing = 'resting', token, invoice } }, frame) {
    const hue = hueOfName(name),
      holds = state !== 'down' && token !== undefined,
      words = DOING[doing](invoice);
    const leases = frame.nodes.find(({ role }) => role === 'server')?.view?.leases ?? [];
    const isAlive = leases.some((/** @type {any} */ one) => one.token === token);
    return {
      icon: 'server',
      hue,
      solid: holds,
      badge: holds ? 'key' : undefined,
      status: !holds ? undefined : isAlive ? 'holds the lock' : 'has lost the lock',
      body:
        state === 'down'
          ? nothing('has forgotten its work')
          : state === 'up' && doing === 'preparing' && timers[0]
            ? bar(words, hue, timers[0])
            : line(words, ''),
    };
  },
  invoices: ({ view: { due, token } }) => ({
    icon: 'database',
    hue: 5,
    body: html`${line('due', chip(due))}${line('last token', html`<b>${token || 'none'}</b>`)}`,
  }),
  customer({ view: { received = [] } }) {
    /** @type {[string, number][]} */
    const all = received,
      twice = all.filter(([, invoice]) => invoice === all.at(-1)?.[1]);
    const chips = (twice.length > 1 ? twice : all.slice(-2)).map(([by, invoice]) =>
      chip(`${invoice} from ${by}`, hueOfName(by)),
    );
    return {
      icon: 'person',
      hue: 2,
      body: chips.length ? html`<div class="cl-chips">${chips}</div>` : nothing('no invoice yet'),
    };
  },
};
