// Stands in for the book when `cargo replay` serves the replay page. It picks the light or dark theme. It fires
// `lab-saved` whenever the learner saves a source file, and `lab-connection` when the server stops or comes back.
export {};

const POLL_INTERVAL_MS = 500;

document.documentElement.classList.toggle('navy', matchMedia('(prefers-color-scheme: dark)').matches);

/** Returns a string that changes whenever a source file does, or `null` if the server isn't responding. */
const fetchStamp = () =>
  fetch('/stamp')
    .then((response) => response.text())
    .catch(() => null);

let lastStamp = await fetchStamp();
for (;;) {
  await new Promise((resolve) => {
    setTimeout(resolve, POLL_INTERVAL_MS);
  });
  const stamp = await fetchStamp();
  if (stamp !== lastStamp) dispatchEvent(new Event(stamp && lastStamp ? 'lab-saved' : 'lab-connection'));
  lastStamp = stamp;
}
