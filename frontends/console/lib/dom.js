// SPDX-License-Identifier: GPL-2.0-or-later
// Views describe elements with h(). The document is then changed only where it differs, so that focus, selection and typed text
// stay. Texts become text nodes: nothing is ever parsed as HTML.

const SVG_TAGS = new Set(["svg", "path"]);

class Sketch {
  constructor(tag, props, children) {
    this.tag = tag;
    this.props = props;
    this.children = children;
  }
}

/**
 * h("a.tile", { href }, "text", [more], condition && other). The properties are optional. They are attributes, except for
 * key (identity in a list), vars (CSS variables), on… (listeners), value and checked, and mount: a function that gets the
 * new element, and may return one that cleans up.
 * @param {string} selector
 * @param {...any} children
 */
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const props = children[0]?.constructor === Object ? { ...children.shift() } : {};
  props.class = [...classes, props.class].filter(Boolean).join(" ") || null;
  return new Sketch(tag, props, children);
}

// Without a key, a child is known by its place in the view's source. An absent sibling keeps its place.
function flatten(children, path = "", found = new Map()) {
  children.forEach((child, i) => {
    if (Array.isArray(child)) flatten(child, `${path}${i}/`, found);
    else if (child instanceof Sketch) found.set(`${path}${child.props.key ?? i} ${child.tag}`, child);
    else if (child || child === 0) found.set(`${path}${i}`, String(child));
  });
  return found;
}

function setProperty(element, name, value) {
  if (name === "key" || name === "mount") return;
  // The content security policy forbids the attribute "style", but not this.
  if (name === "vars") Object.entries(value ?? {}).forEach(([key, text]) => element.style.setProperty(`--${key}`, text));
  else if (name.startsWith("on") || name === "value" || name === "checked") {
    if (element[name] !== value) element[name] = value ?? null;
  } else if (value === false || value === null || value === undefined) element.removeAttribute(name);
  else element.setAttribute(name, value);
}

function create(sketch) {
  if (typeof sketch === "string") return document.createTextNode(sketch);
  return SVG_TAGS.has(sketch.tag) ? document.createElementNS("http://www.w3.org/2000/svg", sketch.tag) : document.createElement(sketch.tag);
}

function unmount(shown) {
  shown.cleanUp?.();
  shown.children?.forEach(unmount);
}

function update(shown, sketch, mounts) {
  if (typeof sketch === "string") {
    if (shown.node.data !== sketch) shown.node.data = sketch;
    return;
  }
  updateChildren(shown, sketch.children, mounts);
  for (const name in { ...shown.props, ...sketch.props })
    if (shown.props?.[name] !== sketch.props[name]) setProperty(shown.node, name, sketch.props[name]);
  if (!shown.props && sketch.props.mount) mounts.push(shown);
  shown.props = sketch.props;
}

function updateChildren(parent, children, mounts) {
  const wanted = flatten(children);
  parent.children ??= new Map();
  for (const [key, shown] of parent.children) {
    if (wanted.has(key)) continue;
    unmount(shown);
    shown.node.remove();
    parent.children.delete(key);
  }
  let next = parent.node.firstChild;
  for (const [key, sketch] of wanted) {
    const shown = parent.children.get(key) ?? { node: create(sketch) };
    parent.children.set(key, shown);
    update(shown, sketch, mounts);
    if (shown.node === next) next = next.nextSibling;
    else parent.node.insertBefore(shown.node, next);
  }
}

let draw = () => {};
let isDue = false;

export function redraw() {
  if (isDue) return;
  isDue = true;
  // A task and not a frame: the next key press must find the buttons as they should be.
  setTimeout(() => {
    isDue = false;
    draw();
  });
}

/** Keeps the content of an element as the view describes it. */
export function attach(node, view) {
  const root = { node };
  draw = () => {
    const focus = document.activeElement?.id;
    const mounts = [];
    updateChildren(root, [view()], mounts);
    for (const shown of mounts) shown.cleanUp = shown.props.mount(shown.node);
    // The tile of a VM that has moved is a new element.
    if (focus && document.activeElement === document.body) document.getElementById(focus)?.focus({ preventScroll: true });
  };
  draw();
}
