// In words: the verdict, why it is so, and what else is to be known.
function add(box, tag, words, kind) {
  const element = document.createElement(tag); if (words !== undefined) element.textContent = words; if (kind) element.className = kind; box.append(element); return element;
}
// An operation that can be clicked: a mark before it, its words, and perhaps more below.
function addOperation(box, i, mark, below) {
  const row = add(box, 'div', undefined, 'row'); row.dataset.operation = i;
  if (typeof mark === 'number') add(row, 'span', mark, 'place'); else add(row, 'span', undefined, 'dot').style.background = mark;
  const words = add(row, 'span'); add(words, 'span', label(i), 'op'); add(words, 'span', `process ${who(i)}`, 'soft small who');
  if (below) words.append(document.createElement('br'), below);
  row.onclick = () => select(i, true); return row;
}
function stateWords(words, state) {
  const span = document.createElement('span'); span.className = 'small'; add(span, 'span', words + ' ', 'soft'); add(span, 'span', state, 'state'); return span;
}

const CORE_SHOWN = 100, ORDER_SHOWN = 6, ORDER_WHOLE = 60, NEXT_SHOWN = 5;

function tellCore(box) {
  if (!refuted || !refuted.core.length) return;
  const members = [...refuted.core].sort((a, b) => call[a] - call[b]), key = keyText(refuted);
  add(box, 'h2', refuted.core_is_sufficient ? `Counterexample${key ? ' (key ' + key + ')' : ''}` : 'Operations involved');
  for (const i of members.slice(0, CORE_SHOWN)) addOperation(box, i, 'var(--core)');
  if (members.length > CORE_SHOWN) add(box, 'p', `and ${members.length - CORE_SHOWN} more`, 'soft');
  if (refuted.core_is_sufficient) {
    add(box, 'p', 'No order explains these results, whatever the timing and results of the other operations.' +
      (refuted.core_is_minimal && members.length > 1 ? ' The counterexample is minimal.' : ''), 'soft small');
  }
}
function tellOrder(box, order, from) {
  if (from > 0) add(box, 'p', `${from} earlier operations`, 'soft small');
  for (let n = from; n < order.length; n++) {
    const state = text(data.state_after[order[n]]); addOperation(box, order[n], n + 1, state && stateWords('state', state));
  }
}
// The longest order, and why nothing can follow.
function tellDeadEnd(box) {
  const end = data.dead_end; if (!end) return;
  const isNothing = end.order.length === 0;
  add(box, 'h2', isNothing ? 'No operation can be first' : `Longest valid order (${end.order.length})`);
  if (!isNothing) tellOrder(box, end.order, Math.max(0, end.order.length - ORDER_SHOWN));
  box.append(stateWords(isNothing ? 'Initial state:' : 'Resulting state:', text(end.state)));
  add(box, 'h2', 'Why no operation can come next');
  end.next.slice(0, NEXT_SHOWN).forEach((i, n) => add(addOperation(box, i, n === 0 ? 'var(--core)' : 'var(--fail)').lastChild, 'div', text(end.why[n]), 'small'));
  if (end.next.length > NEXT_SHOWN) add(box, 'p', `and ${end.next.length - NEXT_SHOWN} more: click an operation to see its reason`, 'soft small');
  add(box, 'p', 'No other order of these operations gets further.', 'soft small');
}
function tellLevels(box) {
  if (!data.levels) return;
  add(box, 'h2', 'Isolation levels');
  const table = add(box, 'table'), marks = { holds: ['✓ holds', 'var(--good)'], refuted: ['✗ refuted', 'var(--bad)'], unknown: ['? unknown', 'var(--open)'] };
  for (const [level, standing] of Object.entries(data.levels.standing)) {
    const row = table.insertRow(), cell = row.insertCell(); cell.textContent = level; const mark = row.insertCell(); [mark.textContent, mark.style.color] = marks[standing];
  }
  const others = data.levels.found.filter(found => found !== cyclic);
  if (others.length) add(box, 'h2', 'Anomalies');
  const byName = new Map(); // the first of each kind
  for (const found of others) byName.set(found.name, [...(byName.get(found.name) || []), found]);
  for (const [name, all] of byName) {
    const p = add(box, 'p', undefined, 'small'); p.style.whiteSpace = 'pre-line'; add(p, 'b', name); p.append(all[0].text.replace(name, ''));
    if (all.length > 1) add(p, 'span', ` (and ${all.length - 1} more)`, 'soft');
  }
}
function tellWhy() {
  const box = $('why'), more = $('more');
  // What the picture of a cycle shows need not be read.
  if (data.reason) add(box, 'p', cyclic ? data.reason.split(':\n')[0] : data.reason).id = 'reason';
  for (const note of data.notes) add(box, 'p', note, 'note small');
  tellCore(box); tellDeadEnd(more); tellLevels(more);
  if (data.verdict === 'linearizable' && data.parts.length === 1 && orders.length === 1) {
    const order = orders[0]; add(more, 'h2', 'Linearization');
    add(more, 'p', 'Each operation takes effect at its numbered marker in the chart.', 'soft small');
    tellOrder(more, order.slice(0, ORDER_WHOLE), 0);
    if (order.length > ORDER_WHOLE) add(more, 'p', `and ${order.length - ORDER_WHOLE} more: press n and p to step through them`, 'soft small');
  }
}

// Objects that are judged each by itself, and numbers that nobody is known to have got.
function addChoice(box, color, words, act) {
  const row = add(box, 'div', undefined, 'row'); if (color) add(row, 'span', undefined, 'dot').style.background = color;
  add(row, 'span', words); row.onclick = () => act(row); return row;
}
function tellLists() {
  const box = $('more'), rank = { 'not linearizable': 0, unknown: 1, linearizable: 2 };
  const dots = { linearizable: 'var(--good)', 'not linearizable': 'var(--bad)', unknown: 'var(--open)' };
  if (data.parts.length > 1) {
    add(box, 'h2', `${data.parts.length.toLocaleString('en')} keys, checked separately`);
    const buttons = [], pick = key => row => { for (const r of buttons) r.classList.toggle('on', r === row); pickKey(key); };
    buttons.push(addChoice(box, '', 'all', pick(NONE))); buttons[0].classList.toggle('on', view.key === NONE);
    for (const part of [...data.parts].sort((a, b) => rank[a.verdict] - rank[b.verdict]).slice(0, 1000))
      buttons.push(addChoice(box, dots[part.verdict], `${keyText(part)}  (${part.count})${part.verdict === 'unknown' && part.budget !== 'first violation' ? ': ' + part.reason : ''}`, pick(part.key)));
    for (const button of buttons) if (refuted && button.textContent.startsWith(`${keyText(refuted)}  (`)) button.classList.add('on');
  }
  if (data.gaps.length) {
    add(box, 'h2', 'Gaps in the returned values');
    add(box, 'p', data.verdict === 'linearizable' ? 'Operations with unknown outcome account for them.' : 'Operations with unknown outcome may have received them.', 'soft small');
    for (const gap of data.gaps.slice(0, 200)) addChoice(box, 'var(--unknown)', text(gap.text), () => select(gap.after, true));
  }
}
function tellLegend() {
  const box = $('legend'), has = kind => outcome.includes(kind);
  const entry = (color, words) => { const span = add(box, 'span'); add(span, 'i').style.background = color; span.append(words); };
  if (has(OK)) entry('var(--ok)', 'ok');
  if (has(UNKNOWN)) entry('var(--unknown)', 'outcome unknown: may take effect at any later time, or never');
  if (has(FAIL)) entry('var(--fail)', 'failed: never took effect');
  if (core.size) entry('var(--core)', 'counterexample');
  if (orders.length) { const span = add(box, 'span'); span.append('▾ linearization point, with its position in the order'); }
}
