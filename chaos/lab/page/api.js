// Sends actions to the lab, and shows the commands that do the same.
import { refresh } from "./clock.js";
import { byId, setText } from "./dom.js";
import { post } from "./engine.js";

/**
 * What a call returns: its result, or a refusal in a sentence.
 * @template T
 * @typedef {(T & {failed?: undefined}) | {failed: string}} Answer
 */

/**
 * @param {string} text
 * @param {string[]} commands
 * @param {boolean} isRefusal
 */
export function tell(text, commands = [], isRefusal = false) {
  byId("did").hidden = text === "";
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
export async function act(path, body = {}, text = "") {
  /** @type {Answer<{commands?: string[]}>} */
  const answer = await post(path, body);
  if (answer.failed !== undefined) {
    tell(answer.failed, [], true);
    byId("did").scrollIntoView({ block: "nearest" });
    return false;
  }
  tell(text || (answer.commands?.length ? "Equivalent command:" : ""), answer.commands);
  refresh();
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
