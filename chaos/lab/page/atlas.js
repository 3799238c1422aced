// A rough outline of the continents, and the places of regions and their nodes on it.
import { pathOf } from "./geometry.js";

/** @typedef {import("./geometry.js").Point} Point */
/** @typedef {import("./types.js").Region} Region */

export const world = { width: 520, height: 300 };
export const nodeScale = 0.58;
const nodeSpacing = 38;

/** @type {(longitude: number, latitude: number) => Point} */
const project = (longitude, latitude) => ({ x: ((longitude + 168) / 360) * world.width, y: (84 - latitude) * 2.1 });

// Each is one coast, as "longitude,latitude" in degrees.
const coasts = [
  // the Americas, Greenland
  "-166,68 -156,71 -128,70 -108,68 -94,72 -82,68 -94,60 -81,52 -77,62 -65,60 -56,52 -66,45 -74,40 -76,35 -81,31 -80,25 " +
  "-84,30 -96,29 -97,21 -93,18 -87,21 -88,16 -83,15 -81,9 -72,12 -61,10 -51,4 -49,-1 -35,-6 -41,-22 -48,-26 -57,-38 " +
  "-65,-41 -68,-55 -75,-51 -70,-19 -76,-14 -81,-5 -78,7 -85,10 -92,14 -105,19 -117,32 -124,40 -124,48 -136,58 -148,61 -162,55",
  "-70,78 -50,82 -20,81 -22,70 -39,65 -44,60 -53,66 -57,75",
  // Eurasia, Britain, Japan
  "-9,37 -9,43 -1,44 -4,48 8,54 21,55 29,60 21,61 24,66 17,62 15,56 11,59 5,59 6,63 24,71 42,67 68,70 103,78 114,74 " +
  "160,70 189,67 177,62 164,60 157,51 156,61 142,59 136,55 141,52 128,40 129,35 119,39 122,30 116,23 106,20 109,12 " +
  "105,9 100,13 104,1 98,8 97,17 91,23 80,15 78,8 72,21 66,25 57,26 48,30 52,24 60,22 44,13 34,29 36,36 27,37 " +
  "26,41 22,37 13,46 17,39 9,44 3,43 -2,37",
  "-5,50 1,51 -3,59 -6,57 -3,54",
  "130,32 140,35 145,44 141,45 138,38",
  // Africa, Madagascar
  "-6,35 10,37 11,33 20,31 32,31 43,11 51,12 39,-5 41,-15 35,-22 28,-33 19,-35 12,-18 13,-9 9,4 -8,4 -17,13 -16,23",
  "49,-12 50,-16 47,-25 44,-24 44,-17",
  // Indonesia, New Guinea, Australia, New Zealand
  "95,5 106,-3 107,-6 116,-9 104,-7",
  "109,1 117,7 119,1 116,-4 110,-3",
  "131,-1 144,-4 150,-10 139,-8",
  "114,-22 122,-18 131,-11 137,-12 136,-15 141,-17 142,-11 153,-26 150,-38 141,-38 131,-31 116,-35",
  "173,-35 178,-38 170,-47 166,-46 174,-40",
];

export const land = coasts.map((coast) => pathOf(coast.split(" ").map((corner) => {
  const [longitude, latitude] = corner.split(",").map(Number);
  return project(longitude, latitude);
}))).join("");

/**
 * The first pattern that matches a region's name gives its place.
 * @type {[RegExp, Point][]}
 */
const sites = [
  [/sydney|melbourne|australia|oceania|^au\b|ap-southeast-2/, project(148, -30)],
  [/tokyo|japan|seoul|korea|(ap|asia)-northeast/, project(136, 38)],
  [/mumbai|india|(ap|asia)-south(?!e)/, project(76, 22)],
  [/singapore|asia|^ap(ac)?\b/, project(104, 6)],
  [/paulo|brazil|south.?america|^sa\b/, project(-52, -20)],
  [/africa|cape.?town|^af\b/, project(23, -24)],
  [/frankfurt|london|paris|dublin|ireland|europe|^eu\b/, project(14, 50)],
  [/oregon|california|us.?west|^west/, project(-122, 44)],
  [/virginia|ohio|york|america|^usa?\b|^east/, project(-84, 38)],
];

/** @param {Region} region */
const homeOf = ({ name }) => sites.find(([pattern]) => pattern.test(name))?.[1];
/** @param {Region} region */
const ringOf = ({ nodes }) => (nodes.length < 2 ? 0 : nodeSpacing / 2 / Math.sin(Math.PI / nodes.length));
/** @param {Region} region */
export const radiusOf = (region) => ringOf(region) + 20;

/**
 * The copy of `to` that is nearest to `from`: the map continues beyond its left and right edge.
 * @type {(from: Point, to: Point) => Point}
 */
export const nearestCopy = (from, to) => ({ x: to.x + world.width * Math.round((from.x - to.x) / world.width), y: to.y });
/** @type {(point: Point) => Point} */
export const wrapped = ({ x, y }) => ({ x: (x + world.width) % world.width, y });
/** @type {(a: Point, b: Point) => number} */
export const distance = (a, b) => Math.hypot(nearestCopy(a, b).x - a.x, b.y - a.y);

/**
 * A known name gets its own site, or the nearest one with room. Others get the loneliest site.
 * @param {Region[]} regions at most as many as there are sites
 */
export function centresOf(regions) {
  const homes = regions.map(homeOf);
  /** @type {Point[]} */
  const centres = [];
  for (const i of [...regions.keys()].sort((a, b) => Number(!homes[a]) - Number(!homes[b]))) {
    const home = homes[i];
    const roomAt = (/** @type {Point} */ site) => Math.min(world.width, ...centres.flatMap((it, j) => distance(site, it) - radiusOf(regions[j])));
    const byRoom = sites.map(([, site]) => site).reverse().sort((a, b) => roomAt(b) - roomAt(a));
    const near = home && byRoom.filter((it) => roomAt(it) > radiusOf(regions[i])).sort((a, b) => distance(a, home) - distance(b, home));
    centres[i] = near?.[0] ?? byRoom[0];
  }
  return centres;
}

/**
 * Whether every region is drawn at its real place. Only then may the map show the continents.
 * @param {Region[]} regions
 */
export const areAllAtHome = (regions) => centresOf(regions).every((centre, i) => centre === homeOf(regions[i]));

/**
 * Puts the nodes on a ring around the centre of their region.
 * @param {Region[]} regions
 * @returns {Map<string, Point>}
 */
export function placesIn(regions) {
  return new Map(centresOf(regions).flatMap(({ x, y }, i) => regions[i].nodes.map((node, j, all) => {
    const angle = (2 * Math.PI * j) / all.length;
    return [node, { x: x + ringOf(regions[i]) * Math.sin(angle), y: y - ringOf(regions[i]) * Math.cos(angle) }];
  })));
}
