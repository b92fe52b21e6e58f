// What the book does for the replay page: it chooses the theme, and reports each save.
export {};

document.documentElement.classList.toggle('navy', matchMedia('(prefers-color-scheme: dark)').matches);

const stamp = async () => (await fetch('/stamp')).text();

for (let known = await stamp(); ;) {
  await new Promise((resume) => {
    setTimeout(resume, 500);
  });
  const now = await stamp();
  if (now !== known) dispatchEvent(new Event('lab-saved'));
  known = now;
}
