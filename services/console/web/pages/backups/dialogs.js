// The dialogs that create a backup and restore a table.
import { Dialog } from "../../components/dialog.js";
import { checkbox, textField } from "../../components/form.js";
import { toast } from "../../components/toast.js";
import { dynamodb } from "../../lib/api.js";
import { dateTime } from "../../lib/format.js";
import { literal } from "../../lib/text.js";
import { backupArn, SECOND_MS } from "./model.js";

const NAME = {
  hint: "3 to 255 letters, digits, dots, hyphens and underscores.",
  attrs: { required: true, pattern: "[\\w.\\-]{3,255}" },
};

/** @type {Component<{table?: string, onclose: () => void}>} */
export const CreateBackup = ({ attrs: { table, onclose } }) => {
  let TableName = table ?? "";
  let BackupName = `backup-${new Date().toISOString().replace(/[-:]|\.\d+/g, "")}`;
  const onsubmit = async () => {
    await dynamodb("CreateBackup", { TableName, BackupName });
    toast(`Started the backup ${BackupName}.`);
  };
  return {
    view: () =>
      m(Dialog, { title: "Create a backup", submitLabel: "Create", onsubmit, onclose }, [
        m("p.muted", "A backup is ready within seconds, uses none of the table's capacity, and is kept until you delete it."),
        !table && textField({ label: "Table", attrs: NAME.attrs, value: TableName, onchange: (value) => (TableName = value.trim()) }),
        textField({ ...NAME, label: "Backup name", value: BackupName, onchange: (value) => (BackupName = value.trim()) }),
      ]),
  };
};

/**
 * Restores `backup`, or without one, the table at the time `atMs`.
 * @type {Component<{table: string, atMs: number, backup?: import("./model.js").Backup, onclose: () => void}>}
 */
export const Restore = ({ attrs: { table, atMs, backup, onclose } }) => {
  let target = `${table}-restored`;
  let withIndexes = true;
  const onsubmit = async () => {
    const request = {
      TargetTableName: target,
      ...(!withIndexes && { GlobalSecondaryIndexOverride: [], LocalSecondaryIndexOverride: [], VectorIndexOverride: [] }),
    };
    if (backup) await dynamodb("RestoreTableFromBackup", { ...request, BackupArn: backupArn(backup) });
    else await dynamodb("RestoreTableToPointInTime", { ...request, SourceTableName: table, RestoreDateTime: atMs / SECOND_MS });
    toast(`Restoring into ${target}. Its progress is listed under Jobs.`);
  };
  const title = backup ? "Restore a backup" : "Restore to a point in time";
  return {
    view: () =>
      m(Dialog, { title, submitLabel: "Restore", onsubmit, onclose }, [
        m("p", [
          ["This creates a new table with the items of ", m("strong", literal(table))],
          [" as of ", m("strong", dateTime(atMs)), ` (${new Date(atMs).toISOString()}).`],
        ]),
        textField({ ...NAME, label: "New table name", value: target, onchange: (value) => (target = value.trim()) }),
        checkbox({ label: "Restore the indexes", value: withIndexes, onchange: (value) => (withIndexes = value) }),
        m("p.muted.small", "The stream, TTL, tags, the resource policy, point-in-time recovery and deletion protection are not restored."),
      ]),
  };
};
