// One card for each keyspace, and in it one row for each node or region: what its clients were told.
import { act } from "./api.js";
import { byId, fill, grouped, html, keyspaceTitle, levelOptions, set, setText } from "./dom.js";
import { sideOf } from "./symbols.js";
import { askWhy } from "./why.js";

/** @typedef {import("./types.js").Scene} Scene */
/** @typedef {import("./types.js").Mark} Mark */

const secondsMin = 30;
const secondsMax = 60;
const lettersPerStrip = 48;
/** The looks of a second, the worst first, with the letters of the marks that each one stands for. */
const marks = Object.entries({ refused: /[rud]/, election: /e/, stale: /[sl]/, slow: /w/, waiting: /p/, served: /a/ });
/** @type {[Mark, string][]} */
const failures = [["refused", "refused"], ["unknown", "with an unknown outcome"], ["election", "during an election"], ["down", "while the node was down"]];
const costsShownMax = 2;
/** @type {Record<string, string>} */
const needs = {
  one: "one replica",
  local_majority: "more than half of the replicas in the client's region",
  majority: "more than half of the replicas",
  each_majority: "more than half of the replicas in every region",
  all: "every replica",
};

/** @param {import("./types.js").Lane} lane */
function promiseOf({ mode, merge, read, write }) {
  if (mode === "cp" && read === "one") return `reads at ONE may be stale${write === "one" ? ", writes still need a majority" : ""}`;
  if (mode === "cp") return write === "one" ? "writes at ONE still need a majority" : "stays consistent, may refuse";
  const isLocal = scene.regions.length > 0 && [read, write].every((it) => it === "one" || it === "local_majority");
  const promise = read === "one" && write === "one" ? "stays available, may be stale"
    : isLocal ? "stays local, may be stale" : "these levels need other nodes";
  return merge === "lww" ? promise : `merge: ${merge} · ${promise}`;
}

/** @type {(() => void)[]} */
const painters = [];
/** @type {Scene} */
let scene;

/** The seconds that a strip covers. It fills from the left, and scrolls after a minute. */
function span() {
  const first = Math.max(0, scene.second + 1 - secondsMax);
  return { first, seconds: Math.max(secondsMin, scene.second + 1 - first) };
}

/** @param {[number, string][]} counts */
const inWords = (counts) => counts.filter(([count]) => count > 0).map(([count, words]) => `${grouped(count)} ${words}`);

/**
 * All failed requests make one figure, so that an outage reads the same in every keyspace. A node
 * that has only waited for a new leader must not read like one that is cut off.
 * @param {{totals: import("./types.js").Totals, waiting: number}} row
 */
function costsOf({ totals, waiting }) {
  const unserved = failures.reduce((sum, [mark]) => sum + totals[mark], 0);
  const failure = unserved === totals.election ? "in election" : "unserved";
  return inWords([[unserved, failure], [waiting, "waiting"], [totals.lost, "lost"], [totals.stale, "stale"], [totals.waited, "slow"]]);
}

/**
 * One bar for each run of seconds with the same mark.
 * @param {string[]} cells
 */
function barsOf(cells) {
  const { first, seconds } = span();
  const looks = [...cells.slice(first - scene.second - 1), ""].map((cell) => marks.find(([, letters]) => letters.test(cell))?.[0] ?? "");
  const starts = [...looks.keys()].filter((i) => looks[i] !== looks[i - 1]);
  return starts.map((start, i) => {
    const bar = html("i", { class: `mark ${looks[start]}` });
    bar.style.flexGrow = String((starts[i + 1] ?? seconds) - start);
    return bar;
  });
}

/**
 * @param {number} lane
 * @param {number} index
 */
function makeStrip(lane, index) {
  const { keyspace } = scene.lanes[lane];
  const { node } = scene.lanes[lane].rows[index];
  const strip = html("div", { class: "strip" });
  strip.onclick = (event) => {
    const box = strip.getBoundingClientRect();
    const { first, seconds } = span();
    const cell = Math.floor(((event.clientX - box.left) / box.width) * seconds);
    askWhy({ keyspace, node, second: first + cell });
  };
  painters.push(() => {
    const { cells } = scene.lanes[lane].rows[index];
    fill(strip, [cells, Math.min(scene.second, secondsMax)], () => barsOf(cells));
  });
  return strip;
}

/** @param {import("./types.js").Row[]} rows */
function sumOf(rows) {
  const totals = { ...rows[0].totals };
  for (const mark of /** @type {Mark[]} */ (Object.keys(totals))) totals[mark] = rows.reduce((sum, it) => sum + it.totals[mark], 0);
  return { totals, waiting: rows.reduce((sum, it) => sum + it.waiting, 0) };
}

/**
 * Each node has a strip. The nodes of a region share their name and their counts.
 * @param {number} lane
 * @param {{name: string, nodes: string[]}} group
 */
function makeRow(lane, group) {
  const { keyspace } = scene.lanes[lane];
  const indexes = group.nodes.map((node) => scene.lanes[lane].rows.findIndex((it) => it.node === node));
  const rows = () => indexes.map((index) => scene.lanes[lane].rows[index]);
  const name = html("span", { "aria-hidden": "true" }, group.name);
  const summary = html("button", { id: `row-${keyspace}-${group.name}` });
  summary.onclick = () => askWhy({ keyspace, node: rows().sort((a, b) => costsOf(b).length - costsOf(a).length)[0].node });
  painters.push(() => {
    const row = sumOf(rows());
    const { totals } = row;
    const counts = costsOf(row);
    const causes = inWords(failures.map(([mark, words]) => [totals[mark], words])).join(", ");
    const all = (counts.join(", ") || `${grouped(totals.answered)} served`) + (causes && ` (unserved: ${causes})`);
    set(name, { class: `name ${group.nodes.some((node) => sideOf(scene, node) === "majority") ? "majority" : "minority"}` });
    set(summary, { class: counts.length > 0 ? "costly" : "", title: all, "aria-label": `${keyspace} at ${group.name}: ${all}. Why?` });
    setText(summary, counts.slice(0, costsShownMax).join(", ") || all);
  });
  return [name, html("div", { class: "stack" }, ...indexes.map((index) => makeStrip(lane, index))), summary];
}

/**
 * @param {number} lane
 * @param {"read" | "write"} verb
 */
function makeLevel(lane, verb) {
  const { keyspace } = scene.lanes[lane];
  const select = html("select", { "aria-label": `${verb}s of ${keyspace}` }, ...levelOptions(scene.lanes[lane].levels));
  select.onchange = () => {
    const level = select.value;
    const isTooWeak = scene.lanes[lane].mode === "cp" && verb === "write" && level === "one";
    act("settings", { keyspace, [verb]: level }, isTooWeak ? `A write to ${keyspace} still needs a majority: CP has no weaker write.`
                                                           : `Each ${verb} of ${keyspace} now needs ${needs[level]}.`);
  };
  let known = "";
  painters.push(() => {
    if (known !== scene.lanes[lane][verb]) select.value = known = scene.lanes[lane][verb];
  });
  return html("label", {}, `${verb}s `, select);
}

/** @param {Scene["bands"][number]} band */
function makeBand({ from, to, words }) {
  const { first, seconds } = span();
  const [left, right] = [Math.max(0, from - first) / seconds, (to + 1 - first) / seconds];
  const fitting = [words, "fault"].find((it) => it.length <= (right - left) * lettersPerStrip);
  const band = html("span", { class: "band", title: words }, fitting ?? "");
  band.style.left = `${100 * left}%`;
  band.style.right = `${100 * (1 - right)}%`;
  return band;
}

function makeAxis() {
  const axis = html("div", { class: "axis", "aria-hidden": "true" });
  painters.push(() => {
    const { first, seconds } = span();
    fill(axis, [scene.bands, first, seconds],
         () => (scene.bands.length > 0 ? scene.bands.map(makeBand) : [`${first} s`, html("span", {}, `${first + seconds} s`)]));
  });
  return axis;
}

/** @param {number} lane */
function makeLane(lane) {
  const { keyspace, mode, rows } = scene.lanes[lane];
  const groups = scene.regions.length > 0 ? scene.regions : rows.map(({ node }) => ({ name: node, nodes: [node] }));
  const promise = html("span");
  const service = html("p", { id: `service-${keyspace}` });
  painters.push(() => {
    setText(promise, ` · ${promiseOf(scene.lanes[lane])}`);
    setText(service, scene.lanes[lane].service);
  });
  return html("div", { class: `card lane ${mode}` },
    html("div", { class: "row head" }, keyspaceTitle("h2", { mode, keyspace }, promise), makeLevel(lane, "read"), makeLevel(lane, "write")),
    service, html("div", { class: "strips" }, ...groups.flatMap((group) => makeRow(lane, group)), makeAxis()));
}

function showLamp() {
  const names = scene.lanes.filter((lane) => lane.mode === "cp").map((lane) => lane.keyspace).join(" and ");
  const lamp = byId("lamp");
  const hasOld = scene.lanes.some((lane) => lane.mode === "cp" && lane.totals.stale > 0);
  const aside = hasOld ? " The stale values come from reads at ONE, which allows them." : "";
  lamp.hidden = names === "";
  set(lamp, scene.wrong ? { class: "wrong", role: "alert" } : { class: "", role: "paragraph" });
  setText(lamp, scene.wrong ? `✗ A CP response violated consistency. ${scene.wrong}`
                            : `✓ ${grouped(scene.checked)} responses from ${names} checked, none wrong.${aside}`);
}

/** @param {Scene} first */
export function setUpLanes(first) {
  scene = first;
  painters.length = 0;
  byId("lanes").replaceChildren(...scene.lanes.map((_, lane) => makeLane(lane)));
}

/** @param {Scene} next */
export function showLanes(next) {
  scene = next;
  for (const painter of painters) painter();
  showLamp();
}
