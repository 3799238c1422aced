// Copies of the simulator's memory, so that going back need not replay from the seed. Between two
// calls, that memory is the simulator's whole state. Times are simulated microseconds.

const interval = 15e6;
const copiesMax = 8;
const bytesMax = 200 * 2 ** 20;

/** The checkpoints of one scenario. None is later than the moment that the page has asked for. */
export class Checkpoints {
  /** @type {{at: number, memory: Uint8Array}[]} */
  #copies = [];
  #now = 0;
  #simulator;

  /** @param {import("simulator.mjs").Simulator} simulator */
  constructor(simulator) {
    this.#simulator = simulator;
  }

  /**
   * Notes the simulator's time, and takes a copy if one is due.
   * @param {number} now
   */
  reach(now) {
    this.#now = now;
    const bytes = this.#simulator._sbrk(0);
    if (now < (this.#copies.at(-1)?.at ?? 0) + interval || bytes > bytesMax) return;
    const total = () => this.#copies.reduce((sum, it) => sum + it.memory.length, bytes);
    while (this.#copies.length >= copiesMax || total() > bytesMax) this.#dropOne();
    try {
      this.#copies.push({ at: now, memory: this.#simulator.HEAPU8.slice(0, bytes) });
    } catch {
      this.#copies = []; // the device is short of memory, and a replay needs none
    }
  }

  /**
   * Prepares a seek. If it goes back, restores the last copy before its target.
   * @param {number} to
   */
  rewind(to) {
    if (!Number.isInteger(to) || to < 0) return;
    this.#copies = this.#copies.filter((it) => it.at <= to); // an action may change that future
    const copy = this.#copies.at(-1);
    if (!copy || to >= this.#now) return;
    const simulator = this.#simulator;
    const scenarios = simulator.UTF8ToString(simulator._lab_save_scenarios());
    simulator.HEAPU8.fill(0, copy.memory.length, simulator._sbrk(0)).set(copy.memory);
    const text = simulator.stringToNewUTF8(scenarios);
    simulator._lab_load_scenarios(text);
    simulator._free(text);
  }

  /** Drops the copy that leaves the smallest gap for its age, so that gaps grow with age. */
  #dropOne() {
    const times = [0, ...this.#copies.map((it) => it.at), this.#now];
    const costs = this.#copies.map((_, i) => (times[i + 2] - times[i]) / (this.#now - times[i + 2]));
    this.#copies.splice(costs.indexOf(Math.min(...costs)), 1);
  }
}
