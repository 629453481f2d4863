// Drives the page as a hand would, and leaves what it saw in the document, which Chromium prints.
addEventListener('load', async () => {
  const seen = {}, pause = () => new Promise(done => setTimeout(done, 60)), texts = selector => [...document.querySelectorAll(selector)].map(element => element.textContent);
  try {
    await pause();
    // The labels that lie wholly inside the chart when the page opens.
    const pen = canvas.getContext('2d'); seen.labels = [];
    pen.fillText = (words, x) => { if (x >= nameWidth() && x + pen.measureText(words).width <= canvas.clientWidth) seen.labels.push(String(words)); };
    draw(); delete pen.fillText; draw(); seen.meaning = $('meaning').textContent;
    seen.verdict = $('verdict').textContent; seen.why = $('why').textContent + $('more').textContent;
    seen.core = texts('#why .row, #more .row').length; seen.count = count; seen.overflow = document.documentElement.scrollWidth - innerWidth;
    // Words that are cut although the picture stands as it was opened.
    seen.cut = canvas.drawn.filter(i => ret[i] !== NONE && toX(endOf(i)) - toX(startOf(i)) < Math.min(wordsWidth(i), 250) * .8).length;
    seen.nodes = texts('.node'); seen.edges = texts('.edge');
    const boxes = [...document.querySelectorAll('.node, .edge')].map(element => element.getBoundingClientRect());
    seen.covered = boxes.filter((a, n) => boxes.some((b, m) => m > n && a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1)).length;
    seen.ofKey = shown.reduce((a, b) => a + b, 0); seen.rows = rows.length; if (data.parts.length > 1) pickKey(NONE);
    showHistory(); draw(); seen.drawnWhole = canvas.drawn.length;
    // Window after window, at the scale at which words can be read.
    const all = new Set(); let from = 0;
    for (let turn = 0; turn < 400 && from < axisEnd(); turn++) {
      for (let top = 0; top < rows.length * ROW; top += canvas.clientHeight - TOP - ROW) { show(from, from + room()); view.top = top; draw(); for (const i of canvas.drawn) all.add(i); }
      from += room() * .9;
    }
    seen.drawnInWindows = all.size; scrollTo(0);
    seen.processes = new Set(process).size; seen.named = data.processes;
    seen.painted = new Set(canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data).size;
    showAll(); const before = view.to - view.from, frame = canvas.getBoundingClientRect();
    canvas.dispatchEvent(new WheelEvent('wheel', { deltaY: -400, clientX: frame.x + 300, clientY: frame.y + 50, cancelable: true })); await pause();
    seen.hasZoomed = view.to - view.from < before;
    if (core.size) showCore(); else show(0, room()); await pause();
    const target = core.size ? Math.max(...core) : 0, box = canvas.getBoundingClientRect(); canvas.setPointerCapture = () => {};
    const at = { bubbles: true, pointerId: 1, clientX: box.x + Math.max(toX(startOf(target)), nameWidth()) + 3, clientY: box.y + rowY(lane[target]) + DROP + 4 };
    canvas.dispatchEvent(new PointerEvent('pointerdown', at)); canvas.dispatchEvent(new PointerEvent('pointerup', at)); await pause();
    seen.hasSelected = view.selected === target; seen.detail = $('detail').textContent;
    const search = $('search'); search.value = data.names[0]; search.dispatchEvent(new Event('input')); await pause();
    seen.found = shown.reduce((a, b) => a + b, 0); seen.outside = performance.getEntriesByType('resource').length;
  } catch (error) { seen.error = String(error.stack || error); }
  document.body.dataset.seen = JSON.stringify(seen);
});
