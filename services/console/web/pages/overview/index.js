// The Overview page: the cluster's health and its recent traffic.
import { page } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { requestCharts } from "../traffic/charts.js";
import { trafficHistory } from "../traffic/history.js";
import { findingsCard, verdict } from "./findings.js";
import { watchHealth } from "./health.js";
import { servicesCard } from "./services.js";
import { detailsCard, headline } from "./summary.js";

/** @type {Component} */
const Overview = () => {
  const health = watchHealth();
  const traffic = trafficHistory(() => ({}));
  return {
    onremove() {
      health.stop();
      traffic.stop();
    },
    view: () =>
      page(
        { title: "Overview", subtitle: "The health and traffic of the whole cluster." },
        // An old verdict would mislead while the health cannot be loaded.
        loaded(health, (h) => [!health.error && verdict(h), findingsCard(h), headline(h), servicesCard(h.daemons)]),
        // The charts wait for the health, which would otherwise appear later and push them down.
        (health.data || health.error) && traffic.section({ title: "Traffic", subtitle: "Reads and writes of items in all tables." }, requestCharts),
        health.data && detailsCard(health.data),
      ),
  };
};

export default Overview;
