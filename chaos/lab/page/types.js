// What the lab sends (scene_json.cc, routes.cc). This file has only types.

/** @typedef {"answered" | "down" | "waited" | "stale" | "unknown" | "refused" | "lost"} Mark */
/** @typedef {Record<Mark, number>} Totals */
/** @typedef {{name: string, role: string, term: number, hints: number}} Node */
/**
 * A fault that lasts. A link is written "n1>n2".
 * @typedef {{id: string, kind: string, words: string, nodes: string[], links: string[]}} Trouble
 */
/**
 * `cells` has the first letters of the marks of each second, the newest second last.
 * @typedef {{node: string, cells: string[], totals: Totals}} Row
 */
/** @typedef {{keyspace: string, mode: "cp" | "ap", merge: string, read: string, write: string, rows: Row[], totals: Totals}} Lane */
/**
 * @typedef {object} Scene
 * @property {number} second since the lab began
 * @property {number} counted_since the second at which the totals began
 * @property {string} headline
 * @property {string} error
 * @property {Node[]} nodes with their roles in the first lane's keyspace
 * @property {string[][]} sides
 * @property {Trouble[]} troubles
 * @property {Lane[]} lanes
 * @property {{from: number, to: number, words: string}[]} bands
 * @property {{keyspace: string, key: string, item: string, what: string}[]} lost
 * @property {number} rate
 * @property {number} checked
 * @property {string} wrong
 * @property {number} steps
 * @property {{name: string, at: number, length: number}} playing
 * @property {{running: boolean, at: number, length: number, report: boolean, error: string}} rerun
 */
/**
 * @typedef {{sentence: string, owners: string[], answering: string[], arithmetic: string,
 *            reason: string, moral: string, keyspace: string, key: string}} Why
 */
/** @typedef {{name: string, title: string, question: string, choices: string[], right: number, answer: string}} Lesson */
/** @typedef {{node: string, holds: string, written: string, hints: string, wins: boolean}} Copy */

export {};
