// Where things stand on the map.

/** @typedef {{x: number, y: number}} Point */

export const centre = { x: 260, y: 218 };
const radius = { x: 160, y: 150 };

/**
 * Puts the nodes on a ring. The nodes of a side stand together, and the sides stand apart.
 * @param {string[][]} sides
 * @returns {Map<string, Point>}
 */
export function placesOf(sides) {
  const gap = sides.length > 1 ? 1.8 / sides.length : 0; // in places for a node
  const step = (2 * Math.PI) / (sides.flat().length + gap * sides.length);
  const places = new Map();
  let angle = -Math.PI / 2;
  for (const side of sides) {
    for (const node of side) {
      places.set(node, { x: centre.x + radius.x * Math.cos(angle), y: centre.y + radius.y * Math.sin(angle) });
      angle += step;
    }
    angle += gap * step;
  }
  return places;
}

/**
 * The centre of a node's label, relative to the node. The whole label lies beyond the ring's
 * tangent, where no link runs.
 * @param {Point} node
 * @param {{width: number, height: number}} label
 */
export function labelOffset(node, { width, height }) {
  const angle = Math.atan2((node.y - centre.y) / radius.y ** 2, (node.x - centre.x) / radius.x ** 2);
  const [x, y] = [Math.cos(angle), Math.sin(angle)];
  const distance = 35 + (Math.abs(x) * width + Math.abs(y) * height) / 2;
  return { x: x * distance, y: y * distance };
}

/**
 * @param {Point} from
 * @param {Point} to
 * @param {number} share of the way
 */
export const between = (from, to, share) => ({ x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share });

/**
 * A ray from a point inside crosses the outline an odd number of times.
 * @param {Point} point
 * @param {Point[]} outline closed from its last point to its first
 */
export function isInside(point, outline) {
  const crossed = outline.filter((from, i) => {
    const to = outline[(i + 1) % outline.length];
    return from.y > point.y !== to.y > point.y && point.x < between(from, to, (point.y - from.y) / (to.y - from.y)).x;
  });
  return crossed.length % 2 === 1;
}

/** @param {Point[]} points */
export const pathOf = (points) => `M${points.map(({ x, y }) => `${x.toFixed(1)},${y.toFixed(1)}`).join("L")}Z`;
