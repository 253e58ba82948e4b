// The Nodes page: stores with their replicas and disks, healing, drains and upgrades.
import { textField } from "../../components/form.js";
import { page, stat } from "../../components/layout.js";
import { errorNotice, loaded } from "../../components/status.js";
import { count } from "../../lib/format.js";
import { findingsCard, verdict } from "../overview/findings.js";
import { watchHealth } from "../overview/health.js";
import { BusiestTables } from "./busiest.js";
import { drainsCard, healingCard, upgradeCard } from "./changes.js";
import { watchInventory } from "./inventory.js";
import { daemonsCard, storesCard } from "./stores.js";

/** @param {import("./inventory.js").Inventory} inventory */
function headline({ stores, groups }) {
  const responding = stores.filter(({ report }) => report).length;
  const short = groups.healing + groups.waiting;
  const partitions = (/** @type {number} */ n) => (responding > 0 ? count(n) : "Unknown");
  return m(".stats", [
    stat({
      label: "Stores responding",
      value: `${count(responding)} of ${count(stores.length)}`,
      tone: responding < stores.length ? "bad" : undefined,
    }),
    stat({ label: "Fully replicated partitions", value: partitions(groups.healthy + groups.moving) }),
    stat({ label: "Under-replicated", value: partitions(short), tone: short > 0 ? "warn" : undefined }),
    stat({ label: "Without a leader", value: partitions(groups.leaderless), tone: groups.leaderless > 0 ? "bad" : undefined }),
  ]);
}

/** @type {Component} */
const Nodes = () => {
  const health = watchHealth();
  const inventory = watchInventory();
  let lastDown = "";
  let filter = "";
  const filterField = () =>
    textField({
      label: "Filter nodes",
      hideLabel: true,
      value: filter,
      onchange: (value) => (filter = value),
      attrs: { type: "search", placeholder: "Filter nodes" },
    });
  return {
    // The health is polled more often, so it shows first when a daemon stops or starts to respond.
    onupdate() {
      const down = (health.data?.daemons ?? []).flatMap((d) => (d.state === "down" ? d.address : [])).join();
      if (down !== lastDown) inventory.refresh();
      lastDown = down;
    },
    onremove() {
      health.stop();
      inventory.stop();
    },
    view() {
      const daemons = health.data?.daemons ?? [];
      return page(
        { title: "Nodes", subtitle: "Stores, their replicas and disks, and all daemons.", actions: filterField() },
        health.error && !inventory.error && errorNotice(health.error),
        health.data && health.data.problems > 0 && [!health.error && verdict(health.data), findingsCard(health.data)],
        loaded(inventory, (data) => [
          headline(data),
          storesCard(data.stores, daemons, filter),
          m(BusiestTables),
          healingCard(data),
          m(".grid", drainsCard(data), health.data && upgradeCard(data, daemons)),
        ]),
        health.data && daemonsCard(daemons, filter),
      );
    },
  };
};

export default Nodes;
