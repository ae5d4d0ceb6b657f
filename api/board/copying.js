// Selecting text in rows and buttons, to copy it.

const selectedText = () => getSelection()?.toString() ?? "";

export class Copying {
  constructor() {
    this.before = ""; // what was selected when the mouse button went down
  }

  /** The click that ends a drag over text opens nothing. Text that was selected earlier does not stop a click. */
  listen() {
    document.addEventListener("mousedown", () => { this.before = selectedText(); }, true);
    document.addEventListener("click", (event) => {
      const hasSelected = event.detail > 0 && ![this.before, ""].includes(selectedText());
      if (hasSelected && /** @type {Element} */ (event.target).closest("#list tbody td:not(.pick), #facts, #attributes")) event.stopPropagation();
    }, true);
  }
}
