// Asks the page's server. A failure is a result with `error`; the page's body says what to tell if the server has
// stopped.

/**
 * @param {string} path
 * @param {object} [body] makes the request a POST
 * @returns {Promise<any>}
 */
export async function call(path, body) {
  const post = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  try {
    const response = await fetch(`api/${path}`, body ? post : {});
    return response.ok ? await response.json() : { error: await response.text() };
  } catch {
    return { error: document.body.dataset.stopped };
  }
}

/**
 * @param {() => Promise<void>} refresh
 * @param {number} pause in milliseconds
 */
export async function repeat(refresh, pause) {
  for (;;) {
    if (!document.hidden) await refresh();
    await new Promise((resume) => {
      setTimeout(resume, pause);
    });
  }
}
