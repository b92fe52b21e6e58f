// Follows everything that a served book refers to. It requests nothing from another host or port.
//
// A general link checker runs no script, so it sees neither the sidebar, nor the search results, nor what the figures fetch.
import vm from 'node:vm';
import { Parser } from 'htmlparser2';

const captured = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]);
const inStyle = (text) => captured(text, /(?:url\(\s*['"]?|@import\s+['"])([^'")]+)/g);

function inPage(text, root) {
  const links = captured(text, /path_to_searchindex_js = "([^"]+)"/g), ids = new Set();
  let base;
  new Parser({
    onopentag(tag, has) {
      ids.add(has.id);
      if (tag === 'a') ids.add(has.name);
      if (tag === 'base') base ??= has.href;
      else links.push(has.href, has['xlink:href'], has.src, has.poster, has.data, ...inStyle(has.style ?? ''));
      if (has.srcset) links.push(...captured(has.srcset, /(?:^|,)\s*([^\s,]+)/g));
      if (has['http-equiv'] === 'refresh') links.push(...captured(has.content, /url=(.*)/gi));
      if (has['data-trace']) links.push(`${root}assets/traces/${has['data-trace']}.json`);
      if (tag === 'live-run') links.push(`${root}assets/live/engines.json`, `${root}assets/live/start.js`);
    },
  }).end(text);
  return { links: links.filter((link) => link !== undefined), ids, base };
}

function inScript(text, name, root) {
  if (/^toc\b/.test(name)) return { links: captured(text, /<a href="([^"]+)"/g), base: root, needsLinks: true };
  if (/^searchindex\b/.test(name)) {
    const window = { search: {} };
    vm.runInNewContext(text, { window });
    return { links: window.search.doc_urls, base: root, needsLinks: true };
  }
  // Our modules name the modules, workers and style sheets that they load. A browser does not load the types that a doc comment names.
  const code = text.replace(/\/\*\*[^]*?\*\//g, '');
  return { links: /^(assets|\.lab)\//.test(name) ? captured(code, /'([\w./-]+\.(?:js|css))'/g) : [] };
}

// The `links` of a file, which are relative to `base` or else to the file, and the `ids` of a page.
async function read(address, root) {
  const answer = await fetch(address, { redirect: 'manual' }), text = await answer.text();
  const name = address.slice(root.length), type = answer.headers.get('content-type') ?? '';
  if (answer.status !== 200) return { links: [], fault: `status ${answer.status}` };
  if (type.startsWith('text/html')) return inPage(text, root);
  if (type.startsWith('text/css')) return { links: inStyle(text) };
  if (type.startsWith('text/javascript')) return inScript(text, name, root);
  if (name === 'assets/live/engines.json') return { links: Object.values(JSON.parse(text)).flatMap((engine) => engine.module ?? []) };
  return { links: [] };
}

// Crawls from the addresses `starts`, relative to the book's `root`. Returns the files that it has read, and a line for each dead link.
export async function crawl(root, starts) {
  const files = new Map(), faults = new Set(), short = (address) => address.replace(root, '');
  const open = starts.map((start) => ['the start', new URL(start, root)]);
  // The loop also visits what it appends.
  for (const [from, to] of open) {
    if (to.origin !== new URL(root).origin) continue;
    const address = to.origin + to.pathname, anchor = decodeURIComponent(to.hash.slice(1));
    if (!files.has(address)) {
      const file = await read(address, root);
      if (file.needsLinks && !file.links.length) file.fault = 'it names no page';
      files.set(address, file);
      for (const link of file.links) open.push([short(address), new URL(link, new URL(file.base ?? '', address))]);
    }
    const { fault, ids } = files.get(address);
    if (fault || (anchor && ids && !ids.has(anchor))) faults.add(`${from} -> ${short(to.href)}: ${fault ?? 'no such anchor'}`);
  }
  return { files: [...files.keys()].map(short), faults: [...faults].sort() };
}
