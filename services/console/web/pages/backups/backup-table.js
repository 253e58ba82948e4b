// A list of backups with their actions.
import { ConfirmByName } from "../../components/dialog.js";
import { button } from "../../components/form.js";
import { empty } from "../../components/status.js";
import { DataTable } from "../../components/table.js";
import { toast } from "../../components/toast.js";
import { dynamodb } from "../../lib/api.js";
import { bytes, dateTime } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { Restore } from "./dialogs.js";
import { backupArn } from "./model.js";
import { condition, lastVerified, remark, tableLink, time } from "./parts.js";

/** @typedef {import("./model.js").Backup} Backup */
/** @typedef {import("../../components/dialog-slot.js").DialogSlot} DialogSlot */

/** @param {DialogSlot} dialogs @param {Backup} backup */
function actions(dialogs, backup) {
  const { name, table, createdMs } = backup;
  const onsubmit = async () => {
    await dynamodb("DeleteBackup", { BackupArn: backupArn(backup) });
    toast(`Deleted the backup ${name}.`);
  };
  const restore = dialogs.opener(Restore, { table, atMs: createdMs, backup });
  const remove = dialogs.opener(
    ConfirmByName,
    { title: "Delete a backup", name: table, submitLabel: "Delete", onsubmit },
    m("p", "This permanently deletes the backup ", m("strong", literal(name)), ` of ${dateTime(createdMs)}.`),
  );
  return m(".backups-actions", [
    button({ small: true, label: `Restore ${name}`, disabled: backup.creating, onclick: restore }, "Restore"),
    !backup.system && button({ small: true, label: `Delete ${name}`, onclick: remove }, "Delete"),
  ]);
}

/** @param {{dialogs: DialogSlot, rows: Backup[], showsTable?: boolean}} options */
export function backupTable({ dialogs, rows, showsTable }) {
  /** @type {import("../../components/table.js").Column<Backup>[]} */
  const columns = [
    {
      title: "Backup",
      cell: (row) => [literal(row.name), row.system && remark(`Of a deleted table; expires ${dateTime(row.expiresMs)}`)],
    },
    { title: "Table", cell: (row) => (row.system ? literal(row.table) : tableLink(row.table)) },
    { title: "Status", cell: condition },
    { title: "Created", cell: (row) => time(row.createdMs) },
    { title: "Size", numeric: true, cell: (row) => bytes(row.bytes || null) }, // 0 if the table was not yet counted
    { title: "Last verified", cell: lastVerified },
    { title: "", cell: (row) => actions(dialogs, row) },
  ];
  return m(DataTable, {
    label: "Backups",
    rows,
    columns: columns.filter(({ title }) => showsTable || title !== "Table"),
    pageSize: 10,
    empty: empty({ title: "No backups" }, "A backup keeps a table's current state, even after the table is deleted."),
  });
}
