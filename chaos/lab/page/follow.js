// Follow one write or transfer: its steps in each keyspace, side by side, as a diagram and in words.
import { act } from "./api.js";
import { autoSpeed, openScenario, pause, run } from "./clock.js";
import { byId, download, fill, html, inputOf, keyspaceTitle, options, selectOf } from "./dom.js";
import { diagramFileOf, diagramOf } from "./sequence.js";

/** @typedef {import("./types.js").Trail} Trail */

let shouldResumeLoad = false;
/** @type {object | undefined} the scenario that a transfer needs instead of this one */
let shardedLink;

/** @param {Trail} trail */
function makeTrail(trail) {
  const pane = (/** @type {string} */ name) => ({ class: "scrolls", tabindex: 0, "aria-label": `${name} of ${trail.keyspace}` });
  return html("div", { class: `card trail ${trail.mode}` }, keyspaceTitle("h2", trail),
              html("div", { ...pane("Diagram"), role: "group" }), html("ol", pane("Steps")));
}

/** @param {import("./types.js").Scene} scene */
export function showFollow({ sim, nodes, lanes, rate, regions, has_file }) {
  if (!sim) return;
  // In the past, resuming the load would start a branch.
  shouldResumeLoad = rate === 0 && sim.trails.length > 0 && sim.now >= sim.end;
  const names = nodes.map((node) => node.name);
  shardedLink = lanes[0].partitions > 1 || has_file ? undefined : { seed: sim.seed, nodes: names.length, regions: regions.length > 0, sharded: true };
  const isTransfer = sim.trails.some((it) => it.is_transfer);
  document.body.classList.toggle("following-transfer", isTransfer);
  const trails = isTransfer ? sim.trails : lanes.map(({ keyspace, mode }) => {
    const steps = sim.trails.find((it) => it.keyspace === keyspace)?.steps ?? [];
    return { keyspace, mode, is_transfer: false, steps };
  });
  fill(byId("follow-node"), names, () => options(names));
  fill(byId("trails"), trails.map((it) => [it.keyspace, it.mode]), () => trails.map(makeTrail));
  trails.forEach((trail, i) => {
    const [, diagram, list] = byId("trails").children[i].children;
    if (!fill(diagram, [trail, names], () => diagramOf(trail, names))) return;
    list.replaceChildren(...trail.steps.map(({ kind, dropped, words }) => html("li", { "data-kind": kind, class: dropped ? "dropped" : "" }, words)));
    for (const pane of [diagram, list]) pane.scrollTop = pane.scrollHeight;
  });
  byId("save-diagram").hidden = sim.trails.length === 0;
  byId("save-diagram").onclick = () => download(isTransfer ? "one-transfer.svg" : "one-write.svg", diagramFileOf(trails, names));
}

byId("send").onclick = async () => {
  pause();
  if (await act("follow", { node: selectOf("follow-node").value, value: inputOf("follow-value").value })) run(autoSpeed);
};

byId("send-transfer").onclick = async () => {
  const follow = { node: selectOf("follow-node").value, transfer: true };
  pause();
  if (shardedLink) openScenario({ ...shardedLink, at: 1, actions: [{ at: 0, follow }] });
  if (shardedLink || (await act("follow", follow))) run(autoSpeed);
};

byId("view-explore").addEventListener("click", () => {
  if (shouldResumeLoad) byId("load-on").click();
});
