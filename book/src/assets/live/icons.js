// Line icons on a grid of 24 by 24. A move's icon has the name of its action.
import { html } from './html.js';

const CIRCLE = 'M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0';
const DISK = 'M5 6c0-4 14-4 14 0s-14 4-14 0v12c0 4 14 4 14 0V6M5 12c0 4 14 4 14 0';
const PLAY = 'M7 4.5v15L19.5 12z';
const PAUSE = 'M8.5 5v14M15.5 5v14';
const PLUG = 'M9 3v4M15 3v4M6 7h12v4a6 6 0 0 1-12 0zM12 17v4';
const CROSS = 'M6 6l12 12M18 6L6 18';

/** @type {Record<string, string>} */
const PATHS = {
  client: 'M5 5h14v10H5zM2.5 19h19',
  person: 'M8 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0M4.5 20.5c1-8 14-8 15 0',
  server: 'M4 4h16v7H4zM4 13h16v7H4zM7.5 7.5h.01M7.5 16.5h.01M12 7.5h5M12 16.5h5',
  database: DISK,
  lock: 'M5.5 11h13v9.5h-13zM8.5 11V7.5a3.5 3.5 0 0 1 7 0V11M12 15v2',
  unlocked: 'M5.5 11h13v9.5h-13zM8.5 11V7a3.5 3.5 0 0 1 6.8-1.2M12 15v2',
  key: 'M3 12a4 4 0 1 0 8 0a4 4 0 1 0-8 0M11 12h10v4M17 12v3',
  bank: 'M3 9l9-5.5L21 9zM6 12v5M12 12v5M18 12v5M3.5 20.5h17',
  cache: 'M7 7h10v10H7zM10 3v4M14 3v4M10 17v4M14 17v4M3 10h4M3 14h4M17 10h4M17 14h4',
  list: 'M9 6h11M9 12h11M9 18h11M4.5 6h.01M4.5 12h.01M4.5 18h.01',
  fork: 'M3 12h6c4 0 3-7 8-7h4M9 12h12M9 12c4 0 3 7 8 7h4',
  flag: 'M6 21V4h12l-3 4.5l3 4.5H6',
  eye: 'M2 12c5-9 15-9 20 0c-5 9-15 9-20 0M9.5 12a2.5 2.5 0 1 0 5 0a2.5 2.5 0 1 0-5 0',
  crown: 'M4 18L3 7l5.5 4L12 4.5L15.5 11L21 7l-1 11z',
  check: 'M5 12.5l4.5 4.5L19 7.5',
  cross: CROSS,
  unknown: 'M6 12h12',
  hint: 'M9.5 21h5M9 17c0-3-3-3.5-3-8a6 6 0 0 1 12 0c0 4.5-3 5-3 8z',
  link: 'M10 14l4-4M11 6.5l1.5-1.5a4.5 4.5 0 0 1 6.5 6.5L17.5 13M13 17.5L11.5 19A4.5 4.5 0 0 1 5 12.5L6.5 11',
  play: PLAY,
  back: 'M6 5v14M19 5.5v13L9.5 12z',
  step: 'M18 5v14M5 5.5v13l9.5-6.5z',
  again: 'M4 4v5h5M4.5 9A8 8 0 1 1 4.5 15',
  crash: 'M13.5 2.5L5 13.5h6l-.5 8L19 10.5h-6z',
  restart: 'M12 3v8M7 6a8 8 0 1 0 10 0',
  wipe: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13',
  pause: PAUSE,
  resume: PLAY,
  stall: DISK,
  unstall: DISK,
  cut: 'M3 6.5a3 3 0 1 0 6 0a3 3 0 1 0-6 0M3 17.5a3 3 0 1 0 6 0a3 3 0 1 0-6 0M8.5 8.5L21 18M8.5 15.5L21 6',
  heal: PLUG,
  isolate: `${CIRCLE}M5.7 5.7l12.6 12.6`,
  rejoin: PLUG,
  drop: CROSS,
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  hold: PAUSE,
  release: PLAY,
  fire: `${CIRCLE}M12 7v5l3.5 2`,
  ask: 'M21 3L3 10.5l7.5 3l3 7.5zM21 3L10.5 13.5',
};

/** @param {string} name */
export const icon = (name) => {
  const path = html`<path d="${PATHS[name] ?? CIRCLE}"/>`;
  return html`<svg class="cl-icon" data-key="${name}" viewBox="0 0 24 24" aria-hidden="true">${path}</svg>`;
};
