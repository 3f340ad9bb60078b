import { append, follow } from '../tidemark.js';

const POINTS = 300;
const query = new URLSearchParams(location.search);
const stream = query.get('stream') ?? 'demo';
const field = query.get('field') ?? 'value';
const part = id => document.getElementById(id);

/** The newest values, in the order of their arrival. */
let points = [];
let isAfterGap = false;
let drawn;
let token;

// ---- the stream

function start() {
  follow(stream, add, { tail: POINTS, wait: true, awaitHandler: true, token, onGap: () => { isAfterGap = true; }, onState: show });
}

function add({ data, time, at }) {
  const given = typeof data === 'object' ? data?.[field] : data;
  const value = typeof given === 'string' && given.trim() ? Number(given) : given;
  if (!Number.isFinite(value)) return;
  points = [...points.slice(1 - POINTS), { value, time: time ?? at, isAfterGap }];
  isAfterGap = false;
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
  const last = points.at(-1);
  if (!last || last === drawn) return;
  drawn = last;

  // Writers have their own clocks, so a value may arrive after a later one.
  const byTime = [...points].sort((a, b) => a.time - b.time);
  const [from, to] = [byTime[0].time, byTime.at(-1).time];
  const [low, high] = rangeOf(points.map(point => point.value));
  const ticks = ticksBetween(low, high);
  const { width, height } = part('chart').getBoundingClientRect();
  const left = 24 + 8 * Math.max(4, ...ticks.map(tick => format(tick).length));
  const x = ({ time }) => left + (width - left - 24) * (time - from) / (to - from || 1);
  const y = value => height - 40 - (height - 64) * (value - low) / (high - low);

  part('chart').replaceChildren(
    ...ticks.flatMap(tick => [
      svg('line', { x1: left, x2: width - 24, y1: y(tick), y2: y(tick) }),
      svg('text', { x: left - 8, y: y(tick) + 4, 'text-anchor': 'end' }, format(tick)),
    ]),
    svg('text', { x: left, y: height - 12 }, new Date(from).toLocaleTimeString()),
    svg('text', { x: width - 24, y: height - 12, 'text-anchor': 'end' }, new Date(to).toLocaleTimeString()),
    svg('path', { d: byTime.map((point, i) => `${i === 0 || point.isAfterGap ? 'M' : 'L'}${x(point)},${y(point.value)}`).join('') }),
    svg('circle', { cx: x(last), cy: y(last.value), r: 4 }),
  );
  part('latest').textContent = format(last.value);
  document.title = `${last.value} – ${field} of ${stream}`;
}

function format(number) {
  const isExtreme = number !== 0 && (Math.abs(number) < 1e-6 || Math.abs(number) >= 1e15);
  return number.toLocaleString(undefined, { maximumSignificantDigits: 15, notation: isExtreme ? 'scientific' : 'standard' });
}

/** Values that are equal, or nearly so, get some room above and below. */
function rangeOf(values) {
  const [low, high] = [Math.min(...values), Math.max(...values)];
  const room = high - low > Math.abs(high) * 1e-13 ? 0 : Math.abs(high) / 10 || 1;
  return [low - room, high + room];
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
  const next = () => (points.at(-1)?.value ?? 50) + Math.round(Math.random() * 20 - 10);
  // While the server is away, values are dropped.
  const feed = () => append(stream, { [field]: next() }, { token, deadlineMs: 0 }).catch(() => {});
  clearInterval(feeding);
  feeding = feeding ? undefined : setInterval(feed, 250);
  part('feed').textContent = feeding ? 'Stop feeding it' : 'Feed it from this page';
};
part('title').textContent = `${field} of ${stream}`;
part('shell').textContent = `while sleep 1; do curl -s -H content-type:application/json -d '{"${field}":'$((RANDOM % 100))'}' \\
  ${location.origin}/v1/streams/${encodeURIComponent(stream)}/events; done`;
onresize = () => { drawn = undefined; };
start();
draw();
part('source').textContent = await (await fetch('chart.js')).text();
