// One lane for each keyspace, and in it one row for each node: what its clients were told.
import { act } from "./api.js";
import { byId, fill, grouped, html, levelOptions, set, setText, svg } from "./dom.js";
import { askWhy } from "./why.js";

/** @typedef {import("./types.js").Scene} Scene */
/** @typedef {import("./types.js").Mark} Mark */

const seconds = 60;
const cellWidth = 10;
/**
 * `shape` begins at the top left of a cell, which is 20 high. `hiddenBy` has first letters of marks.
 * @type {{mark: Mark, hiddenBy: string, short: string, words: string, shape: string}[]}
 */
const marks = [
  { mark: "answered", hiddenBy: "rusdw", short: "", words: "served", shape: "m1,1h8v18h-8z" },
  { mark: "waited", hiddenBy: "rus", short: "slow", words: "served slowly", shape: "m1,1h8l-8,18h8z" },
  { mark: "down", hiddenBy: "rusw", short: "while down", words: "node is down", shape: "m4,8h2v4h-2z" },
  { mark: "refused", hiddenBy: "", short: "refused", words: "refused", shape: "m2,2h6v16h-6z" },
  { mark: "unknown", hiddenBy: "r", short: "unknown", words: "outcome unknown", shape: "m1,8h8v4h-8z" },
  { mark: "stale", hiddenBy: "", short: "stale", words: "stale (outdated) read", shape: "m1,11h8v8h-8z" },
  { mark: "lost", hiddenBy: "", short: "lost", words: "acknowledged, then lost", shape: "m5,0l5,6l-5,6l-5,-6z" },
];
/** @param {import("./types.js").Lane} lane */
function promiseOf({ mode, merge, read, write }) {
  if (mode === "cp") return read === "one" ? "CP, but reads at ONE may be stale" : "CP: consistent, may refuse";
  const kind = merge === "lww" ? "AP" : `AP (merge: ${merge})`;
  return read === "one" && write === "one" ? `${kind}: always available` : `${kind}, but these levels need other nodes`;
}

/** @type {(() => void)[]} */
const painters = [];
/** @type {Scene} */
let scene;

/** @param {import("./types.js").Totals} totals */
function summaryOf(totals) {
  const costs = marks.filter(({ mark, short }) => short !== "" && totals[mark] > 0);
  return costs.map(({ mark, short }) => `${grouped(totals[mark])} ${short}`).join(", ") || "no problems";
}

/**
 * @param {number} lane
 * @param {number} index
 */
function makeRow(lane, index) {
  const { keyspace } = scene.lanes[lane];
  const { node } = scene.lanes[lane].rows[index];
  const paths = marks.map(({ mark }) => svg("path", { class: `mark ${mark}` }));
  const strip = svg("svg", { viewBox: `0 0 ${seconds * cellWidth} 20`, preserveAspectRatio: "none", "aria-hidden": "true" }, ...paths);
  strip.onclick = (event) => {
    const box = strip.getBoundingClientRect();
    const cell = Math.floor(((event.clientX - box.left) / box.width) * seconds);
    askWhy({ keyspace, node, second: scene.second - (seconds - 1) + cell });
  };
  const summary = html("button", { id: `row-${keyspace}-${node}` });
  summary.onclick = () => askWhy({ keyspace, node });
  painters.push(() => {
    const { cells, totals } = scene.lanes[lane].rows[index];
    marks.forEach(({ mark, shape, hiddenBy }, i) => {
      const isShown = (/** @type {string} */ cell) => cell.includes(mark[0]) && ![...hiddenBy].some((it) => cell.includes(it));
      set(paths[i], { d: cells.map((cell, at) => (isShown(cell) ? `M${at * cellWidth},0${shape}` : "")).join("") });
    });
    setText(set(summary, { "aria-label": `${keyspace} at ${node}: ${summaryOf(totals)}. Why?` }), summaryOf(totals));
  });
  return [html("span", { "aria-hidden": "true" }, node), strip, summary];
}

/**
 * @param {number} lane
 * @param {"read" | "write"} verb
 */
function makeLevel(lane, verb) {
  const { keyspace } = scene.lanes[lane];
  const select = html("select", { "aria-label": `${verb}s of ${keyspace}` }, ...levelOptions());
  select.onchange = () => {
    const level = select.value;
    const needs = { one: "one replica", majority: "more than half of the replicas", all: "every replica" }[level];
    const isTooWeak = scene.lanes[lane].mode === "cp" && verb === "write" && level === "one";
    act("settings", { keyspace, [verb]: level }, isTooWeak ? `A write to ${keyspace} still needs a majority: CP has no weaker write.`
                                                           : `Each ${verb} of ${keyspace} now needs ${needs}, as in:`);
  };
  let known = "";
  painters.push(() => {
    if (known !== scene.lanes[lane][verb]) select.value = known = scene.lanes[lane][verb];
  });
  return html("label", {}, `${verb}s `, select);
}

/** @param {Scene["bands"][number]} band */
function makeBand({ from, to, words }) {
  const first = Math.max(0, from - (scene.second - seconds + 1));
  const band = html("span", { class: "band", title: words }, words);
  band.style.left = `${(100 * first) / seconds}%`;
  band.style.right = `${(100 * (scene.second - to)) / seconds}%`;
  return band;
}

function makeAxis() {
  const axis = html("div", { class: "axis", "aria-hidden": "true" });
  painters.push(() => fill(axis, [scene.bands, scene.bands.length > 0 && scene.second],
                           () => [html("span", {}, "60 s ago"), ...scene.bands.map(makeBand), html("span", {}, "now")]));
  return axis;
}

/** @param {number} lane */
function makeLane(lane) {
  const { keyspace, rows } = scene.lanes[lane];
  const promise = html("span");
  painters.push(() => setText(promise, promiseOf(scene.lanes[lane])));
  const title = html("h3", {}, `${keyspace} `, promise);
  return html("div", { class: "lane" }, html("div", { class: "row" }, title, makeLevel(lane, "read"), makeLevel(lane, "write")),
              ...rows.flatMap((_, index) => makeRow(lane, index)), makeAxis());
}

function showLamp() {
  const names = scene.lanes.filter((lane) => lane.mode === "cp").map((lane) => lane.keyspace).join(" and ");
  const lamp = byId("lamp");
  const hasOld = scene.lanes.some((lane) => lane.mode === "cp" && lane.totals.stale > 0);
  const aside = hasOld ? " The stale values come from reads at ONE, which allows them." : "";
  lamp.hidden = names === "";
  set(lamp, scene.wrong ? { class: "wrong", role: "alert" } : {});
  setText(lamp, scene.wrong ? `✗ A CP response violated consistency. ${scene.wrong}`
                            : `✓ ${grouped(scene.checked)} responses from ${names} checked, none wrong.${aside}`);
}

/** @param {Scene} next */
export function showLanes(next) {
  scene = next;
  if (painters.length === 0) {
    byId("lanes").append(...scene.lanes.map((_, lane) => makeLane(lane)));
    byId("legend").append(...marks.map(({ mark, words, shape }) => html("li", {},
      svg("svg", { viewBox: "0 0 10 20", preserveAspectRatio: "none", "aria-hidden": "true" },
          svg("path", { class: `mark ${mark}`, d: `M0,0${shape}` })), words)));
  }
  for (const painter of painters) painter();
  showLamp();
}
