// What all drawing needs: new elements, and a page that changes only where it differs.

const drawings = ["svg", "polyline", "polygon"];

/** at finds an element by its ID. */
export const at = (id) => document.getElementById(id);

/** make returns a new element with attributes, of which false and undefined ones are
 * left out. What is in it is text or elements, never markup. */
export function make(tag, attributes, ...content) {
  const element = drawings.includes(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value !== false && value !== undefined) element.setAttribute(name, value);
  }
  element.append(...content);
  return element;
}

/** put makes content what is in a place. It touches only what differs, so that focus,
 * scrolling and selected text stay, and nothing is read out for nothing. */
export function put(place, ...content) {
  content.forEach((wanted, i) => {
    const node = typeof wanted === "string" ? document.createTextNode(wanted) : wanted, there = place.childNodes[i];
    if (!there) place.append(node);
    else if (there.nodeName !== node.nodeName) there.replaceWith(node);
    else if (node.nodeType === Node.TEXT_NODE) { if (there.data !== node.data) there.data = node.data; }
    else {
      for (const { name } of [...there.attributes]) if (!node.hasAttribute(name)) there.removeAttribute(name);
      for (const { name, value } of node.attributes) if (there.getAttribute(name) !== value) there.setAttribute(name, value);
      put(there, ...node.childNodes);
    }
  });
  while (place.childNodes.length > content.length) place.lastChild.remove();
}

/** unbroken returns a text as content in which no line breaks inside a duration, such as "1 h 29 min". */
export const unbroken = (text) => text.split(/(\d+ (?:s|min|h|d)\b(?: \d+ (?:min|h)\b)?|\d+(?:일|시간) \d+(?:시간|분))/)
  .map((part, i) => i % 2 ? make("span", { class: "value" }, part) : part);

/** reveal scrolls to an element unless its beginning is well to be seen. */
export function reveal(element) {
  const { top } = element.getBoundingClientRect();
  if (top < 0 || top > innerHeight * 0.7) element.scrollIntoView();
}
