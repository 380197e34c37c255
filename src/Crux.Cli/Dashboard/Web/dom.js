// Pages describe their elements with h(), and patch() updates the document in place, so focus, selection and scrolling survive a refresh.
// Strings only ever become text nodes and attribute values.

const svgTags = new Set(['svg', 'g', 'path', 'rect', 'text', 'title']);

/** h('a.button', { href }, 'text', children...). An absent child keeps its place, so its siblings keep their elements. */
export function h(selector, ...rest) {
  const [tag, ...classes] = selector.split('.');
  const props = rest[0]?.constructor === Object && !rest[0].tag ? rest.shift() : {};
  if (classes.length) props.class = [...classes, props.class ?? ''].join(' ').trim();
  return { tag, props, children: rest.flat(Infinity).map(child => child?.tag ? child : child === false ? '' : String(child ?? '')) };
}

export function patch(parent, children) {
  // Keyed rows that have scrolled out at the top are removed, so that the others keep their elements.
  const firstKey = children[0]?.props?.key;
  while (firstKey !== undefined && parent.firstChild && parent.firstChild.shown?.props?.key !== firstKey) parent.firstChild.remove();
  let node = parent.firstChild;
  for (const child of children) {
    if (!node || node.shown.tag !== child.tag || node.shown.props?.key !== child.props?.key) {
      const made = create(child);
      update(made, child);
      if (node) node.replaceWith(made); else parent.append(made);
      node = made;
    } else if (node.shown !== child) {
      update(node, child);
    }
    node = node.nextSibling;
  }
  while (node?.nextSibling) node.nextSibling.remove();
  node?.remove();
}

function create({ tag }) {
  if (!tag) return document.createTextNode('');
  return svgTags.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
}

function update(node, next) {
  const before = node.shown?.props ?? {};
  node.shown = next;
  if (!next.tag) {
    node.data = next;
    return;
  }
  for (const name in { ...before, ...next.props }) {
    const value = next.props[name];
    if (value === before[name] || name === 'key') continue;
    if (name.startsWith('on') || name === 'value' || name === 'checked') node[name] = value ?? '';
    else if (name === 'style') node.style.cssText = value ?? '';
    else if (value === undefined || value === false) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
  patch(node, next.children);
}
