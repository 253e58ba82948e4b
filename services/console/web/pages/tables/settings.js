// A table's Settings tab.
import { dialogSlot } from "../../components/dialog-slot.js";
import { ConfirmByName, Dialog } from "../../components/dialog.js";
import { button, selectField, textField } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { loaded, loading, statusBadge } from "../../components/status.js";
import { toast } from "../../components/toast.js";
import { dynamodb } from "../../lib/api.js";
import { resource } from "../../lib/resource.js";
import { href, navigate } from "../../lib/router.js";
import { literal } from "../../lib/text.js";
import { CapacityDialog, capacityText } from "./capacity.js";
import { bind, draftDialog } from "./draft.js";
import { CHANGING_REFRESH_MS, updateTable } from "./model.js";
import { Replicas } from "./replicas.js";
import { Tags } from "./tags.js";

/** @typedef {import("./model.js").Table} Table */
/** @typedef {import("../../components/dialog-slot.js").DialogSlot} DialogSlot */

const STREAM_VIEWS = [
  { value: "NEW_AND_OLD_IMAGES", label: "The item before and after the change" },
  { value: "NEW_IMAGE", label: "The item after the change" },
  { value: "OLD_IMAGE", label: "The item before the change" },
  { value: "KEYS_ONLY", label: "Only the key" },
];

/** @param {string} title @param {string} purpose @param {Children} state @param {Children} control */
const setting = (title, purpose, state, control) =>
  m("section.tables-setting", { "aria-label": title }, m("div", m("h2", title), m(".muted.small", purpose)), m(".row", state), m("div", control));

/** @param {boolean | undefined} enabled */
const switchBadge = (enabled) => statusBadge(enabled ? "ENABLED" : "DISABLED");

/** @param {string} TableName @param {boolean} Enabled @param {string | undefined} AttributeName */
const updateTtl = (TableName, Enabled, AttributeName) => dynamodb("UpdateTimeToLive", { TableName, TimeToLiveSpecification: { Enabled, AttributeName } });

/** The wrong attribute would delete items, so this asks for the table's name. @type {Component<{name: string, onclose: () => void}>} */
const EnableTtlDialog = () => {
  const draft = { attribute: "" };
  return {
    view: ({ attrs: { name, onclose } }) =>
      m(ConfirmByName, { title: "Enable time to live", submitLabel: "Enable", name, onclose, onsubmit: () => updateTtl(name, true, draft.attribute) },
        m(".stack",
          m("p", "Items whose time has already passed will be deleted. You cannot change this setting again for an hour."),
          textField({ label: "Expiry attribute", hint: "A number of seconds since 1970", attrs: { required: true }, ...bind(draft, "attribute") }))),
  };
};

/** @type {Component<{name: string}>} */
const TimeToLive = ({ attrs: { name } }) => {
  /** @type {Resource<{TimeToLiveStatus: string, AttributeName?: string}>} */
  const ttl = resource(async () => (await dynamodb("DescribeTimeToLive", { TableName: name })).TimeToLiveDescription,
    { everyMs: () => (ttl.data?.TimeToLiveStatus.endsWith("ING") ? CHANGING_REFRESH_MS : 0) });
  const dialogs = dialogSlot(ttl.refresh);
  const disable = () => dialogs.opener(Dialog,
    { title: "Disable time to live", submitLabel: "Disable", onsubmit: () => updateTtl(name, false, ttl.data?.AttributeName) },
    m("p", "Items will no longer expire. You cannot change this setting again for an hour."));

  return {
    onremove: ttl.stop,
    view() {
      const enabled = ttl.data?.TimeToLiveStatus.startsWith("ENABL");
      const onclick = enabled ? disable() : dialogs.opener(EnableTtlDialog, { name });
      return setting("Time to live", "Deletes items after their expiry time.",
        loaded(ttl, ({ TimeToLiveStatus, AttributeName }) => [statusBadge(TimeToLiveStatus), AttributeName && m("span.mono", literal(AttributeName))]),
        [button({ disabled: !ttl.data, onclick }, enabled ? "Disable TTL" : "Enable TTL"), dialogs.view()]);
    },
  };
};

const EnableStreamDialog = draftDialog((/** @type {{table: Table}} */ { table }) => {
  const draft = { StreamEnabled: true, StreamViewType: STREAM_VIEWS[0].value };
  return {
    title: "Enable stream",
    submitLabel: "Enable",
    fields: () => selectField({ label: "Each record contains", options: STREAM_VIEWS, ...bind(draft, "StreamViewType") }),
    onsubmit: () => updateTable(table, { StreamSpecification: draft }),
  };
});

/** @param {Table} table @param {DialogSlot} dialogs */
function streamSetting(table, dialogs) {
  const { StreamEnabled: enabled, StreamViewType: type } = table.StreamSpecification ?? {};
  const onsubmit = () => updateTable(table, { StreamSpecification: { StreamEnabled: false } });
  const onclick = enabled
    ? dialogs.opener(ConfirmByName, { title: "Disable stream", submitLabel: "Disable", name: table.TableName, onsubmit },
      "Consumers and triggers will miss all later changes. Enabling the stream again starts a new one.")
    : dialogs.opener(EnableStreamDialog, { table });
  return setting("Stream", "Records every change to an item.",
    [switchBadge(enabled), enabled && STREAM_VIEWS.find(({ value }) => value === type)?.label],
    button({ onclick }, enabled ? "Disable stream" : "Enable stream"));
}

/** @param {Table} table @param {DialogSlot} dialogs */
function protectionSetting(table, dialogs) {
  const enabled = table.DeletionProtectionEnabled;
  const verb = enabled ? "Disable" : "Enable";
  const onsubmit = () => updateTable(table, { DeletionProtectionEnabled: !enabled });
  const onclick = dialogs.opener(Dialog, { title: `${verb} deletion protection`, submitLabel: verb, onsubmit },
    m("p", enabled ? "Users with the permission will be able to delete this table." : "The table cannot be deleted until the protection is disabled."));
  return setting("Deletion protection", "Rejects requests to delete the table.", switchBadge(enabled), button({ onclick }, `${verb} protection`));
}

/** @param {Table} table @param {DialogSlot} dialogs */
function deletionCard({ TableName: name, DeletionProtectionEnabled: disabled }, dialogs) {
  async function onsubmit() {
    await dynamodb("DeleteTable", { TableName: name });
    toast(`Deleting ${name}`);
    navigate(href(["tables"]));
  }
  const consequence = "This deletes the table with all its items and indexes in this region. Its backups are kept.";
  const onclick = dialogs.opener(ConfirmByName, { title: "Delete table", name, onsubmit }, consequence);
  return card({ title: "Delete this table", actions: button({ kind: "danger", disabled, onclick }, "Delete table") },
    m("p.muted", disabled ? "Disable deletion protection first." : consequence));
}

/** @type {Component<import("./model.js").TabAttrs>} */
const Settings = ({ attrs: { name, refresh } }) => {
  const dialogs = dialogSlot(refresh);
  return {
    view({ attrs: { table } }) {
      if (table.TableStatus === "CREATING") return loading("The settings are available once the table has been created.");
      return m(".stack",
        card({ flush: true },
          setting("Capacity", "Requests beyond it are throttled.", capacityText(table),
            button({ onclick: dialogs.opener(CapacityDialog, { table }) }, "Edit capacity")),
          m(TimeToLive, { name }),
          streamSetting(table, dialogs),
          protectionSetting(table, dialogs)),
        m(Tags, { arn: table.TableArn }),
        m(Replicas, { name, table, refresh }),
        deletionCard(table, dialogs),
        dialogs.view());
    },
  };
};

export default Settings;
