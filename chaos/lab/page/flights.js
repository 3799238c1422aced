// Draws messages on their links. A message takes about a millisecond, so its picture trails the
// true position at a speed that the eye can follow. When time stands still, the two coincide.
import { wrapped } from "./atlas.js";
import { isRunning, tickMs } from "./clock.js";
import { find, reducedMotion, set, svg } from "./dom.js";
import { between, pathOf } from "./geometry.js";
import { scaleOfNodes, wayOf } from "./map.js";

/** @typedef {import("./types.js").Message} Message */
/**
 * `drawn` and `goal` are shares of the way, and `pace` is the share per millisecond. Beyond 1, the
 * message rests at its end. `waitMs` keeps a reply from leaving before its request has arrived.
 * @typedef {{message: Message, element: SVGGElement, drawn: number, goal: number, pace: number,
 *            waitMs: number}} Flight
 */

const travelMs = 450;
const waitMsMax = 3 * travelMs;
const replyMicrosecondsMax = 20_000;
const frameMs = 30;
const flightsMax = 30;
const labelledMax = 8;
const nodeClearance = 32;
const labelClearance = 62;

const layer = find("flights", SVGGElement);
const route = find("route", SVGPathElement); // the way that the held message has come
/** @type {Map<number, Flight>} */
const flights = new Map();
let lastNow = 0;
let lastFrame = 0;
let frame = 0;
/** @type {number | undefined} */
let heldId;

/** @param {Message} message */
const goneAt = (message) => (message.dropped ? 1.8 : 1.1);

/**
 * @param {Message} message
 * @returns {Flight}
 */
function makeFlight(message) {
  const width = 12 + 6.2 * message.label.length;
  const label = svg("g", {}, svg("rect", { x: -width / 2, y: -9, width, height: 18, rx: 9 }), svg("text", { y: 4 }, message.label));
  const element = svg("g", {}, svg("circle", { r: scaleOfNodes() * (message.kind === "heartbeat" ? 4 : 6) }), svg("path", { d: "M-6,-6L6,6M-6,6L6,-6" }), label);
  layer.append(element);
  const causes = [...flights.values()].filter(({ message: it }) =>
    it.to === message.from && it.mode === message.mode && !it.dropped &&
    it.ends <= message.sent && message.sent <= it.ends + replyMicrosecondsMax);
  const waitMs = Math.min(waitMsMax, Math.max(0, ...causes.map((it) => it.waitMs + (1 - it.drawn) * travelMs)));
  return { message, element, drawn: 0, goal: 0, pace: 0, waitMs };
}

/**
 * A dropped message dies in the middle of its link. A label shows only where it covers no node and
 * no other label.
 * @param {Flight} flight
 * @param {import("./geometry.js").Point[]} labels those that are drawn already
 */
function draw({ message, element, drawn, waitMs }, labels) {
  const [from, to] = wayOf(message.from, message.to);
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const isHeld = message.id === heldId;
  const start = Math.min(0.5, (scaleOfNodes() * nodeClearance) / length);
  const end = message.dropped ? 0.5 : Math.max(0.5, 1 - (isHeld ? labelClearance : scaleOfNodes() * nodeClearance) / length);
  const share = start + (end - start) * Math.min(1, drawn);
  const reached = between(from, to, share);
  const { x, y } = wrapped(reached);
  if (isHeld) set(route, { class: message.mode, d: pathOf([from, reached]) + pathOf([{ x: from.x + x - reached.x, y: from.y }, { x, y }]) });
  const hasRoom = Math.min(share, 1 - share) * length > labelClearance &&
                  labels.every((it) => Math.abs(it.x - x) > 80 || Math.abs(it.y - y) > 20);
  const isDead = message.dropped && drawn >= 1;
  const isLabelled = heldId !== undefined ? isHeld : (hasRoom && !isDead && message.kind !== "heartbeat" && flights.size <= labelledMax);
  if (isLabelled) labels.push({ x, y });
  const states = [message.mode, isDead && "dead", isLabelled && "labelled", isHeld && "held", waitMs > 0 && "waiting"];
  set(element, { class: `flight ${states.filter(Boolean).join(" ")}`, transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})` });
}

/** @param {number} id */
function remove(id) {
  flights.get(id)?.element.remove();
  flights.delete(id);
}

/** @param {number} elapsedMs */
function move(elapsedMs) {
  /** @type {import("./geometry.js").Point[]} */
  const labels = [];
  for (const [id, flight] of flights) {
    flight.waitMs = Math.max(0, flight.waitMs - elapsedMs);
    if (flight.waitMs === 0) flight.drawn = Math.min(flight.goal, flight.drawn + flight.pace * elapsedMs);
    if (flight.drawn >= goneAt(flight.message)) remove(id);
    else draw(flight, labels);
  }
}

function animate() {
  const elapsedMs = performance.now() - lastFrame;
  if (elapsedMs >= frameMs) {
    lastFrame += elapsedMs;
    move(elapsedMs);
  }
  const isMoving = [...flights.values()].some((it) => it.drawn < it.goal || it.waitMs > 0);
  frame = isMoving ? requestAnimationFrame(animate) : 0;
}

/**
 * The message that ends at this very moment, as after a step. It stays on the map.
 * @param {import("./types.js").Simulated} sim
 */
export const heldMessage = ({ messages, now }) => (isRunning ? undefined : messages.filter((it) => it.ends === now).pop());

/**
 * @param {import("./types.js").Simulated} sim
 * @param {boolean} hasJumped
 */
export function showFlights(sim, hasJumped) {
  const isStill = hasJumped || sim.now < lastNow || reducedMotion.matches;
  const listed = new Map(sim.messages.map((it) => [it.id, it]));
  for (const [id, { message }] of flights) {
    const isPast = !isRunning && message.ends <= lastNow && lastNow < sim.now;
    if (isStill || isPast || (!listed.has(id) && message.ends > sim.now)) remove(id);
  }
  heldId = heldMessage(sim)?.id;
  route.removeAttribute("d");
  for (const [id, message] of listed) {
    const isDue = id === heldId || (message.ends > (isStill ? sim.now : lastNow) && flights.size < flightsMax);
    const isOnLink = message.from !== message.to && message.from !== "client" && message.to !== "client";
    if (isDue && isOnLink && !flights.has(id)) flights.set(id, makeFlight(message));
  }
  for (const [id, flight] of flights) {
    const { sent, ends } = (flight.message = listed.get(id) ?? flight.message);
    flight.goal = id === heldId ? 1 : ends <= sim.now ? goneAt(flight.message) : Math.max(0, (sim.now - sent) / (ends - sent));
    flight.pace = Math.min(1 / travelMs, Math.abs(flight.goal - flight.drawn) / (isRunning ? tickMs : travelMs / 2));
    if (isStill) flight.drawn = flight.goal;
    if (isStill || id === heldId) flight.waitMs = 0;
    if (id === heldId) layer.append(flight.element);
  }
  lastNow = sim.now;
  move(0);
  if (frame !== 0) return;
  lastFrame = performance.now();
  animate();
}

find("map", SVGSVGElement).addEventListener("nodesmove", () => move(0));
