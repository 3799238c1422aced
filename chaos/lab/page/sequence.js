// Draws the sequence diagram of a followed write. It needs no style sheet, so it can be saved.
import { svg } from "./dom.js";

/** @typedef {import("./types.js").Trail} Trail */

const width = 380;
const rowHeight = 21;
const namesHeight = 18;
const letterWidth = 7;
const colours = { cp: "#0072b2", ap: "#e69f00", dropped: "#d55e00" };

/** @param {number} row */
const yOf = (row) => namesHeight + (row + 1) * rowHeight;
/** @type {(actor: string, nodes: string[]) => number} */
const xOf = (actor, nodes) => 38 + ((nodes.indexOf(actor) + 1) * (width - 52)) / nodes.length;

/** @param {string[]} nodes */
const namesOf = (nodes) => svg("g", { fill: "currentColor", "text-anchor": "middle", "font-weight": 700, "font-size": 12 },
                               ...["client", ...nodes].map((actor) => svg("text", { x: xOf(actor, nodes), y: 12 }, actor)));

/**
 * @param {import("./types.js").Message} step
 * @param {{from: number, to: number, y: number, colour: string}} place
 */
function arrowOf({ dropped, label }, { from, to, y, colour }) {
  const way = Math.sign(to - from);
  const tip = dropped ? to - 14 * way : to;
  const head = dropped ? "m-4,-4l8,8m0,-8l-8,8" : `m${-6 * way},-3.5L${tip},${y}l${-6 * way},3.5`;
  const shape = way === 0 ? svg("circle", { cx: from, cy: y - 4, r: 4, fill: colour })
    : svg("path", { d: `M${from},${y}H${tip}${head}`, fill: "none", stroke: dropped ? colours.dropped : colour, "stroke-width": 1.6 });
  const side = way || (from > width / 2 ? -1 : 1);
  return [shape, svg("text", { x: from + 7 * side, y: way === 0 ? y : y - 5, "font-weight": way === 0 ? 700 : 400,
                               "text-anchor": side > 0 ? "start" : "end" }, label)];
}

/**
 * @param {Trail} trail
 * @param {string[]} nodes
 */
function drawingOf({ mode, steps }, nodes) {
  return svg("g", { fill: "currentColor", "font-size": 11 },
    ...["client", ...nodes].map((actor) =>
      svg("path", { d: `M${xOf(actor, nodes)},${namesHeight}V${yOf(steps.length) - 10}`, stroke: "currentColor", opacity: 0.18 })),
    ...steps.flatMap((step, row) => [
      svg("text", { x: 16, y: yOf(row) + 4, "text-anchor": "end" }, String(row + 1)),
      ...arrowOf(step, { from: xOf(step.from, nodes), to: xOf(step.to, nodes), y: yOf(row), colour: colours[mode] }),
    ]));
}

/**
 * Two pictures, so that the names can stay in view while the arrows scroll.
 * @param {Trail} trail
 * @param {string[]} nodes
 */
export function diagramOf(trail, nodes) {
  const label = `Sequence diagram of the ${trail.is_transfer ? "transfer in" : "write to"} ${trail.keyspace}`;
  const viewBox = `0 ${namesHeight} ${width} ${(trail.steps.length + 0.5) * rowHeight}`;
  return [svg("svg", { viewBox: `0 0 ${width} ${namesHeight}`, "aria-hidden": "true" }, namesOf(nodes)),
          svg("svg", { viewBox, role: "img", "aria-label": label }, drawingOf(trail, nodes))];
}

/**
 * The text of an SVG file: one diagram under the other, with each sentence beside its arrow.
 * @param {Trail[]} trails
 * @param {string[]} nodes
 */
export function diagramFileOf(trails, nodes) {
  let height = 0;
  const parts = trails.map((trail) => {
    const top = height + 50;
    height = top + yOf(trail.steps.length);
    return svg("g", { transform: `translate(16 ${top})` },
      svg("text", { y: -16, "font-size": 16, "font-weight": 700 }, `${trail.mode.toUpperCase()}: one ${trail.is_transfer ? "transfer in" : "write to"} ${trail.keyspace}`),
      namesOf(nodes), drawingOf(trail, nodes),
      ...trail.steps.map(({ words }, row) => svg("text", { x: width + 16, y: yOf(row) + 4, "font-size": 12 }, words)));
  });
  const letters = Math.max(0, ...trails.flatMap((trail) => trail.steps.map((step) => step.words.length)));
  const size = { width: width + 48 + letterWidth * letters, height };
  return new XMLSerializer().serializeToString(
    svg("svg", { ...size, viewBox: `0 0 ${size.width} ${height}`, color: "#17202a", "font-family": "sans-serif" },
        svg("rect", { ...size, fill: "#fff" }), ...parts));
}
