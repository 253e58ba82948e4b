// One slow request, and where its time went.
import { card, facts, page } from "../../components/layout.js";
import { empty, loaded, notice } from "../../components/status.js";
import { view } from "../../lib/api.js";
import { dateTime, duration, plural } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { href } from "../../lib/router.js";
import { literal } from "../../lib/text.js";
import { outcome } from "./trace.js";
import { waterfall } from "./waterfall.js";

/** @param {import("./trace.js").Trace} trace */
function details(trace) {
  const [root] = trace.spans;
  return m(".stack",
    card({ title: literal(root.name) }, facts([
      ["Outcome", outcome(root)],
      ["Duration", duration(root.durationMs)],
      ["Table", trace.table ? m("a", { href: href(["tables", trace.table, "overview"]) }, literal(trace.table)) : "–"],
      ["Started", dateTime(trace.startMs)],
      ["Router", literal(trace.router)],
      ["Trace ID", m("span.mono", trace.traceId)],
      ["Request ID", m("span.mono", literal(trace.requestId))],
    ])),
    trace.omittedSpans > 0 &&
      notice({ tone: "info", title: "This trace is incomplete" }, `It had no room for ${plural(trace.omittedSpans, "more step")}.`),
    card({
      title: "Where the time went",
      subtitle: "Time in a call but outside the called daemon was spent on the network or waiting to be received.",
      flush: true,
    }, waterfall(trace.spans)));
}

/** @param {import("./trace.js").Slowest} slowest */
function content({ requests, missing }) {
  if (requests.length > 0) return details(requests[0]);
  return card({}, empty({ title: "This request is not available" }, missing.length > 0
    ? "A router that may have it does not respond."
    : "Slower requests have replaced it, it is more than an hour old, or its router has restarted."));
}

/** @type {Component<{id: string}>} */
const SlowRequest = ({ attrs: { id } }) => {
  const slowest = resource(() => view("requests", { id }));
  return {
    onremove: slowest.stop,
    view: () => page({ title: "Request", parent: { label: "Requests", href: href(["requests"]) } }, loaded(slowest, content)),
  };
};

export default SlowRequest;
