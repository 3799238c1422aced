// Carries the page's calls to whatever runs the cluster: `rift lab` over HTTP, or a worker with
// the simulator as WebAssembly. chaos/lab/wasm/bundle.mjs puts the latter into the page.

/** @typedef {(name: string, body: string) => Promise<any>} Call */

/** @returns {Call} */
function connectToServer() {
  const tab = crypto.getRandomValues(new Uint32Array(2)).join("-");
  const headers = { "Content-Type": "application/json", "X-Lab-Tab": tab };
  return async (name, body) => {
    try {
      const answer = await fetch(name, { method: "POST", headers, body });
      return answer.ok ? await answer.json() : { failed: await answer.text() };
    } catch {
      return { failed: "Unknown: the lab does not respond. Is `rift lab` still running?" };
    }
  };
}

/**
 * The worker answers the calls in order.
 * @param {string} source
 * @returns {Call}
 */
function connectToWorker(source) {
  /** @type {((answer: object) => void)[]} */
  const waiting = [];
  const refusal = { failed: "This browser cannot run the simulator. Try a more recent one." };
  let isBroken = false;
  try {
    // A page from the disk may start a worker only from a blob.
    const worker = new Worker(URL.createObjectURL(new Blob([source], { type: "text/javascript" })));
    worker.onmessage = ({ data }) => waiting.shift()?.(JSON.parse(data));
    worker.onerror = () => {
      isBroken = true;
      for (const resolve of waiting.splice(0)) resolve(refusal);
    };
    return async (name, body) => {
      if (isBroken) return refusal;
      worker.postMessage({ name, body });
      return new Promise((resolve) => waiting.push(resolve));
    };
  } catch {
    return async () => refusal;
  }
}

const workerSource = document.getElementById("worker-source")?.textContent;
const call = workerSource ? connectToWorker(workerSource) : connectToServer();

/**
 * Never throws: a failure comes back as `failed`, a sentence.
 * @template T
 * @param {string} name
 * @param {object} body
 * @returns {Promise<(T & {failed?: undefined}) | {failed: string}>}
 */
export const post = (name, body = {}) => call(name, JSON.stringify(body));

/** @type {Promise<"processes" | "sim" | "wasm">} */
export const engine = workerSource
  ? Promise.resolve("wasm")
  : call("engine", "{}").then((answer) => answer.engine ?? "processes");
