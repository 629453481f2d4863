// Builds DOM nodes. Strings always become text nodes.

export const byId = (id) => document.getElementById(id);

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
  node.append(...children);
  return node;
}

export const element = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

export const svgElement = (tag, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

export const colored = (tone, ...children) => element("span", { class: tone }, ...children);

/** Leaves unchanged text alone, which keeps its selection and stops screen readers from repeating it. */
export function setText(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

export const column = (title, cell) => ({ title, cell, style: "" });
export const numberColumn = (title, cell) => ({ title, cell, style: "number" });

/** Replaces only the rows that changed. */
export function renderTable(id, columns, items) {
  const head = columns.map(({ title, style }) => element("th", { scope: "col", class: style }, title));
  const body = items.map((item) =>
    columns.map(({ title, cell, style }) => element("td", { class: style, "data-title": title }, cell(item))));
  const table = byId(id);
  const oldRows = [...table.children];
  for (const cells of [head, ...body]) {
    const row = element("tr", {}, ...cells);
    const old = oldRows.shift();
    if (!old) table.append(row);
    else if (!old.isEqualNode(row)) old.replaceWith(row);
  }
  for (const row of oldRows) row.remove();
}

export function onSubmit(form, handle) {
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    handle(Object.fromEntries(new FormData(form)), form);
  });
}
