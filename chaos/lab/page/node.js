// The panel of one node: the log, commit index and pending hints of its replicas, and its faults.
import { splitOff, strike } from "./api.js";
import { byId, counted, fill, grouped, html, keyspaceTitle, selectOf, setText, tableRow } from "./dom.js";
import { post } from "./engine.js";

/** @typedef {import("./types.js").Replica} Replica */

const rowsMax = 6;

let opened = "";
let isAsking = false;
let isStale = false;

/**
 * @param {string[]} heads
 * @param {string[][]} rows
 */
function tableOf(heads, rows) {
  if (rows.length === 0) return "";
  return html("table", {}, html("tr", {}, ...heads.map((head) => html("th", {}, head))), ...rows.map(tableRow));
}

/** @param {Replica} replica */
const logOf = ({ role, term, commit, last, intents, log }) => [
  html("p", {}, `${role.replace("_", "-")} in term ${term} · commit index ${grouped(commit)} of ${grouped(last)}`),
  intents > 0 ? html("p", { class: "bad" }, `${counted(intents, "transaction has", "transactions have")} locked keys here`) : "",
  tableOf(["index", "term", "entry", "committed"],
          log.slice(-rowsMax).map((it) => [grouped(it.index), String(it.term), it.words, it.index <= commit ? "yes" : "not yet"])),
];

/** @param {Replica} replica */
const hintsOf = ({ hint_count, hints }) => [
  html("p", {}, `${counted(hint_count, "pending hint", "pending hints")} (writes kept for another replica)`),
  tableOf(["owner", "key"], hints.slice(0, rowsMax).map(({ owner, key }) => [owner, key])),
];

/** Refreshes the panel if it is open. */
export async function showNode() {
  isStale = isAsking;
  if (opened === "" || isAsking) return;
  isAsking = true;
  const node = opened;
  /** @type {import("./api.js").Answer<{replicas: Replica[]}>} */
  const answer = await post("node", { node });
  isAsking = false;
  fill(byId("replicas"), [node, answer], () => {
    if (answer.failed !== undefined || answer.replicas.length === 0) return [html("p", {}, answer.failed ?? `${node} does not respond.`)];
    return answer.replicas.map((it) => html("div", { class: it.mode }, keyspaceTitle("h3", it), ...(it.mode === "cp" ? logOf(it) : hintsOf(it))));
  });
  if (isStale) showNode();
}

/** @param {string} node empty: closes the panel */
export function openNode(node) {
  const previous = document.getElementById(`node-${opened}`);
  previous?.setAttribute("aria-expanded", "false");
  opened = node;
  byId("inside").hidden = node === "";
  if (node === "") return previous?.focus();
  document.getElementById(`node-${node}`)?.setAttribute("aria-expanded", "true");
  selectOf("node").value = selectOf("key-node").value = node;
  setText(byId("inside-title"), `Inside ${node}`);
  byId("inside-title").focus();
  showNode().then(() => byId("inside").scrollIntoView({ block: "nearest" }));
}

for (const action of ["kill", "pause", "restart"]) byId(action).onclick = () => strike(action, opened);
byId("isolate").onclick = () => splitOff([opened]);
byId("close-node").onclick = () => openNode("");
byId("inside").onkeydown = (event) => {
  if (event.key === "Escape") openNode("");
};
