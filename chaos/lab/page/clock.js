// Drives the simulator, whose time moves only when the page asks. One call is in progress at a
// time, so scenes arrive in order. A paused or hidden page makes no calls.
import { byId, inSeconds, inputOf, selectOf, set, setText } from "./dom.js";
import { post } from "./engine.js";

/** @typedef {import("./types.js").Scene} Scene */
/** @typedef {{name: "advance" | "step" | "seek" | "open", body: object}} Call */

export const tickMs = 100;
const tickMsMax = 200; // a machine that falls behind slows the simulation down
const callsMax = 8;
export const autoSpeed = 0; // the value of the option "auto"
const speedMin = 0.001;
const slowdownMicroseconds = 400_000;
const farStepMicroseconds = 1e6;

/** @type {Call[]} */
const calls = [];
/** @type {((scene: Scene, hasJumped: boolean) => void) | undefined} */
let show;
let isReplaying = false;
let isCalling = false;
let heldUntil = 0;
let lastTick = 0;
let timer = 0;
let shownTime = 0;
let followingSpeed = 1;
export let isRunning = false;

/**
 * The speed "auto": slow motion around each step of the followed write, real time far from any.
 * @param {import("./types.js").Simulated} sim
 */
function followingSpeedOf({ trails, now }) {
  const distances = trails.flatMap((it) => it.steps).flatMap((it) => [it.sent, it.ends]).map((at) => Math.abs(at - now));
  return Math.max(speedMin, Math.min(slowdownMicroseconds, ...distances) / slowdownMicroseconds);
}

export const currentSpeed = () => Number(selectOf("speed").value) || followingSpeed;

/** @param {Call} call */
async function perform({ name, body }) {
  const filter = { heartbeats: inputOf("show-heartbeats").checked, load: inputOf("show-load").checked };
  /** @type {import("./api.js").Answer<Scene>} */
  const scene = await post(name, { ...body, ...filter });
  if (name === "open") setText(byId("bad-link"), scene.failed ? `This link cannot be opened. ${scene.failed}` : "");
  if (scene.failed !== undefined) {
    isRunning = isReplaying = false;
    if (name === "open") return refresh();
    setText(byId("run"), "Play");
    return setText(byId("error"), scene.failed);
  }
  if (!scene.sim) return;
  const passed = scene.sim.now - shownTime;
  shownTime = scene.sim.now;
  if (name === "step" && !("raft" in body) && !isReplaying && passed > farStepMicroseconds && !scene.sim.is_over)
    scene.sim.notice = `Time jumped ${inSeconds(passed, 1)}, in which no visible message was sent. Inject a fault, or show heartbeats or load.`;
  const hasJumped = isReplaying || name === "seek" || name === "open";
  isReplaying = scene.sim.target > scene.sim.now && !scene.sim.is_over;
  isRunning &&= !scene.sim.is_over;
  followingSpeed = followingSpeedOf(scene.sim);
  show?.(scene, hasJumped);
}

async function drain() {
  if (isCalling) return;
  isCalling = true;
  clearTimeout(timer);
  set(byId("line"), { "aria-busy": "true" });
  while (calls.length > 0 || (isReplaying && !document.hidden))
    await perform(calls.shift() ?? { name: "advance", body: { by: 0 } }).catch(reportError);
  set(byId("line"), { "aria-busy": "false" });
  isCalling = false;
  if (isRunning && !document.hidden) timer = window.setTimeout(tick, lastTick + tickMs - performance.now());
}

/** @param {Call} call */
function enqueue(call) {
  if (!show) return; // real processes keep their own time
  const isSuperseded = calls.at(-1)?.name === call.name && call.name !== "step";
  if (isSuperseded || calls.length === callsMax) calls.pop();
  calls.push(call);
  drain();
}

function tick() {
  const elapsedMs = Math.min(tickMsMax, performance.now() - lastTick);
  lastTick = performance.now();
  const by = lastTick < heldUntil ? 0 : Math.round(1000 * elapsedMs * currentSpeed());
  enqueue({ name: "advance", body: { by, raft: waitsAtRaftEvents() } });
}

/** Only while the events are on the page, and not in fast motion. */
export const waitsAtRaftEvents = () => inputOf("wait").checked && inputOf("wait").offsetParent !== null && currentSpeed() <= 1;
/** @param {number} ms for which time stands still, although it is running */
export const hold = (ms) => void (heldUntil = performance.now() + ms);

/** Fetches the scene without moving time. */
export const refresh = () => enqueue({ name: "advance", body: { by: 0 } });

/** @param {number} [speed] one that the page offers */
export function run(speed) {
  if (speed !== undefined) selectOf("speed").value = String(speed);
  isRunning = true;
  lastTick = performance.now();
  refresh();
}

/** @param {Call} call */
function pauseWith(call) {
  isRunning = false;
  enqueue(call);
}

export const pause = () => pauseWith({ name: "advance", body: { by: 0 } });
export const step = () => pauseWith({ name: "step", body: {} });
export const stepToRaftEvent = () => pauseWith({ name: "step", body: { raft: true } });
/** @param {number} to microseconds */
export const seek = (to) => pauseWith({ name: "seek", body: { to } });
/** @param {unknown} link */
export const openScenario = (link) => pauseWith({ name: "open", body: { link } });

/** @param {(scene: Scene, hasJumped: boolean) => void} showScene */
export function setUpClock(showScene) {
  show = showScene;
  byId("show-heartbeats").onchange = byId("show-load").onchange = refresh;
  document.addEventListener("visibilitychange", drain);
}
