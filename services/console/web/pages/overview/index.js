// The Overview page: the cluster's health and its recent traffic.
import { page } from "../../components/layout.js";
import { loaded } from "../../components/status.js";
import { RecentEvents } from "../events/list.js";
import { requestCharts } from "../traffic/charts.js";
import { trafficHistory } from "../traffic/history.js";
import { findingsCard, verdict } from "./findings.js";
import { isServed, watchHealth } from "./health.js";
import { loadCard, scalingAdvice } from "./load.js";
import { servicesCard } from "./services.js";
import { detailsCard, headline } from "./summary.js";

/** @type {Component} */
const Overview = () => {
  const health = watchHealth();
  const traffic = trafficHistory(() => ({}));
  /** @param {import("../traffic/history.js").Traffic} data @param {boolean} isStale */
  const charts = (data, isStale) =>
    requestCharts(data, { isUncertain: isStale || Boolean(health.error) || (health.data && !isServed(health.data)), ceiling: health.data?.availability });
  return {
    onremove() {
      health.stop();
      traffic.stop();
    },
    view: () =>
      page(
        { title: "Overview", subtitle: "The health and traffic of the whole cluster." },
        // An old verdict would mislead while the health cannot be loaded.
        loaded(health, (h) => [
          !health.error && [verdict(h), scalingAdvice(h)],
          findingsCard(h),
          headline(h, !health.error),
          servicesCard(h.daemons),
          m(".grid", loadCard(h), m(RecentEvents)),
        ]),
        // The charts wait for the health, which would otherwise appear later and push them down.
        (health.data || health.error) && traffic.section({ title: "Traffic", subtitle: "Reads and writes of items in all tables." }, charts),
        health.data && detailsCard(health.data),
      ),
  };
};

export default Overview;
