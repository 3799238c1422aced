// Sends actions to the lab, and shows the commands that do the same.
import { byId, setText } from "./dom.js";

/**
 * Never throws: a failure comes back as `failed`, a sentence.
 * @template T
 * @param {string} path
 * @param {object} body
 * @returns {Promise<(T & {failed?: undefined}) | {failed: string}>}
 */
export async function post(path, body = {}) {
  try {
    const answer = await fetch(path, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(body),
    });
    return answer.ok ? await answer.json() : { failed: await answer.text() };
  } catch {
    return { failed: "Unknown: the lab does not respond. Is `rift lab` still running?" };
  }
}

/**
 * @param {string} text
 * @param {string[]} commands
 * @param {boolean} isRefusal
 */
export function tell(text, commands = [], isRefusal = false) {
  byId("did").hidden = false;
  setText(byId("did-text"), text);
  byId("did-text").classList.toggle("refusal", isRefusal);
  setText(byId("commands"), commands.join("\n"));
  setText(byId("copy"), "Copy");
  byId("did-shell").hidden = commands.length === 0;
}

/**
 * Returns whether the lab has done it.
 * @param {string} path
 * @param {object} body
 * @param {string} text stands above the commands
 */
export async function act(path, body = {}, text = "Equivalent command:") {
  /** @type {Awaited<ReturnType<typeof post<{commands: string[]}>>>} */
  const answer = await post(path, body);
  if (answer.failed !== undefined) {
    tell(answer.failed, [], true);
    byId("did").scrollIntoView({ block: "nearest" });
    return false;
  }
  if (answer.commands.length > 0) tell(text, answer.commands);
  return true;
}

/**
 * `action`, `where` and `by` are those of a step in an experiment file.
 * @param {string} action
 * @param {string} where
 * @param {string} [by]
 */
export const strike = (action, where, by) => act("strike", { action, where, by });

/** @param {string[]} nodes */
export const splitOff = (nodes) => strike("cut", `${nodes.join(", ")} / rest`);

byId("copy").onclick = () => {
  getSelection()?.selectAllChildren(byId("commands"));
  navigator.clipboard.writeText(byId("commands").textContent ?? "").then(
    () => setText(byId("copy"), "Copied"),
    () => setText(byId("copy"), "Selected"),
  );
};
