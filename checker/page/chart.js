// The picture: a row for each process, a bar for each operation from its begin to its end, and the order in it.
const canvas = $('chart'), mini = $('mini');
const TOP = 24, ROW = 38, BAR = 20, DROP = 15; // of a row: where its bar begins
const COLORS = ['back', 'ink', 'soft', 'line', 'grid', 'ok', 'ok-ink', 'unknown', 'fail', 'core', 'point', 'select'];
const colors = {};
function readColors() {
  const style = getComputedStyle(document.documentElement);
  for (const name of COLORS) colors[name] = style.getPropertyValue('--' + name).trim();
}
function fit(target) {
  const ratio = devicePixelRatio || 1, width = target.clientWidth, height = target.clientHeight;
  if (target.width !== Math.round(width * ratio) || target.height !== Math.round(height * ratio)) {
    target.width = Math.round(width * ratio); target.height = Math.round(height * ratio);
  }
  const g = target.getContext('2d'); g.setTransform(ratio, 0, 0, ratio, 0, 0); return g;
}

// The names of processes stand left of this.
const nameWidth = (() => {
  const longest = Math.max(4, ...data.processes.slice(0, 2000).map(name => name.length));
  return () => Math.min(canvas.clientWidth < 600 ? 76 : 150, longest * 7 + 64);
})();
const room = () => Math.max(1, canvas.clientWidth - nameWidth() - 8);
const toX = place => nameWidth() + 4 + (place - view.from) / (view.to - view.from) * room();
const toPlace = x => view.from + (x - nameWidth() - 4) / room() * (view.to - view.from);
const colorOf = i => core.has(i) ? colors.core : outcome[i] === OK ? colors.ok : outcome[i] === UNKNOWN ? colors.unknown : colors.fail;
const rowY = l => TOP + rowOf[l] * ROW - view.top;

/// The place in a lane from which on operations begin at `place` or later, less one.
function firstFrom(list, place) {
  let a = 0, b = list.length;
  while (a < b) { const m = (a + b) >> 1; if (startOf(list[m]) < place) a = m + 1; else b = m; }
  return Math.max(0, a - 1);
}

const byCall = Array.from({ length: count }, (_, i) => i);

function drawTimes(g, w) {
  const span = view.to - view.from, raw = span / Math.max(2, w / 110), unit = Math.pow(10, Math.floor(Math.log10(raw)));
  const step = [1, 2, 5, 10].map(k => k * unit).find(s => s >= raw);
  for (let v = Math.ceil(view.from / step) * step; v <= view.to; v += step) g.fillText((v / 1e6).toLocaleString('en') + ' ms', toX(v) + 3, 12);
}
// Numbers of lines, of events where there are none.
function drawLines(g) {
  let free = nameWidth();
  for (let n = firstFrom(byCall, view.from); n < count; n++) {
    const i = n, x = toX(startOf(i)); if (x > canvas.clientWidth - 40) break;
    if (x < free || !shown[i]) continue;
    const words = data.call_line[i] ? 'line ' + data.call_line[i] : '#' + call[i];
    g.fillText(words, x, 12); g.fillRect(x, TOP - 5, 1, 5); free = x + words.length * 6 + 24;
  }
}

// Shortens in the middle, because the result is at the end.
function elide(words, width) {
  const letters = Math.floor(width / LETTER), head = Math.floor(letters / 3);
  return words.length <= letters ? words : letters < 4 ? '' : words.slice(0, head) + '…' + words.slice(head + 1 - letters);
}
function drawWords(g, words, y, from, to, color, x) {
  if (to <= from) return;
  g.save(); g.beginPath(); g.rect(from, y, to - from, BAR); g.clip();
  g.fillStyle = color; g.fillText(words, x, y + BAR / 2 + 1); g.restore();
}
// `next`: where the next operation of the lane begins; words may go on up to there.
function drawBar(g, i, y, next) {
  const a = toX(startOf(i)), isOpen = ret[i] === NONE, color = colorOf(i);
  const b = isOpen ? a + Math.min(wordsWidth(i), Math.max(2, next - a - 4)) : toX(endOf(i));
  const width = Math.max(1.5, b - a);
  if (isOpen) {
    const fade = g.createLinearGradient(a, 0, a + width, 0); fade.addColorStop(0, color); fade.addColorStop(.7, color); fade.addColorStop(1, 'transparent');
    g.fillStyle = fade; g.fillRect(a, y, width, BAR);
  } else {
    g.globalAlpha = outcome[i] === FAIL ? .5 : 1; g.fillStyle = color; g.fillRect(a, y, width, BAR); g.globalAlpha = 1;
  }
  if (i === view.selected) { g.strokeStyle = colors.select; g.lineWidth = 2; g.strokeRect(a - 2, y - 2, width + 4, BAR + 4); g.lineWidth = 1; }
  const inside = outcome[i] === FAIL ? colors.ink : colors['ok-ink'];
  const x = Math.max(a, nameWidth()) + 5, end = Math.min(canvas.clientWidth, isOpen ? b : Math.max(b, next - 4));
  if (end - x < 4 * LETTER) return;
  const words = elide(label(i), end - x);
  drawWords(g, words, y, a, a + width, inside, x); drawWords(g, words, y, a + width, end, colors.ink, x);
}
// A pin where each operation takes effect, and its number in the order where there is room.
function drawOrder(g, order) {
  let a = 0, b = order.length;
  while (a < b) { const m = (a + b) >> 1; if (point[order[m]] < view.from) a = m + 1; else b = m; }
  let last = a; while (last < order.length && point[order[last]] <= view.to) last++;
  if (last - a > 1500) return; // too dense to read
  g.fillStyle = colors.point; g.font = '10px system-ui'; g.textAlign = 'center';
  let free = -Infinity;
  for (let n = a; n < last; n++) {
    const i = order[n]; if (!shown[i]) continue;
    const x = toX(point[i]), y = rowY(lane[i]); if (y < TOP - ROW || y > canvas.clientHeight) continue;
    g.beginPath(); g.moveTo(x - 3.5, y + DROP - 4); g.lineTo(x + 3.5, y + DROP - 4); g.lineTo(x, y + DROP + 3); g.fill();
    const half = String(n + 1).length * 3 + 3;
    if (last - a <= 250 && (x - half > free || n === 0 || lane[order[n - 1]] !== lane[i])) { g.fillText(n + 1, x, y + DROP - 9); free = x + half; }
  }
  g.textAlign = 'left';
}
// Who works in each lane, of those in view.
function drawNames(g, h, names) {
  const width = nameWidth();
  g.fillStyle = colors.back; g.fillRect(0, TOP, width, h); g.fillStyle = colors.line; g.fillRect(width - 1, TOP, 1, h);
  g.font = '12px system-ui'; g.fillStyle = colors.ink;
  for (const [l, all] of names) {
    const words = (canvas.clientWidth < 600 ? '' : 'process ') + all.slice(0, 8).map(p => data.processes[p]).join(', ') + (all.length > 8 ? ', …' : '');
    g.save(); g.beginPath(); g.rect(0, rowY(l), width - 6, ROW); g.clip(); g.fillText(words, 8, rowY(l) + DROP + BAR / 2 + 1); g.restore();
  }
}
function draw() {
  const g = fit(canvas), w = canvas.clientWidth, h = canvas.clientHeight, drawn = [], names = [];
  g.fillStyle = colors.back; g.fillRect(0, 0, w, h); g.textBaseline = 'middle';
  const firstRow = Math.max(0, Math.floor(view.top / ROW)), lastRow = Math.ceil((view.top + h - TOP) / ROW);
  for (const l of rows.slice(firstRow, lastRow + 1)) {
    const list = lanes[l], here = [];
    g.fillStyle = colors.grid; g.fillRect(0, rowY(l) + ROW - 1, w, 1); g.font = '12px ui-monospace, monospace';
    if (firstOpen[l] !== NONE) {
      const y = rowY(l) + DROP + BAR + 3.5;
      g.strokeStyle = colors.unknown; g.setLineDash([3, 4]); g.beginPath(); g.moveTo(toX(startOf(firstOpen[l])), y); g.lineTo(w, y); g.stroke(); g.setLineDash([]);
    }
    let taken = -Infinity; // the last pixel of a row that is too dense for a bar each
    for (let n = firstFrom(list, view.from); n < list.length; n++) {
      const i = list[n]; if (startOf(i) > view.to) break; if (!shown[i]) continue;
      const a = toX(startOf(i)), b = ret[i] === NONE ? a + 1.5 : toX(endOf(i)); if (ret[i] !== NONE && b < nameWidth()) continue;
      if (!here.includes(process[i]) && here.length < 9) here.push(process[i]);
      if (b - taken < .7 && i !== view.selected && !core.has(i)) continue;
      taken = b; drawn.push(i);
      let next = n + 1; while (next < list.length && !shown[list[next]]) next++;
      drawBar(g, i, rowY(l) + DROP, next < list.length ? toX(startOf(list[next])) : w);
    }
    if (!here.length) here.push(process[list[firstFrom(list, view.from)]]);
    names.push([l, here]);
  }
  for (const order of orders) if (isOfKey(order[0]) && (view.key !== NONE || orders.length <= 8)) drawOrder(g, order);
  drawNames(g, h, names);
  g.fillStyle = colors.back; g.fillRect(0, 0, w, TOP - 1); g.fillStyle = colors.soft; g.font = '11px system-ui';
  if (w < 600) g.fillText('process', 8, 12);
  if (view.byTime) drawTimes(g, w); else drawLines(g);
  g.fillStyle = colors.line; g.fillRect(0, TOP - 1, w, 1);
  canvas.drawn = drawn; // for whoever tests the page
}

let overview = null;
function drawMini() {
  const isWhole = view.to - view.from >= axisEnd() * .98; mini.hidden = isWhole; if (isWhole) return;
  const g = fit(mini), w = mini.clientWidth, h = mini.clientHeight, end = axisEnd() || 1;
  if (!overview || overview.width !== w || overview.byTime !== view.byTime) {
    const bins = new Uint32Array(w), open = new Uint32Array(w), red = new Uint8Array(w);
    for (let i = 0; i < count; i++) {
      if (!shown[i]) continue;
      const x = Math.min(w - 1, Math.floor(startOf(i) / end * w)); bins[x]++; if (outcome[i] === UNKNOWN) open[x]++; if (core.has(i)) red[x] = 1;
    }
    overview = { width: w, byTime: view.byTime, bins, open, red, max: bins.reduce((a, b) => Math.max(a, b), 1) };
  }
  g.clearRect(0, 0, w, h);
  for (let x = 0; x < w; x++) {
    const tall = overview.bins[x] / overview.max * (h - 12); g.fillStyle = colors.ok; g.fillRect(x, h - tall, 1, tall);
    if (overview.open[x]) { g.fillStyle = colors.unknown; g.fillRect(x, h - Math.min(tall, 6), 1, Math.min(tall, 6)); }
    if (overview.red[x]) { g.fillStyle = colors.core; g.fillRect(x - 1, 0, 3, h); }
  }
  g.strokeStyle = colors.select; g.lineWidth = 2; g.strokeRect(view.from / end * w, 1, Math.max(3, (view.to - view.from) / end * w), h - 2); g.lineWidth = 1;
}
let isQueued = false;
function drawSoon() { if (!isQueued) { isQueued = true; requestAnimationFrame(() => { isQueued = false; draw(); drawMini(); }); } }
function drawAll() { overview = null; drawSoon(); }
