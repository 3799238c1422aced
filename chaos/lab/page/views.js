// Switches between the views. The style sheet decides which panels each one shows.
import { byId, set } from "./dom.js";

const views = /** @type {const} */ (["explore", "course", "raft", "follow"]);

/** @param {typeof views[number]} view */
export function showView(view) {
  document.body.dataset.view = view;
  for (const one of views) set(byId(`view-${one}`), { "aria-pressed": String(one === view) });
}

for (const view of views) byId(`view-${view}`).onclick = () => showView(view);
