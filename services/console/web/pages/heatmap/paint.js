// Paints the cells, of which there may be thousands, and the partition boundaries on a canvas.
import { token } from "../../lib/theme.js";
import { METRICS } from "./model.js";

const SHADES = 64;
const STOPS = ["--heatmap-1", "--heatmap-2", "--heatmap-3", "--heatmap-4", "--heatmap-5"];
const THROTTLE_BAR_PX = 4;

/** Return the colors from cold to hot. They match the gradient of the legend. */
function shades() {
  const stops = STOPS.map((name) => (token(name).match(/\w\w/g) ?? []).map((hex) => parseInt(hex, 16)));
  return Array.from({ length: SHADES }, (_, shade) => {
    const at = (shade / SHADES) * (stops.length - 1);
    const [cold, hot] = stops.slice(Math.floor(at));
    return `rgb(${cold.map((channel, i) => Math.round(channel + (hot[i] - channel) * (at % 1)))})`;
  });
}

/**
 * @param {HTMLCanvasElement} canvas @param {import("./model.js").Heat} heat @param {import("./model.js").Metric} metric
 * @param {number} peak the value that gets the hottest color
 */
export function paint(canvas, heat, metric, peak) {
  const context = canvas.getContext("2d");
  if (!context) return;
  canvas.width = canvas.clientWidth * devicePixelRatio;
  canvas.height = canvas.clientHeight * devicePixelRatio;
  const x = (/** @type {number} */ ms) => Math.round(((ms - heat.firstMs) / (heat.span_ms - heat.firstMs)) * canvas.width);
  const y = (/** @type {number} */ row) => Math.round((row / heat.rows.length) * canvas.height);
  /** @type {(period: import("./model.js").Period, top: number, bottom: number, color: string) => void} */
  const fill = ({ from_ms, to_ms }, top, bottom, color) => {
    context.fillStyle = color;
    context.fillRect(x(from_ms), top, x(to_ms) - x(from_ms), bottom - top);
  };

  const [colors, barColor, lineColor] = [shades(), token("--heatmap-throttled"), token("--surface")];
  const bar = Math.min(THROTTLE_BAR_PX * devicePixelRatio, y(1) / 2);
  for (const cell of heat.cells) {
    const [value, bottom] = [metric.of(cell), y(cell.band.end_row)];
    if (value > 0) fill(cell, y(cell.band.first_row), bottom, colors[Math.round((value / peak) * (SHADES - 1))]);
    if (METRICS.throttled.of(cell) > 0) fill(cell, bottom - bar, bottom, barColor);
  }
  for (const band of heat.bands.filter(({ first_row }) => first_row > 0)) fill(band, y(band.first_row), y(band.first_row) + devicePixelRatio, lineColor);
}
