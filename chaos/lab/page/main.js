// Follows the lab's event stream, and gives each scene to the parts of the page.
import { setUpControls, showControls } from "./controls.js";
import { byId, setText } from "./dom.js";
import { setUpKeys } from "./keys.js";
import { showLanes } from "./lanes.js";
import { setUpLessons, showLesson } from "./lessons.js";
import { showMap } from "./map.js";
import { showWhy } from "./why.js";

let isSetUp = false;

/** @param {import("./types.js").Scene} scene */
function show(scene) {
  if (!isSetUp) {
    isSetUp = true;
    setUpControls(scene);
    setUpKeys(scene);
    setUpLessons();
  }
  setText(byId("headline"), scene.headline);
  setText(byId("error"), scene.error);
  for (const part of [showControls, showMap, showLanes, showWhy, showLesson]) part(scene);
}

function listen() {
  const events = new EventSource("events");
  events.addEventListener("scene", (event) => show(JSON.parse(event.data)));
  events.addEventListener("state", (event) => setText(byId("state"), event.data));
  events.onerror = () => setText(byId("error"), events.readyState === EventSource.CLOSED
    ? "The lab refused the connection. Close other lab tabs, or open the URL that `rift lab` printed."
    : "The lab does not respond, so this page is out of date. Is `rift lab` still running?");
  return events;
}

// A browser has only six connections to one host, so a hidden tab gives its stream up.
let stream = document.hidden ? undefined : listen();
document.addEventListener("visibilitychange", () => {
  stream?.close();
  stream = document.hidden ? undefined : listen();
});
