// A cycle of transactions: each must come after the one before it, and the first after the last.
const EDGES = {
  ww: (key, before, after) => `wrote ${key} ${before || 'first'}, followed by ${after}`,
  wr: (key, before, after) => `wrote ${key} ${after}, which was read`,
  rw: (key, before, after) => before ? `read ${key} as ${before}, followed by ${after}` : `read ${key} before ${after} was written`,
  process: () => 'earlier in the same process',
  realtime: () => 'completed before the next one started',
};
const ROW_MAX = 3; // nodes that stand side by side
const cyclic = (data.levels?.found || []).find(found => found.cycle.length > 0);

function nodeOf(i) {
  const node = document.createElement('div'); node.className = 'node'; node.dataset.operation = i;
  const title = document.createElement('b'); title.textContent = `T${i}`;
  const from = document.createElement('span'); from.className = 'soft small';
  from.textContent = `  process ${who(i)}${data.call_line[i] ? ', line ' + data.call_line[i] : ''}`; title.append(from);
  const words = document.createElement('span'); words.className = 'op'; words.textContent = stepsOf(i);
  node.append(title, words); node.onclick = () => select(i, true); return node;
}
// What the transaction answered; what it asked if nobody knows the answer.
const stepsOf = i => text(data.result[i]) || text(data.argument[i]);

function edgeWords(link) {
  const words = document.createElement('div'); words.className = 'edge';
  const name = document.createElement('b'); name.textContent = link.kind; words.append(name, ' ' + EDGES[link.kind](link.key, link.before, link.after));
  return words;
}
function showCycle() {
  if (!cyclic) return;
  const box = $('cycle'), ring = cyclic.cycle.map(link => link.from), nodes = document.createElement('div'); nodes.id = 'nodes';
  const title = document.createElement('h2'); title.textContent = cyclic.name;
  const told = document.createElement('p'); told.className = 'soft'; told.textContent = 'Each arrow means "must come before". The arrows form a cycle, so no valid order exists.';
  nodes.append(...ring.map(nodeOf));
  box.append(title, told, nodes); box.hidden = false; drawEdges(); addEventListener('resize', drawEdges);
}
// Arrows from node to node, and one back to the first: below the row, or at the side of the column.
function drawEdges() {
  const box = $('cycle'), isColumn = cyclic.cycle.length > ROW_MAX || innerWidth <= 900;
  $('nodes').classList.toggle('column', isColumn);
  const frame = box.getBoundingClientRect();
  for (const old of box.querySelectorAll('svg, .edge')) old.remove();
  const places = [...box.querySelectorAll('.node')].map(node => {
    const r = node.getBoundingClientRect(); return { left: r.left - frame.left, right: r.right - frame.left, top: r.top - frame.top, bottom: r.bottom - frame.top };
  });
  const middle = (a, b) => (a + b) / 2, lines = [];
  cyclic.cycle.forEach((link, n) => {
    const a = places[n], b = places[(n + 1) % places.length], words = edgeWords(link); let x, y;
    if (n + 1 < places.length && isColumn) {
      x = middle(a.left, a.right); y = middle(a.bottom, b.top); lines.push(`M${x} ${a.bottom}V${b.top - 3}`);
    } else if (n + 1 < places.length) {
      x = middle(a.right, b.left); y = middle(middle(a.top, a.bottom), middle(b.top, b.bottom)) - 5; words.classList.add('above');
      lines.push(`M${a.right} ${middle(a.top, a.bottom)}L${b.left - 3} ${middle(b.top, b.bottom)}`);
    } else if (isColumn) {
      x = frame.width - 45; y = middle(middle(a.top, a.bottom), middle(b.top, b.bottom)); words.classList.add('back');
      lines.push(`M${a.right} ${middle(a.top, a.bottom)}H${x}V${middle(b.top, b.bottom)}H${b.right + 3}`);
    } else {
      const low = Math.max(...places.map(place => place.bottom)) + 44; x = middle(middle(a.left, a.right), middle(b.left, b.right)); y = low - 5; words.classList.add('above', 'long');
      lines.push(`M${middle(a.left, a.right)} ${a.bottom}V${low}H${middle(b.left, b.right)}V${b.bottom + 3}`);
    }
    words.style.left = x + 'px'; words.style.top = y + 'px'; box.append(words);
  });
  $('nodes').insertAdjacentHTML('afterend', `<svg><defs><marker id="tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="8" markerHeight="8" orient="auto-start-reverse">` +
    `<path d="M0 0L8 4L0 8z" fill="var(--core)"/></marker></defs>${lines.map(d => `<path d="${d}" fill="none" stroke="var(--core)" stroke-width="2" marker-end="url(#tip)"/>`).join('')}</svg>`);
}
