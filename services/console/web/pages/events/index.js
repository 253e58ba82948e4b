// The Events page.
import { selectField } from "../../components/form.js";
import { card, page } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { sentence } from "../../lib/format.js";
import { eventTable, watchEvents } from "./list.js";

const KINDS = ["election", "quorum", "node", "healing", "split", "merge", "restart", "version", "upgrade"];
const OPTIONS = [{ value: "", label: "All kinds" }, ...KINDS.map((value) => ({ value, label: sentence(value) }))];

/** @type {Component} */
const Events = () => {
  let kind = "";
  const timeline = watchEvents(() => (kind ? { kind } : {}));
  const onchange = (/** @type {string} */ value) => {
    kind = value;
    timeline.reset();
  };
  return {
    onremove: timeline.stop,
    view: () => page({
      title: "Events",
      subtitle: "What has happened in the cluster, newest first.",
      actions: selectField({ label: "Kind", hideLabel: true, options: OPTIONS, value: kind, onchange }),
    }, loaded(timeline, (data) => card({ flush: true }, eventTable(data)))),
  };
};

export default Events;
