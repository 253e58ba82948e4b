// A table's replicas in other regions, and how far each is behind the writes of this region.
import { dialogSlot } from "../../components/dialog-slot.js";
import { ConfirmByName } from "../../components/dialog.js";
import { button, textField } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { errorNotice, notice, progress, statusBadge } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { session, view } from "../../lib/api.js";
import { count, duration, plural } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { href } from "../../lib/router.js";
import { literal } from "../../lib/text.js";
import { bind, draftDialog } from "./draft.js";
import { updateTable } from "./model.js";

/** @typedef {import("./model.js").Table} Table */
/** @typedef {{region: string, latencyMs: number, backlog: number, backlogAgeMs: number, fillPermille: number | null, problem: string}} Link */
/** @typedef {import("./model.js").Replica & {link?: Link}} Row */

const REFRESH_MS = 5000;

/** @param {Table} table */
export const otherReplicas = (table) => (table.Replicas ?? []).filter(({ RegionName }) => RegionName !== session.identity?.region);

const AddReplicaDialog = draftDialog((/** @type {{table: Table}} */ { table }) => {
  const draft = { region: "" };
  const hint = ["It must be ", m("a", { href: href(["docs", "operating", "regions"]) }, "connected to this region"), ", and have no table of this name."];
  return {
    title: "Add replica",
    submitLabel: "Add replica",
    fields: () => textField({ label: "Region", hint, attrs: { required: true }, ...bind(draft, "region") }),
    onsubmit: () => updateTable(table, { ReplicaUpdates: [{ Create: { RegionName: draft.region.trim() } }] }),
  };
});

/** @param {Row} row */
function statusOf({ RegionName, ReplicaStatus, ReplicaStatusDescription, link }) {
  const problem = link?.problem || ReplicaStatusDescription;
  return [
    statusBadge(ReplicaStatus),
    link?.fillPermille != null && progress({ label: `Copy to ${RegionName}`, fraction: link.fillPermille / 1000 }),
    problem && m(".small", literal(problem)),
  ];
}

/** @type {Component<{table: Table, dialogs: import("../../components/dialog-slot.js").DialogSlot}>} */
const ReplicaTable = ({ attrs: { table, dialogs } }) => {
  /** @type {Resource<{problem: string, missingReplicators: number, links: Link[]}>} */
  const replication = resource(() => view("replication", { table: table.TableName }), { everyMs: REFRESH_MS });

  /** @param {Row} row */
  function deleteButton({ RegionName }) {
    const onsubmit = () => updateTable(table, { ReplicaUpdates: [{ Delete: { RegionName } }] });
    const onclick = dialogs.opener(ConfirmByName, { title: "Delete replica", name: table.TableName, onsubmit },
      ["This deletes the table in ", m("strong", literal(RegionName)), ". The other regions keep their items."]);
    return button({ small: true, label: `Delete the replica in ${RegionName}`, onclick }, "Delete");
  }

  /** @type {import("../../components/table.js").Column<Row>[]} */
  const columns = [
    { title: "Region", cell: ({ RegionName }) => m(".nowrap", literal(RegionName)) },
    { title: "Status", cell: statusOf },
    { title: "Lag", numeric: true, cell: ({ link }) => duration(link?.backlogAgeMs) },
    { title: "Writes waiting", numeric: true, cell: ({ link }) => count(link?.backlog) },
    { title: "Latest delivery took", numeric: true, cell: ({ link }) => duration(link?.latencyMs) },
    { title: "", cell: deleteButton },
  ];

  return {
    onremove: replication.stop,
    view({ attrs }) {
      const data = replication.error ? undefined : replication.data; // an old lag would mislead
      const rows = otherReplicas(attrs.table).map((replica) => ({ ...replica, link: data?.links.find(({ region }) => region === replica.RegionName) }));
      return m(".stack", {},
        errorNotice(replication.error, { title: "The lag is unknown" }),
        data?.problem ? notice({ tone: "warn" }, literal(data.problem)) : null,
        data?.missingReplicators
          ? notice({ tone: "warn" }, `${plural(data.missingReplicators, "replicator")} did not respond, so the lag may be higher.`)
          : null,
        m(DataTable, { label: "Replicas", rows, columns }));
    },
  };
};

/** @type {Component<import("./model.js").TabAttrs>} */
export const Replicas = ({ attrs: { refresh } }) => {
  const dialogs = dialogSlot(refresh);
  return {
    view: ({ attrs: { table } }) =>
      card({ title: "Replicas in other regions", actions: button({ onclick: dialogs.opener(AddReplicaDialog, { table }) }, "Add replica") },
        otherReplicas(table).length ? m(ReplicaTable, { table, dialogs }) : m("p.muted", "This table exists only in this region."),
        dialogs.view()),
  };
};
