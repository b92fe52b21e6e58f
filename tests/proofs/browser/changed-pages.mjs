// node changed-pages.mjs BUILT SOURCE…: checks the pages of the built book that are made from these sources, or include one.
import fs from 'node:fs';
import path from 'node:path';
import { finish } from './harness.mjs';
import { areAccessible, drawTheirFigures, fitAPhone, pagesOf } from './each-page.mjs';

const [built, ...changed] = process.argv.slice(2);

/** The page's own source, and the files that it includes. @param {string} page */
function sourcesOf(page) {
  const source = path.join('book/src', page.replace(/\.html$/, '.md'));
  const included = [...fs.readFileSync(source, 'utf8').matchAll(/\{\{#\w+ ([^ :}]+)/g)];
  return [source, ...included.map(([, file]) => path.join(path.dirname(source), file))];
}

const pages = pagesOf(built).filter((page) => sourcesOf(page).some((file) => changed.includes(file)));
// The front page stands for what every page shows, such as the contents.
if (pages.length === 0) pages.push('introduction.html');
await areAccessible('book', built, pages);
await fitAPhone('book', built, pages);
await drawTheirFigures(built, pages);
await finish();
