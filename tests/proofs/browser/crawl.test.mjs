// The crawler finds a dead reference of each kind in a small site, and reports nothing else.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import test from 'node:test';
import { crawl } from './crawl.mjs';
import { serve } from './live/site.mjs';

test('each dead reference is reported, and no other server is asked', async (context) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'lab-book-crawl-'));
  context.after(() => fs.rmSync(folder, { recursive: true }));
  const [site, other] = [await serve(folder), await serve(folder)];
  const files = {
    'index.html': `<h1 id="here"></h1><a href="lab/#there"></a><a href="${other.url('index.html')}"></a><a href="gone.html"></a>
      <img src="gone.png"><script src="gone.js"></script><script src="toc-1.js"></script><link rel="stylesheet" href="style.css">
      <script>window.path_to_searchindex_js = "searchindex-1.js";</script>`,
    'lab/index.html': `<p id="there"><a href="../index.html#here"></a><a href="../index.html#gone"></a><a href="/index.html"></a>
      <div data-trace="lab/gone"></div><live-run></live-run><meta http-equiv="refresh" content="0; URL=moved.html">`,
    'style.css': "@font-face { src: url('gone.woff2') }",
    'toc-1.js': `this.innerHTML = '<a href="index.html"></a><a href="chapter.html"></a>';`,
    'searchindex-1.js': 'window.search.doc_urls = ["index.html#here", "index.html#result"];',
    'assets/live/engines.json': '{"lab": {"module": "gone.wasm"}}',
    'assets/live/start.js': "import './gone.js';",
  };
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), text);
  }
  assert.deepEqual((await crawl(site.url(''), ['index.html'])).faults, [
    'assets/live/engines.json -> assets/live/gone.wasm: status 404',
    'assets/live/start.js -> assets/live/gone.js: status 404',
    'index.html -> gone.html: status 404',
    'index.html -> gone.js: status 404',
    'index.html -> gone.png: status 404',
    'lab/ -> assets/traces/lab/gone.json: status 404',
    `lab/ -> ${new URL('/index.html', site.url(''))}: status 404`,
    'lab/ -> index.html#gone: no such anchor',
    'lab/ -> lab/moved.html: status 404',
    'searchindex-1.js -> index.html#result: no such anchor',
    'style.css -> gone.woff2: status 404',
    'toc-1.js -> chapter.html: status 404',
  ]);
  assert.deepEqual(other.asked, []);
});
