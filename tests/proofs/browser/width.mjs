// Reports the lines of the given files that are too wide. Prettier accepts a comment, string or template of any width.
import fs from 'node:fs';
import format from './prettier.config.mjs';

for (const file of process.argv.slice(2)) {
  for (const [index, line] of fs.readFileSync(file, 'utf8').split('\n').entries()) {
    if ([...line].length <= format.printWidth) continue;
    console.error(`${file}:${index + 1}: the line has more than ${format.printWidth} columns; break it by hand`);
    process.exitCode = 1;
  }
}
