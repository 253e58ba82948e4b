// Holds the one open dialog of a page that offers several.

/** @typedef {ReturnType<typeof dialogSlot>} DialogSlot */

/** @param {() => void} onclosed Usually reloads what the dialog may have changed. */
export function dialogSlot(onclosed) {
  /** @type {(() => Children) | null} */
  let render = null;
  const onclose = () => {
    render = null;
    onclosed();
  };
  return {
    /**
     * Returns a click handler that opens the dialog.
     * @template {{onclose: () => void}} Attrs
     * @param {Component<Attrs>} dialog
     * @param {Omit<Attrs, "onclose">} attrs
     * @param {Children} [children]
     */
    opener: (dialog, attrs, children) => () => {
      render = () => m(/** @type {Component<any>} */ (dialog), { ...attrs, onclose }, children);
    },
    view: () => render?.(),
  };
}
