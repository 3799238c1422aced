// The types of the two files that the build generates for worker.js.

declare module "simulator.mjs" {
  /** Numbers are addresses in the simulator's memory. */
  export interface Simulator {
    HEAPU8: Uint8Array;
    _lab_call(name: number, body: number): number;
    _lab_save_scenarios(): number;
    _lab_load_scenarios(saved: number): void;
    /** Returns the end of the used memory. */
    _sbrk(more: 0): number;
    _free(text: number): void;
    stringToNewUTF8(text: string): number;
    UTF8ToString(text: number): string;
  }
  export default function create(options: {
    instantiateWasm(imports: WebAssembly.Imports, done: (instance: WebAssembly.Instance) => void): void;
    printErr(line: string): void;
  }): Promise<Simulator>;
}

declare module "simulator.wasm.gz" {
  const bytes: Uint8Array<ArrayBuffer>;
  export default bytes;
}
