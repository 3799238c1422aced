// The symbols of the map, which are those of the report, and their legend.
import { html, svg } from "./dom.js";

export const circle = "M-22,0a22,22 0 1,0 44,0a22,22 0 1,0 -44,0";
export const square = "M-14,-20h28q6,0 6,6v28q0,6 -6,6h-28q-6,0 -6,-6v-28q0,-6 6,-6";
export const timerRing = "M0,-31.5a31.5,31.5 0 1,1 0,63a31.5,31.5 0 1,1 0,-63"; // clockwise from the top
export const crown = "M-18,14v-21l9,9l9,-15l9,15l9,-9v21z";

export function makeLegend() {
  const dot = "M-13,0a13,13 0 1,0 26,0a13,13 0 1,0 -26,0";
  const arc = "M0,-22a22,22 0 1,1 -22,22";
  return [
    ["majority", "majority", circle], ["minority", "minority", square], ["down", "stopped", circle],
    ["leader", "crown", crown], ["candidate", "ring", circle], ["cut", "gap", "M-26,0H26"],
    ["election timer", "timer", arc], ["CP message", "dot cp", dot], ["AP message", "dot ap", dot], ["other", "dot", dot],
  ].map(([words, look, d]) => html("li", d === dot || d === arc ? { class: "simulated" } : {},
    svg("svg", { viewBox: "-26 -26 52 52", "aria-hidden": "true" }, svg("path", { class: look, d })), words));
}

/**
 * @param {import("./types.js").Scene} scene
 * @param {string} node
 */
export function sideOf({ sides, nodes, troubles }, node) {
  const stopped = troubles.filter((it) => it.kind === "kill" || it.kind === "pause").flatMap((it) => it.nodes);
  const running = sides.find((side) => side.includes(node))?.filter((it) => !stopped.includes(it)) ?? [];
  return 2 * running.length > nodes.length ? "majority" : "minority";
}
