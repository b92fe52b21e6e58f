// Stands in for the book when `cargo replay` serves the replay page. It picks the light or dark theme, and fires a
// `lab-saved` event whenever the learner saves a source file.
export {};

const POLL_INTERVAL_MS = 500;

document.documentElement.classList.toggle('navy', matchMedia('(prefers-color-scheme: dark)').matches);

/** Returns a string that changes whenever a source file does. */
const fetchStamp = async () => (await fetch('/stamp')).text();

let lastStamp = await fetchStamp();
for (;;) {
  await new Promise((resolve) => {
    setTimeout(resolve, POLL_INTERVAL_MS);
  });
  const stamp = await fetchStamp();
  if (stamp !== lastStamp) dispatchEvent(new Event('lab-saved'));
  lastStamp = stamp;
}
