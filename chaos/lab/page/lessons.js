// Predict, then see: a choice starts the lesson, and its end shows the answer beside what happened.
import { act } from "./api.js";
import { button, byId, find, html, selectOf, set, setText } from "./dom.js";

/** @type {import("./types.js").Lesson[]} */
let lessons = [];
/** @type {{lesson: import("./types.js").Lesson, choice: number, hasBegun: boolean} | undefined} */
let started;
const progress = find("lesson-progress", HTMLProgressElement);

/**
 * @param {import("./types.js").Lesson} lesson
 * @param {number} choice
 */
async function begin(lesson, choice) {
  started = undefined;
  if (!(await act("play", { name: lesson.name }))) return;
  started = { lesson, choice, hasBegun: false };
  [...byId("choices").children].forEach((one, i) => set(one, { "aria-pressed": String(i === choice) }));
  byId("outcome").replaceChildren(html("p", {}, "Watch the responses of each node."));
  byId("headline").scrollIntoView({ block: "nearest" });
}

function offer() {
  const lesson = lessons[selectOf("lesson-name").selectedIndex];
  started = undefined;
  setText(byId("question"), lesson.question || lesson.title);
  const choices = lesson.choices.length > 0 ? lesson.choices : ["Play it"];
  byId("choices").replaceChildren(...choices.map((choice, i) => button(choice, () => begin(lesson, i))));
  byId("outcome").replaceChildren();
}

function offerNext() {
  const select = selectOf("lesson-name");
  select.selectedIndex = (select.selectedIndex + 1) % lessons.length;
  offer();
  select.focus();
}

/** @param {import("./types.js").Scene} scene */
export function showLesson({ playing, headline }) {
  progress.hidden = playing.name === "";
  set(progress, { value: playing.at, max: playing.length || 1 });
  if (!started) return;
  started.hasBegun ||= playing.name === started.lesson.name;
  if (playing.name === started.lesson.name || !started.hasBegun) return;
  const { lesson, choice } = started;
  started = undefined;
  if (playing.at < playing.length) return byId("outcome").replaceChildren(html("p", {}, "The lesson was interrupted. Choose again."));
  const verdict = choice === lesson.right ? "Right. " : `You chose “${lesson.choices[choice]}”. The answer is: `;
  byId("outcome").replaceChildren(
    lesson.answer ? html("p", {}, html("strong", {}, verdict), lesson.answer) : "",
    html("p", { class: "quiet" }, `Measured: ${headline}`),
    button("Next lesson", offerNext),
  );
  byId("outcome").scrollIntoView({ block: "nearest" });
}

export async function setUpLessons() {
  lessons = await (await fetch("lessons")).json();
  byId("lesson").hidden = lessons.length === 0;
  byId("no-lessons").hidden = lessons.length > 0;
  selectOf("lesson-name").append(...lessons.map((lesson, i) => new Option(`${i + 1}. ${lesson.title}`)));
  selectOf("lesson-name").onchange = offer;
  if (lessons.length > 0) offer();
}
