// The history as columns, an entry for each operation in the order of their calls, and where each stands.
const data = JSON.parse(document.getElementById('data').textContent);
const $ = id => document.getElementById(id);
const NONE = -1;

// Large numbers come as differences.
const sum = column => { let total = 0; for (let i = 0; i < column.length; i++) column[i] = total += column[i]; };
sum(data.call); sum(data.call_ns); sum(data.call_line);
for (const part of data.parts) sum(part.order);
data.ret.forEach((length, i) => { if (length !== NONE) { data.ret[i] = data.call[i] + length; data.ret_ns[i] += data.call_ns[i]; } });

const { call, ret, lane, process, f, outcome, key: keyOf } = data;
const count = call.length;
const OUTCOMES = ['ok', 'failed', 'unknown'];
const [OK, FAIL, UNKNOWN] = [0, 1, 2];
const text = i => i === NONE ? '' : data.texts[i];
const who = i => data.processes[process[i]];
const keyText = part => part.key === NONE ? '' : text(data.keys[part.key]);
const core = new Set(data.parts.flatMap(part => part.core));
const refuted = data.parts.find(part => part.verdict === 'not linearizable');

const READS = new Set(['read', 'get', 'dequeue', 'pop']); // for these, nil is a result
function label(i) {
  const asked = text(data.argument[i]), answered = text(data.result[i]) || (outcome[i] === OK && READS.has(data.names[f[i]]) ? 'nil' : '');
  if (data.levels) return `T${i} ` + (answered || asked) + (outcome[i] === UNKNOWN ? ' ?' : ''); // the steps say it all
  return data.names[f[i]] + (asked ? ' ' + asked : '') + (answered && answered !== asked ? ' → ' + answered : '') + (outcome[i] === UNKNOWN ? ' ?' : '');
}

// A row for each lane: where an operation is never answered, another process goes on behind it.
const lanes = [];
for (let i = 0; i < count; i++) (lanes[lane[i]] ||= []).push(i);

// One object is looked at, or all.
const view = { from: 0, to: 1, top: 0, byTime: false, key: NONE, f: '', outcome: '', process: '', query: '', selected: NONE, onlyCore: false };
const isOfKey = i => view.key === NONE || keyOf[i] === view.key;
const isPlaced = i => isOfKey(i) && (!view.onlyCore || core.has(i));

// The place of every event in a picture that gives each operation that is looked at the room that its words need.
const LETTER = 7.3, LABEL_MAX = 420, EVENT = 7;
const wordsWidth = i => Math.min(core.has(i) ? room() - 24 : LABEL_MAX, label(i).length * LETTER + 12);
const column = new Float64Array(data.events + 2);
function placeEvents() {
  const begins = new Int32Array(data.events + 2).fill(NONE), ends = new Int32Array(data.events + 2).fill(NONE);
  for (let i = 0; i < count; i++) if (isPlaced(i)) { begins[call[i]] = i; if (ret[i] !== NONE) ends[ret[i]] = i; }
  const freeFrom = new Float64Array(lanes.length);
  let x = 0;
  for (let event = 0; event < column.length; event++) {
    const begun = begins[event], ended = ends[event];
    if (begun !== NONE) x = Math.max(x, freeFrom[lane[begun]]);
    if (ended !== NONE) x = Math.max(x, column[call[ended]] + wordsWidth(ended));
    column[event] = x;
    if (begun !== NONE) freeFrom[lane[begun]] = x + (ret[begun] === NONE ? wordsWidth(begun) : 0) + 5;
    if (ended !== NONE) freeFrom[lane[ended]] = x + 5;
    if (begun !== NONE || ended !== NONE) x += EVENT;
  }
  for (const free of freeFrom) column[column.length - 1] = Math.max(column[column.length - 1], free);
}

const startOf = i => view.byTime ? data.call_ns[i] : column[call[i]];
const axisEnd = () => view.byTime ? data.end_ns : column[column.length - 1];
const endOf = i => ret[i] === NONE ? axisEnd() : view.byTime ? data.ret_ns[i] : column[ret[i]];

// The orders: one of each object that has one, and the longest of the object that has none.
const orders = data.parts.filter(part => part.order.length).map(part => part.order);
if (data.dead_end) {
  orders.push(data.dead_end.order);
  data.dead_end.order.forEach((i, n) => { data.state_after[i] = data.dead_end.states[n]; });
}
const position = new Int32Array(count).fill(NONE), orderOf = new Int32Array(count).fill(NONE);
orders.forEach((order, o) => order.forEach((i, n) => { position[i] = n; orderOf[i] = o; }));

// Where each operation takes effect: as early as the order allows, those of one place side by side.
const point = new Float64Array(count).fill(NaN);
function placePoints() {
  for (const order of orders) {
    let last = -Infinity;
    for (const i of order) { last = Math.max(last, startOf(i)); point[i] = last; }
    for (let n = 0, m = 0; n < order.length; n = m) {
      let room = Infinity;
      for (m = n; m < order.length && point[order[m]] === point[order[n]]; m++) room = Math.min(room, endOf(order[m]) - point[order[n]]);
      // Before the next one, too.
      if (m < order.length) room = Math.min(room, point[order[m]] - point[order[n]]);
      for (let k = n; k < m; k++) point[order[k]] += room * (k - n + 1) / (m - n + 1);
    }
  }
}

// Which operations are looked at; the lanes that have any are the rows of the picture.
const shown = new Uint8Array(count).fill(1), rowOf = new Int32Array(lanes.length), firstOpen = new Int32Array(lanes.length);
let rows = [];
function filter() {
  const query = view.query.toLowerCase();
  const fits = i => isOfKey(i) && (view.f === '' || f[i] === +view.f) &&
    (view.outcome === '' || outcome[i] === +view.outcome) && (view.process === '' || process[i] === +view.process) &&
    (!view.onlyCore || core.has(i)) && (query === '' || [data.names[f[i]], label(i), text(data.witness[i])].join(' ').toLowerCase().includes(query));
  for (let i = 0; i < count; i++) shown[i] = fits(i) ? 1 : 0;
  rows = [];
  lanes.forEach((list, l) => {
    rowOf[l] = rows.length; if (list.some(i => shown[i])) rows.push(l);
    firstOpen[l] = list.find(i => shown[i] && ret[i] === NONE) ?? NONE; // it may take effect all along
  });
}
