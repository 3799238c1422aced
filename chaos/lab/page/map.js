// The map of nodes and links. Its elements stay while their looks change, so that the focus stays.
import { act, splitOff, strike, tell } from "./api.js";
import { fill, find, selectOf, set, setText, svg } from "./dom.js";
import { between, centre, isInside, pathOf, placesOf } from "./geometry.js";

/** @typedef {import("./types.js").Scene} Scene */
/** @typedef {import("./geometry.js").Point} Point */

const circle = "M-22,0a22,22 0 1,0 44,0a22,22 0 1,0 -44,0";
const hexagon = "M27,0L13.5,23.4H-13.5L-27,0L-13.5,-23.4H13.5Z";
const diamond = "M28,0L0,28L-28,0L0,-28Z";
const roleWords = new Map([["pre_candidate", "candidate"], ["candidate", "candidate"], ["follower", "follower"]]);
const dragLengthMin = 8;
const lassoPointsMax = 2000;

const map = find("map", SVGSVGElement);
const sidesLayer = svg("g", { "aria-hidden": "true" });
const lasso = svg("path", { class: "lasso" });
/** @type {Map<string, Point>} */
const places = new Map();
/** @type {(() => void)[]} */
const painters = [];
/** @type {Scene} */
let scene;
/** @type {Point[]} */
let outline = []; // what the pointer has drawn since it went down
let isDrag = false;
let isMoving = false;

/** @param {string} node */
const placeOf = (node) => places.get(node) ?? centre;
/** @param {string[]} side */
const isMajority = (side) => 2 * side.length > scene.nodes.length;

/**
 * @param {string} from
 * @param {string} to
 * @param {boolean} isCut else slowed
 */
function troublesOn(from, to, isCut) {
  return scene.troubles.filter((it) => (it.kind === "cut") === isCut && it.links.includes(`${from}>${to}`));
}

/**
 * @param {SVGGElement} element
 * @param {() => unknown} action
 */
function pressable(element, action) {
  element.onclick = () => isDrag || action();
  element.onkeydown = (event) => {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    action();
  };
  return set(element, { role: "button", tabindex: 0 });
}

/**
 * Once cuts one way, twice both, and the third time heals.
 * @param {string} a
 * @param {string} b
 */
function nextCut(a, b) {
  const [forth, back] = [troublesOn(a, b, true), troublesOn(b, a, true)];
  if (forth.length === 0) return strike("cut", `${a} > ${b}`);
  if (back.length === 0) return strike("cut", `${b} > ${a}`);
  return act("heal", { troubles: [...forth, ...back].map((it) => it.id) });
}

/**
 * @param {string} a
 * @param {string} b
 */
function makeLink(a, b) {
  const lines = [svg("line", { class: "reach" }), svg("line", { class: "wire" })];
  const sign = svg("text", { dy: 7 });
  const link = pressable(svg("g", { id: `link-${a}-${b}` }, ...lines, sign), () => nextCut(a, b));
  painters.push(() => {
    const [from, to] = [placeOf(a), placeOf(b)];
    const [forth, back] = [troublesOn(a, b, true).length > 0, troublesOn(b, a, true).length > 0];
    const isSlow = troublesOn(a, b, false).length + troublesOn(b, a, false).length > 0;
    const state = forth && back ? "cut" : forth ? `cut from ${a}` : back ? `cut from ${b}` : isSlow ? "slow" : "healthy";
    set(link, { class: `link ${forth || back ? "cut" : state}`, "aria-label": `Link between ${a} and ${b}: ${state}` });
    for (const line of lines) set(line, { x1: from.x, y1: from.y, x2: to.x, y2: to.y });
    // The arrow shows the way that is still open.
    const middle = between(from, to, 0.5);
    const degrees = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
    setText(set(sign, { transform: `translate(${middle.x} ${middle.y}) rotate(${degrees})` }),
            forth && back ? "×" : forth ? "←" : back ? "→" : "");
  });
  return link;
}

/** @param {import("./types.js").Node} node */
function notesOf(node) {
  const kinds = scene.troubles.filter((it) => it.nodes.includes(node.name)).map((it) => it.kind);
  if (kinds.includes("kill")) return ["down"];
  if (kinds.includes("pause")) return ["paused"];
  const role = node.role === "leader" ? `leads ${scene.lanes[0].keyspace}` : roleWords.get(node.role) ?? node.role;
  const more = [kinds.includes("clock") ? "clock skew" : "", node.hints > 0 ? `${node.hints} pending hints` : ""];
  return [role + (node.term > 0 ? `, term ${node.term}` : ""), more.filter(Boolean).join(", ")];
}

/** @param {number} index */
function makeNode(index) {
  const name = scene.nodes[index].name;
  const shape = svg("path");
  const notes = [svg("text", { class: "note" }), svg("text", { class: "note" })];
  const group = svg("g", { id: `node-${name}` }, shape, svg("circle", { r: 31 }), svg("text", { y: 5 }, name));
  const place = svg("g", {}, group, svg("g", { "aria-hidden": "true" }, ...notes));
  painters.push(() => {
    const node = scene.nodes[index];
    const words = notesOf(node);
    const isStopped = words[0] === "down" || words[0] === "paused";
    const isApart = !scene.sides.some((side) => side.includes(name) && isMajority(side));
    const { x, y } = placeOf(name);
    set(place, { transform: `translate(${x} ${y})` });
    set(group, {
      class: `node ${isStopped ? "stopped" : isApart ? "apart" : ""}`,
      "aria-pressed": String(selectOf("node").value === name),
      "aria-label": [name, ...words, isApart ? "cut off" : ""].filter(Boolean).join(", "),
    });
    set(shape, { d: node.role === "leader" ? hexagon : node.role.endsWith("candidate") ? diamond : circle });
    notes.forEach((note, i) => setText(set(note, { y: y < centre.y ? -33 - 12 * i : 42 + 12 * i }), words[i] ?? ""));
  });
  pressable(group, () => {
    selectOf("node").value = selectOf("key-node").value = name;
    tell(`${name} is selected. Kill, pause or restart it under “More controls”, or query it under “Read and write one key”.`);
    paint();
  });
  return place;
}

function paintSides() {
  const sides = scene.sides.length > 1 ? scene.sides : [];
  const paths = sides.map((side) => pathOf(side.map(placeOf)));
  fill(sidesLayer, paths, () => sides.map((side, i) => svg("path", { class: isMajority(side) ? "side large" : "side", d: paths[i] })));
}

// Moves the nodes a step towards their places, and asks for another frame until they are there.
function paint() {
  const jumps = matchMedia("(prefers-reduced-motion: reduce)").matches || document.hidden;
  let isThere = true;
  for (const [node, wanted] of placesOf(scene.sides)) {
    const now = places.get(node) ?? wanted;
    const isNear = jumps || Math.hypot(now.x - wanted.x, now.y - wanted.y) < 1;
    places.set(node, isNear ? wanted : between(now, wanted, 0.2));
    isThere &&= isNear;
  }
  paintSides();
  for (const painter of painters) painter();
  if (isThere || isMoving) return;
  isMoving = true;
  requestAnimationFrame(() => {
    isMoving = false;
    paint();
  });
}

/** @param {PointerEvent} event */
const pointOf = (event) => new DOMPoint(event.clientX, event.clientY).matrixTransform(map.getScreenCTM()?.inverse());

map.addEventListener("pointerdown", (event) => {
  isDrag = false;
  outline = event.button === 0 ? [pointOf(event)] : [];
});
map.addEventListener("pointermove", (event) => {
  if (outline.length === 0 || outline.length === lassoPointsMax || event.buttons === 0) return;
  const point = pointOf(event);
  outline.push(point);
  isDrag ||= Math.hypot(point.x - outline[0].x, point.y - outline[0].y) > dragLengthMin;
  if (!isDrag) return;
  map.setPointerCapture(event.pointerId);
  set(lasso, { d: pathOf(outline) });
});

/** @param {PointerEvent} event */
function endDrag(event) {
  const inside = [...places.keys()].filter((node) => isInside(placeOf(node), outline));
  outline = [];
  lasso.removeAttribute("d");
  if (!isDrag || event.type === "pointercancel") return;
  if (inside.length > 0 && inside.length < places.size) splitOff(inside);
  else tell("Draw a loop around some of the nodes, but not around all.");
}
map.addEventListener("pointerup", endDrag);
map.addEventListener("pointercancel", endDrag);

/** @param {Scene} next */
export function showMap(next) {
  scene = next;
  if (painters.length === 0) {
    const names = scene.nodes.map((node) => node.name);
    const links = names.flatMap((a, i) => names.slice(i + 1).map((b) => makeLink(a, b)));
    map.append(sidesLayer, ...links, ...names.map((_, i) => makeNode(i)), lasso);
  }
  paint();
}
