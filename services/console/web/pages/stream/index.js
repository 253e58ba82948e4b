// A table's Stream tab, which shows changes as they happen.
import { Dialog } from "../../components/dialog.js";
import { button, segmented } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { badge, empty, errorNotice, loaded, loading, notice } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { dynamodb, streams } from "../../lib/api.js";
import { dateTime, plural, sentence } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { href } from "../../lib/router.js";
import { comparison, excerpt, jsonBlock, valueCell } from "../items/grid.js";
import { changedNames } from "../items/values.js";
import { RECORDS_KEPT, Tail } from "./tail.js";

const POLL_MS = 1000;
const STARTS = ["From now", "From oldest"];
/** @type {Record<string, Tone>} */
const EVENT_TONES = { INSERT: "ok", MODIFY: "info", REMOVE: "bad" };

/** The attributes that differ, or all of them if the record has only one image. @param {any} record */
const affectedNames = ({ dynamodb: { Keys, OldImage = Keys, NewImage = Keys } }) => changedNames(OldImage, NewImage);

/** @param {(record: object) => unknown} onopen @returns {import("../../components/table.js").Column[]} */
const columns = (onopen) => [
  { title: "Time", cell: (record) => m("span.nowrap", dateTime(record.dynamodb.ApproximateCreationDateTime * 1000)) },
  { title: "Event", cell: ({ eventName, userIdentity }) => badge(EVENT_TONES[eventName], userIdentity?.Type === "Service" ? "Expired" : sentence(eventName)) },
  { title: "Key", cell: (record) => valueCell({ M: record.dynamodb.Keys }) },
  { title: "Attributes", cell: (record) => excerpt(affectedNames(record).join(", ")) },
  { title: "", cell: (record) => button({ small: true, onclick: () => onopen(record) }, "Details") },
];

/** @param {any} record @param {() => unknown} onclose */
function recordDialog(record, onclose) {
  /** @type {[string, any][]} */
  const images = [["Before", record.dynamodb.OldImage], ["After", record.dynamodb.NewImage]];
  const names = affectedNames(record);
  return m(Dialog, { title: "Stream record", wide: true, onclose },
    names.length > 0 && comparison(names, images.filter(([, image]) => image)),
    jsonBlock(record));
}

/** @param {Tail} tail */
const summary = ({ total, readable }) =>
  [`${plural(total, "record")} read · following ${plural(readable.length, "shard")}`, total > RECORDS_KEPT && ` · showing the last ${RECORDS_KEPT}`];

/** @type {Component<{arn: string}>} */
const Live = ({ attrs: { arn } }) => {
  let start = STARTS[0];
  let tail = new Tail(arn, false);
  let paused = false;
  /** @type {object | null} */
  let opened = null;
  const poller = resource(async () => paused || tail.poll().then(() => true), { everyMs: () => (paused || tail.ended ? 0 : POLL_MS) });

  /** @param {string} value */
  function restart(value) {
    start = value;
    tail = new Tail(arn, start !== STARTS[0]);
    paused = false;
    poller.reset();
  }

  function toggle() {
    paused = !paused;
    poller.refresh();
  }

  function state() {
    if (paused) return badge("neutral", "Paused");
    if (poller.error) return badge("bad", "Interrupted");
    if (tail.ended) return badge("neutral", "Disabled");
    if (tail.readable.some((shard) => shard.behind)) return badge("warn", "Catching up");
    return poller.data ? badge("ok", "Live") : badge("info", "Connecting");
  }

  function placeholder() {
    if (poller.error) return empty({ title: "No records have been read" });
    if (tail.ended) return empty({ title: "This stream is disabled" }, 'Choose "From oldest" to see the records that it still has.');
    return poller.data ? empty({ title: "Waiting for changes" }, "Each write to this table will appear here.") : loading();
  }

  return {
    onremove: poller.stop,
    view: () =>
      m(".stack", {},
        errorNotice(poller.error, { title: "The stream could not be read", retry: poller.refresh }),
        tail.hasGap && notice({ tone: "warn", title: "Some records may be missing" },
          'The reading position expired. Choose "From oldest" to read all retained records.'),
        card({
          title: ["Changes ", state()],
          subtitle: summary(tail),
          actions: [segmented({ label: "Start", options: STARTS, value: start, onchange: restart }), button({ onclick: toggle }, paused ? "Resume" : "Pause")],
          flush: true,
        }, m(DataTable, { label: "Stream records", rows: tail.records, columns: columns((record) => (opened = record)), empty: placeholder() })),
        opened && recordDialog(opened, () => (opened = null))),
  };
};

/** A table still names its disabled stream after that has expired. @param {string} TableName @returns {Promise<string | null>} */
async function findStream(TableName) {
  const { LatestStreamArn: StreamArn = null, StreamSpecification } = (await dynamodb("DescribeTable", { TableName })).Table;
  if (!StreamArn || StreamSpecification?.StreamEnabled) return StreamArn;
  return streams("DescribeStream", { StreamArn, Limit: 1 })
    .then(() => StreamArn, (error) => (error.type === "ResourceNotFoundException" ? null : Promise.reject(error)));
}

/** @type {Component<{name: string}>} */
const StreamTab = ({ attrs: { name } }) => {
  const stream = resource(() => findStream(name));
  const noStream = () =>
    card({}, empty({ title: "This table has no stream", actions: m("a.button", { href: href(["tables", name, "settings"]) }, "Enable it in Settings") },
      "A stream records every change to the table's items for 24 hours."));
  return { onremove: stream.stop, view: () => loaded(stream, (arn) => (arn ? m(Live, { arn }) : noStream())) };
};

export default StreamTab;
