// A table's backups tab. Creating and restoring need only DynamoDB permissions.
import { dialogSlot } from "../../components/dialog-slot.js";
import { button } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { plural } from "../../lib/format.js";
import { resource } from "../../lib/resource.js";
import { backupTable } from "./backup-table.js";
import { CreateBackup } from "./dialogs.js";
import { jobsCard } from "./jobs.js";
import { BUSY_REFRESH_MS, describeRecovery, IDLE_REFRESH_MS, listBackups, pagedView } from "./model.js";
import { condition, damageNotice, lastVerified } from "./parts.js";
import { recoveryButtons, TimePicker } from "./recovery.js";

/** @type {Component<{name: string}>} */
const BackupsTab = ({ attrs: { name } }) => {
  /** @type {Resource<import("./model.js").Backup[]>} */
  const backups = resource(() => listBackups(name), {
    everyMs: () => (backups.data?.some((backup) => backup.creating) ? BUSY_REFRESH_MS : IDLE_REFRESH_MS),
  });
  const recovery = resource(() => describeRecovery(name), { everyMs: BUSY_REFRESH_MS });
  const windows = pagedView("table_recovery_window", () => ({ table: name }));
  const jobs = pagedView("table_jobs", () => ({ table: name }));
  const all = [backups, recovery, windows, jobs];
  const dialogs = dialogSlot(() => all.forEach((each) => each.refresh()));

  function recoveryCard() {
    const days = recovery.data?.period?.days;
    const check = windows.data?.rows[0];
    return card(
      {
        title: "Point-in-time recovery",
        subtitle: days && [`Keeps up to ${plural(days, "day")}.`, check && [" Last verified: ", lastVerified(check)]],
        actions: recovery.data && recoveryButtons(dialogs, name, recovery.data.period),
      },
      check?.damage && condition(check),
      loaded(recovery, ({ period }) =>
        period
          ? m(TimePicker, { name, period, backups: backups.data ?? [], dialogs })
          : m("p.muted", "Recovery is off. Turn it on to be able to restore this table to any second from then on."),
      ),
    );
  }

  return {
    onremove: () => all.forEach((each) => each.stop()),
    view: () =>
      m(".stack", [
        damageNotice((backups.data ?? []).filter((backup) => backup.damage).length + (windows.data?.urgent ?? 0)),
        recoveryCard(),
        card(
          {
            title: "Backups",
            actions: button({ kind: "primary", onclick: dialogs.opener(CreateBackup, { table: name }) }, "Create backup"),
            flush: true,
          },
          loaded(backups, (rows) => backupTable({ dialogs, rows })),
        ),
        jobsCard(dialogs, jobs),
        dialogs.view(),
      ]),
  };
};

export default BackupsTab;
