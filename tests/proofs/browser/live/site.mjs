// A plain web server for a built site, below a path of its own. It knows no type for `.wasm`, as some real servers do not.
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';

const PREFIX = '/courses/spring/';
const TYPES = { '.html': 'text/html; charset=utf-8', '.css': 'text/css', '.js': 'text/javascript', '.json': 'application/json', '.svg': 'image/svg+xml' };
const isFile = (file) => fs.statSync(file, { throwIfNoEntry: false })?.isFile();

// `changes` maps a file's name, or an ending such as `.html`, to a function that changes its content. `asked` lists the names of the files that were requested.
export async function serve(folder, changes = {}) {
  const asked = [], errorPage = path.join(folder, '404.html');
  const server = http.createServer((request, response) => {
    const name = new URL(request.url, 'http://site').pathname.replace(/\/$/, '/index.html').replace(PREFIX, ''), file = path.join(folder, name);
    if (!request.url.startsWith(PREFIX)) return response.writeHead(404).end();
    if (!isFile(file)) return response.writeHead(404, { 'Content-Type': TYPES['.html'] }).end(isFile(errorPage) ? fs.readFileSync(errorPage) : '');
    asked.push(name);
    const content = fs.readFileSync(file);
    return response.writeHead(200, { 'Content-Type': TYPES[path.extname(name)] ?? 'application/octet-stream' }).end((changes[name] ?? changes[path.extname(name)])?.(content) ?? content);
  });
  await new Promise((resolve) => { server.listen(0, '127.0.0.1', resolve).unref(); });
  return { asked, url: (name) => `http://127.0.0.1:${server.address().port}${PREFIX}${name}` };
}

// Every <live-run> of the book, with its page. A free picture has no `puzzle` and no `figure`.
export function liveRuns(folder) {
  const pages = fs.readdirSync(folder, { recursive: true }).map(String).filter((name) => name.endsWith('.html') && !['print.html', 'index.html'].includes(path.basename(name)));
  return pages.sort().flatMap((page) => [...fs.readFileSync(path.join(folder, page), 'utf8').matchAll(/<live-run [^>]*>/g)].map(([tag]) => {
    const [lab, puzzle, scene, figure] = ['lab', 'puzzle', 'scene', 'figure'].map((name) => tag.match(new RegExp(` ${name}="([^"]*)"`))?.[1]);
    if (figure) return { page, lab, figure, selector: `live-run[figure="${figure}"]` };
    return { page, lab, puzzle, scene, selector: `live-run[lab="${lab}"]${puzzle ? `[puzzle="${puzzle}"]` : ':not([puzzle])'}` };
  }));
}
