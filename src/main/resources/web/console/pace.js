// Cuts long work into short tasks, so that the page keeps answering.

const TASK_MS = 8;
let pausedAtMs = 0;

/** Lets the browser do other work, if the last pause is long ago. A timer wouldn't do: hidden tabs get only one a second. */
export async function pace() {
  if (performance.now() - pausedAtMs > TASK_MS) {
    const { port1, port2 } = new MessageChannel();
    await new Promise(resolve => {
      port1.onmessage = resolve;
      port2.postMessage(null);
    });
    port1.close();
    pausedAtMs = performance.now();
  }
}
