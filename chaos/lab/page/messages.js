// Says in sentences what the messages do: the latest ones in a list, a stepped one under the map.
import { byId, fill, html, inSeconds, set, setText } from "./dom.js";
import { heldMessage } from "./flights.js";

const listedMax = 12;
const instruction = "Draw a loop around nodes to split them off. Click a link to cut it, or a node to look inside.";

/** @param {import("./types.js").Message} message */
const makeEntry = ({ mode, kind, dropped, ends, words }) =>
  html("li", { class: dropped ? "dropped" : mode, "data-kind": kind }, html("small", {}, inSeconds(ends, 4)), html("span", {}, words));

/** @param {import("./types.js").Scene} scene */
export function showMessages({ sim }) {
  const held = sim && heldMessage(sim);
  setText(set(byId("caption"), { class: held ? `said ${held.dropped ? "dropped" : held.mode}` : "", "data-kind": held?.kind ?? "" }),
          held?.words ?? instruction);
  if (!sim) return;
  const ended = sim.messages.filter((it) => it.ends <= sim.now).slice(-listedMax).reverse();
  fill(byId("messages"), ended, () => (ended.length > 0 ? ended.map(makeEntry)
    : [html("li", { class: "quiet" }, "Votes, hints and repairs appear here. Kill the leader to see an election.")]));
}
