// The licence notices of the libraries that the build compiles into the page.
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";

const packages = /^(emscripten|fmt|nlohmann_json|tomlplusplus|xxhash)-\d/;

/**
 * Returns an HTML comment. Conda keeps the texts in its package cache.
 * @param {string} prefix the conda environment
 */
export function noticesOf(prefix) {
  const records = readdirSync(join(prefix, "conda-meta")).filter((name) => packages.test(name));
  const notices = records.flatMap((record) => {
    const { name, version, license, extracted_package_dir: cache } =
      JSON.parse(readFileSync(join(prefix, "conda-meta", record), "utf8"));
    const folder = join(cache ?? "", "info/licenses");
    const files = existsSync(folder) ? readdirSync(folder).map((file) => join(folder, file)) : [];
    if (files.length === 0) console.warn(`The licence text of ${name} is missing. To get it, remove ${prefix} and build again.`);
    if (name === "emscripten") files.push(join(prefix, `lib/emscripten-${version}/system/lib/libc/musl/COPYRIGHT`));
    return [`This file includes ${name} ${version} (${license}).`, ...files.map((file) => readFileSync(file, "utf8"))];
  });
  return `<!--\n${notices.join("\n\n").replace(/-{2,}/g, "-")}\n-->\n`;
}
