import { append, follow } from '../tidemark.js';

const POINTS = 300;
const query = new URLSearchParams(location.search);
const stream = query.get('stream') ?? 'demo';
const field = query.get('field') ?? 'value';
const part = id => document.getElementById(id);

/** The newest values, and null where events are missing. */
let points = [];
let drawn;
let token;

// ---- the stream

function start() {
  follow(stream, add, { tail: POINTS, wait: true, awaitHandler: true, token, onGap: () => points.push(null), onState: show });
}

function add({ data, time, at }) {
  const value = Number(typeof data === 'object' ? data?.[field] : data);
  if (!Number.isNaN(value)) points.push({ value, time: time ?? at });
}

function show(state, problem) {
  const texts = { open: 'reading', live: 'live', waiting: 'the server is away; connecting again', ended: problem?.detail };
  part('state').className = state;
  part('state').textContent = problem?.status === 404 ? problem.detail : texts[state];
  if (state !== 'ended') return;
  if (problem.status === 401) token = prompt('This server asks for a token.');
  // A stream that was deleted may come again.
  if (problem.status === 404 || token) setTimeout(start, 1_000);
}

// ---- the chart

function draw() {
  requestAnimationFrame(draw);
  points = points.slice(-POINTS);
  const known = points.filter(point => point);
  const last = known.at(-1);
  if (!last || last === drawn) return;
  drawn = last;

  const { width, height } = part('chart').getBoundingClientRect();
  const values = known.map(point => point.value);
  const low = Math.min(...values);
  const high = Math.max(...values, low + 1e-9);
  const x = ({ time }) => 56 + (width - 80) * (time - known[0].time) / (last.time - known[0].time || 1);
  const y = value => height - 40 - (height - 64) * (value - low) / (high - low);

  const line = points.map((point, i) => point ? `${points[i - 1] ? 'L' : 'M'}${x(point)},${y(point.value)}` : '').join('');
  const ticks = ticksBetween(low, high).flatMap(tick => [
    svg('line', { x1: 56, x2: width - 24, y1: y(tick), y2: y(tick) }),
    svg('text', { x: 48, y: y(tick) + 4, 'text-anchor': 'end' }, tick.toLocaleString()),
  ]);
  part('chart').replaceChildren(
    ...ticks,
    svg('text', { x: 56, y: height - 12 }, new Date(known[0].time).toLocaleTimeString()),
    svg('text', { x: width - 24, y: height - 12, 'text-anchor': 'end' }, new Date(last.time).toLocaleTimeString()),
    svg('path', { d: line }),
    svg('circle', { cx: x(last), cy: y(last.value), r: 4 }),
  );
  part('latest').textContent = last.value.toLocaleString();
  document.title = `${last.value} – ${field} of ${stream}`;
}

function ticksBetween(low, high) {
  const rough = (high - low) / 4;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * [1, 2, 5, 10].find(factor => factor * power >= rough);
  const first = Math.ceil(low / step);
  return Array.from({ length: Math.floor(high / step) - first + 1 }, (_, i) => (first + i) * step);
}

function svg(name, attributes, text = '') {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.textContent = text;
  return element;
}

// ---- the rest of the page

let feeding;
part('feed').onclick = () => {
  let value = 50;
  // While the server is away, values are dropped.
  const feed = () => append(stream, { [field]: value += Math.round(Math.random() * 20 - 10) }, { token, deadlineMs: 0 }).catch(() => {});
  clearInterval(feeding);
  feeding = feeding ? undefined : setInterval(feed, 250);
  part('feed').textContent = feeding ? 'Stop feeding it' : 'Feed it from this page';
};
part('title').textContent = `${field} of ${stream}`;
part('shell').textContent = `while sleep 1; do curl -s -H content-type:application/json -d '{"${field}":'$((RANDOM % 100))'}' \\
  ${location.origin}/v1/streams/${encodeURIComponent(stream)}/events; done`;
part('source').textContent = await (await fetch('chart.js')).text();
start();
draw();
