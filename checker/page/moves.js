// What a hand does: zoom, move, select, filter; and how the page begins.
function show(from, to) {
  const end = axisEnd() || 1, least = view.byTime ? 1000 : 60, span = Math.min(Math.max(to - from, least), end * 1.02 + least * .1);
  const a = Math.max(-span * .01, Math.min((from + to - span) / 2, end - span * .99));
  view.from = a; view.to = a + span; drawSoon();
}
const showAll = () => show(0, axisEnd());
function zoom(factor, x) { const at = toPlace(x); show(at - (at - view.from) * factor, at + (view.to - at) * factor); }
function scrollTo(top) { view.top = Math.max(0, Math.min(top, rows.length * ROW + TOP + 4 - canvas.clientHeight)); drawSoon(); }
function refilter() { filter(); size(); }
function pickKey(key) { view.key = key; showOnlyCore(false); begin(); }
// As high as its rows need, as long as the window has room.
function size() {
  const least = TOP + 3 * ROW, most = Math.max(least, innerHeight * (innerWidth > 900 ? .72 : .6));
  canvas.style.height = Math.min(Math.max(rows.length * ROW + TOP + 4, least), most) + 2 + 'px'; // and its border
  scrollTo(view.top); drawAll();
}

// Goes to the counterexample at a readable scale, or to its end if it is too wide. Returns whether all of it fits.
function showCore() {
  const members = [...core].filter(isOfKey); if (!members.length) return true;
  let a = Infinity, b = -Infinity, top = Infinity, bottom = 0;
  for (const i of members) {
    a = Math.min(a, startOf(i)); b = Math.max(b, ret[i] === NONE ? startOf(i) + (view.byTime ? 0 : wordsWidth(i)) : endOf(i));
    top = Math.min(top, rowOf[lane[i]]); bottom = Math.max(bottom, rowOf[lane[i]]);
  }
  const pad = view.byTime ? (b - a) * .1 + 1000 : 8, span = view.byTime ? b - a + 2 * pad : room(), to = Math.max((a + b + span) / 2, b + pad);
  show(to - span, to); scrollTo(((top + bottom + 1) * ROW + TOP - canvas.clientHeight) / 2);
  return b - a + 2 * pad <= span && (bottom - top + 1) * ROW + TOP <= canvas.clientHeight;
}
function detailRows(i) {
  const part = data.parts.find(p => p.key === keyOf[i]) || data.parts[0], rows = [['operation', label(i)], ['process', who(i)], ['outcome', OUTCOMES[outcome[i]]]];
  if (keyOf[i] !== NONE) rows.push(['key', text(data.keys[keyOf[i]])]);
  const moment = (event, ns, line) => (line ? 'line ' + line : 'event ' + event) + (ns ? ', at ' + (ns / 1e6).toFixed(3) + ' ms' : '');
  rows.push(['invoked', moment(call[i], data.call_ns[i], data.call_line[i])]);
  rows.push(['completed', ret[i] === NONE ? 'unknown: it may take effect at any time, or never' : moment(ret[i], data.ret_ns[i], 0)]);
  if (data.witness[i] !== NONE) rows.push(['metadata', text(data.witness[i])]);
  if (position[i] !== NONE) {
    const order = orders[orderOf[i]], before = position[i] > 0 ? text(data.state_after[order[position[i] - 1]]) : text(data.initial_state);
    rows.push(['in the order', `number ${position[i] + 1} of ${order.length}`]);
    if (text(data.state_after[i])) { rows.push(['state before', before]); rows.push(['state after', text(data.state_after[i])]); }
  } else if (part && part.order.length && outcome[i] !== OK) rows.push(['in the order', 'omitted: it never took effect']);
  const next = data.dead_end ? data.dead_end.next.indexOf(i) : NONE;
  if (next !== NONE) rows.push(['why not next', text(data.dead_end.why[next])]);
  if (core.has(i)) rows.push(['violation', (part && part.reason) || data.reason]);
  return rows;
}
function select(i, isCentered) {
  if (i !== NONE && !isOfKey(i)) pickKey(keyOf[i]);
  if (i !== NONE && !isPlaced(i)) { showOnlyCore(false); show(startOf(i), startOf(i) + (view.byTime ? view.to - view.from : room())); }
  view.selected = i; $('detail').replaceChildren();
  for (const row of document.querySelectorAll('[data-operation]')) row.classList.toggle('on', +row.dataset.operation === i);
  if (i === NONE) { add($('detail'), 'span', 'Click an operation to see its values, its position in the order, and the state before and after.', 'soft'); drawSoon(); return; }
  if (isCentered) {
    const a = startOf(i), b = ret[i] === NONE ? a : endOf(i), span = Math.max(view.to - view.from, (b - a) * 1.2);
    if (a < view.from || b > view.to) show((a + b - span) / 2, (a + b + span) / 2);
    const y = rowY(lane[i]); if (y < TOP || y + ROW > canvas.clientHeight) scrollTo(rowOf[lane[i]] * ROW - canvas.clientHeight / 2 + TOP);
  }
  const table = add($('detail'), 'table');
  for (const [name, words] of detailRows(i)) { const row = table.insertRow(); row.insertCell().textContent = name; row.insertCell().textContent = words; }
  drawSoon();
}
function hit(x, y) {
  const list = lanes[rows[Math.floor((y - TOP + view.top) / ROW)]]; if (!list || y < TOP) return NONE;
  let best = NONE, near = 6;
  for (let n = firstFrom(list, toPlace(x - 400)); n < list.length; n++) {
    const i = list[n], a = toX(startOf(i)); if (a > x + 6) break; if (!shown[i]) continue;
    const b = ret[i] === NONE ? a + wordsWidth(i) : toX(endOf(i)), away = x < a ? a - x : x > b ? x - b : 0;
    if (away <= near) { near = away; best = i; }
  }
  return best;
}
function step(by) {
  const i = view.selected, first = core.size ? Math.min(...core) : shown.indexOf(1);
  if (i === NONE) { select(first, true); return; }
  if (position[i] !== NONE) { const next = orders[orderOf[i]][position[i] + by]; if (next !== undefined) select(next, true); return; }
  for (let n = i + by; n >= 0 && n < count; n += by) if (shown[n]) { select(n, true); return; }
}
function nextHit() { for (let n = 1; n <= count; n++) { const i = (view.selected + n + count) % count; if (shown[i]) { select(i, true); return; } } }

canvas.addEventListener('wheel', e => {
  if (e.shiftKey) { e.preventDefault(); scrollTo(view.top + e.deltaY); } else if (e.ctrlKey || Math.abs(e.deltaY) >= Math.abs(e.deltaX)) { e.preventDefault(); zoom(Math.exp(e.deltaY * .0015), e.offsetX); }
}, { passive: false });
let drag = null;
const fingers = new Map();
canvas.addEventListener('pointerdown', e => {
  fingers.set(e.pointerId, e.offsetX); canvas.setPointerCapture(e.pointerId);
  drag = { x: e.offsetX, y: e.offsetY, from: view.from, to: view.to, top: view.top, hasMoved: fingers.size > 1 };
});
canvas.addEventListener('pointermove', e => {
  if (!drag || !fingers.has(e.pointerId)) return;
  if (fingers.size === 2) { // two fingers: zoom
    const width = () => { const [a, b] = [...fingers.values()]; return Math.max(10, Math.abs(a - b)); };
    const before = width(); fingers.set(e.pointerId, e.offsetX); zoom(before / width(), [...fingers.values()].reduce((a, b) => a + b) / 2); return;
  }
  const dx = e.offsetX - drag.x, dy = e.offsetY - drag.y; if (Math.abs(dx) + Math.abs(dy) > 4) drag.hasMoved = true; if (!drag.hasMoved) return;
  const moved = dx / room() * (drag.to - drag.from); scrollTo(drag.top - dy); show(drag.from - moved, drag.to - moved);
});
canvas.addEventListener('pointerup', e => { fingers.delete(e.pointerId); if (drag && !drag.hasMoved) select(hit(e.offsetX, e.offsetY), false); if (!fingers.size) drag = null; });
canvas.addEventListener('pointercancel', e => { fingers.delete(e.pointerId); drag = null; });
function miniTo(e) { const at = e.offsetX / mini.clientWidth * axisEnd(), half = (view.to - view.from) / 2; show(at - half, at + half); }
mini.addEventListener('pointerdown', e => { miniTo(e); mini.setPointerCapture(e.pointerId); mini.onpointermove = miniTo; });
mini.addEventListener('pointerup', () => { mini.onpointermove = null; });

$('search').addEventListener('input', e => { view.query = e.target.value; if (view.onlyCore) showHistory(); else refilter(); });
$('search').addEventListener('keydown', e => {
  if (e.key === 'Enter') nextHit(); if (e.key === 'Escape') { e.target.value = ''; view.query = ''; refilter(); canvas.focus(); } e.stopPropagation();
});
function offer(id, first, names) {
  const list = $(id); list.add(new Option(first, '')); names.forEach((name, n) => { if (name) list.add(new Option(name, n)); }); list.hidden = list.length < 3 || count < 30;
  list.addEventListener('change', e => { view[id] = e.target.value; refilter(); });
}
offer('f', 'all functions', data.names); offer('outcome', 'all outcomes', OUTCOMES.map((name, n) => outcome.includes(n) && name)); offer('process', 'all processes', data.processes.slice(0, 2000).map(name => 'process ' + name));

function flipAxis() {
  if (!data.end_ns) return;
  view.byTime = !view.byTime; $('axis').textContent = view.byTime ? 'by order' : 'by time'; placePoints(); overview = null; begin();
}
function dress(isDark) { document.documentElement.classList.toggle('dark', isDark); $('theme').textContent = isDark ? 'light' : 'dark'; readColors(); drawAll(); }
const flipTheme = () => dress(!document.documentElement.classList.contains('dark'));
function showOnlyCore(isOn) { view.onlyCore = isOn; $('core').classList.toggle('on', isOn); placeEvents(); placePoints(); refilter(); }
function flipCore() { showOnlyCore(!view.onlyCore); showCore(); }
function showHistory() { showOnlyCore(false); showAll(); }
const flipHelp = () => $('help').classList.toggle('on');
$('axis').onclick = flipAxis; $('theme').onclick = flipTheme; $('core').onclick = flipCore; $('all').onclick = showHistory; $('ask').onclick = flipHelp; $('help').onclick = flipHelp;
const move = part => { const d = (view.to - view.from) * part; show(view.from + d, view.to + d); };
const KEYS = { '+': () => zoom(.6, canvas.clientWidth / 2), '=': () => zoom(.6, canvas.clientWidth / 2), '-': () => zoom(1.6, canvas.clientWidth / 2),
  n: () => step(1), p: () => step(-1), c: showCore, t: flipAxis, d: flipTheme, 0: showHistory, '/': () => $('search').focus(), '?': flipHelp,
  ArrowLeft: () => move(-.15), ArrowRight: () => move(.15), ArrowUp: () => scrollTo(view.top - 3 * ROW), ArrowDown: () => scrollTo(view.top + 3 * ROW),
  Escape: () => { $('help').classList.remove('on'); select(NONE); } };
addEventListener('keydown', e => {
  if (['INPUT', 'SELECT'].includes(e.target.tagName)) return;
  const act = KEYS[e.key]; if (act && !e.ctrlKey && !e.metaKey) { e.preventDefault(); act(); }
});
addEventListener('resize', size);

// Opens at a readable scale: on the counterexample, alone if it does not fit otherwise, or at the start.
function begin() {
  if (view.byTime) showAll();
  else if (![...core].some(isOfKey)) show(0, room());
  else if (!showCore()) { showOnlyCore(true); showCore(); }
}
const capital = words => words[0].toUpperCase() + words.slice(1);
$('verdict').textContent = capital(data.verdict) + (data.vacuous ? ' (vacuous)' : ''); $('verdict').className = data.verdict.startsWith('not ') ? 'not' : data.verdict === 'unknown' || data.vacuous ? 'unknown' : 'holds';
$('about').textContent = `${count.toLocaleString('en')} operation${count === 1 ? '' : 's'}, ${data.processes.length.toLocaleString('en')} process${data.processes.length === 1 ? '' : 'es'}, model ${data.model}, ${data.title.split('/').pop()}`;
const MEANINGS = {
  linearizable: 'Some order of the operations respects real time and explains every result.',
  'not linearizable': 'No order of the operations both respects real time and explains every result.',
  valid: 'The history satisfies the invariants of the workload.',
  'not valid': 'The history violates an invariant of the workload.',
};
$('meaning').textContent = data.vacuous ? 'This history shows too little about the system under test.' : MEANINGS[data.verdict] ?? '';
document.title = `${data.title.split('/').pop()}: ${data.verdict}`;
$('core').hidden = !core.size; $('axis').hidden = !data.end_ns;
if (refuted && data.parts.length > 1) view.key = refuted.key;
placeEvents(); placePoints(); filter(); tellWhy(); tellLists(); tellLegend(); showCycle(); select(NONE); dress(matchMedia('(prefers-color-scheme: dark)').matches); size(); begin();
document.body.dataset.ready = 'yes';
