// The time controls: play, step, the time line with its actions, and the branches that were left.
import { currentSpeed, isRunning, openScenario, pause, run, seek, step } from "./clock.js";
import { button, byId, counted, fill, find, html, inSeconds, inputOf, set, setText } from "./dom.js";

const second = 1e6;
const lengthUnit = 30 * second; // the line grows in steps, so that its ticks stand still
const keySeconds = new Map([["ArrowLeft", -1], ["ArrowDown", -1], ["ArrowRight", 1], ["ArrowUp", 1]]);

const moment = inputOf("moment");
let isHeld = false;
let hasRegions = false;

/** @param {import("./types.js").Simulated} sim */
function showLine({ now, end, target, actions }) {
  if (isHeld) return;
  const length = (1 + Math.floor(end / lengthUnit)) * lengthUnit;
  const shown = Math.max(now, target);
  set(moment, { max: length, "aria-valuetext": inSeconds(shown, isRunning ? 0 : 3) }).valueAsNumber = shown;
  byId("ticks").style.backgroundSize = `${(100 * now) / length}%, ${(100 * end) / length}%`;
  fill(byId("ticks"), [actions, length], () => actions.map(({ at, words }) => {
    const tick = html("i", { title: `${inSeconds(at, 1)}: ${words}` });
    tick.style.left = `${(100 * at) / length}%`;
    tick.onclick = () => seek(at);
    return tick;
  }));
}

/** @param {import("./types.js").Simulated} sim */
function showBranches({ branches }) {
  const forks = find("forks", HTMLDetailsElement);
  forks.hidden = branches.length === 0;
  setText(byId("forks-title"), counted(branches.length, "branch", "branches"));
  fill(byId("branches"), branches, () => [
    html("p", { class: "quiet" }, "Return to a scenario that you left:"),
    ...branches.map(({ words, link }) => button(words, () => {
      forks.open = false;
      byId("run").focus();
      openScenario(link);
    })),
  ]);
}

/** @param {import("./types.js").Simulated} sim */
export function showTime(sim) {
  setText(set(byId("run"), { class: isRunning ? "" : "strong" }), isRunning ? "Pause" : "Play");
  const digits = isRunning && currentSpeed() >= 1 ? 1 : 4;
  setText(byId("now"), sim.target > sim.now ? `replay ${Math.floor((100 * sim.now) / sim.target)} %` : inSeconds(sim.now, digits));
  setText(byId("notice"), sim.notice);
  setText(byId("digest"), `Seed ${sim.seed}, digest of the history ${sim.digest}.`);
  fill(byId("actions"), sim.actions, () => sim.actions.map(({ at, words }) =>
    html("li", {}, set(button(`${inSeconds(at, 1)}: ${words}`, () => seek(at)), { class: "plain" }))));
  hasRegions = "regions" in sim.link;
  showLine(sim);
  showBranches(sim);
}

export function setUpTime() {
  byId("run").onclick = () => (isRunning ? pause() : run());
  byId("step").onclick = step;
  byId("new-seed").onclick = () => {
    openScenario({ seed: 1 + Math.floor(Math.random() * 1e6), regions: hasRegions });
    run(1);
  };
  moment.oninput = () => seek(moment.valueAsNumber);
  moment.onpointerdown = () => void (isHeld = true);
  for (const type of ["pointerup", "pointercancel"]) {
    addEventListener(type, () => {
      if (isHeld) pause();
      isHeld = false;
    });
  }
  moment.onkeydown = (event) => {
    const seconds = keySeconds.get(event.key);
    if (!seconds) return;
    event.preventDefault();
    moment.valueAsNumber += seconds * second;
    seek(moment.valueAsNumber);
  };
}
