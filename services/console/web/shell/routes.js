// The pages and the navigation. A page's modules are loaded on its first visit.

/** @typedef {{pattern: string, title: string, load: () => Promise<{default: any}>, defaults?: Record<string, string>}} Route */

/** @type {Route[]} */
export const ROUTES = [
  { pattern: "/", title: "Overview", load: () => import("../pages/overview/index.js") },
  { pattern: "/tables", title: "Tables", load: () => import("../pages/tables/index.js") },
  { pattern: "/tables/:name", title: "Tables", load: () => import("../pages/tables/table.js"), defaults: { tab: "overview" } },
  { pattern: "/tables/:name/:tab", title: "Tables", load: () => import("../pages/tables/table.js") },
  { pattern: "/partiql", title: "PartiQL", load: () => import("../pages/partiql/index.js") },
  { pattern: "/backups", title: "Backups", load: () => import("../pages/backups/index.js") },
  { pattern: "/nodes", title: "Nodes", load: () => import("../pages/nodes/index.js") },
  { pattern: "/events", title: "Events", load: () => import("../pages/events/index.js") },
  { pattern: "/requests", title: "Requests", load: () => import("../pages/requests/index.js") },
  { pattern: "/requests/:id", title: "Requests", load: () => import("../pages/requests/request.js") },
  { pattern: "/access", title: "Access", load: () => import("../pages/access/index.js") },
  { pattern: "/access/:tab", title: "Access", load: () => import("../pages/access/index.js") },
  { pattern: "/access/:tab/:id", title: "Access", load: () => import("../pages/access/index.js") },
  { pattern: "/docs/:area/:name", title: "Manual", load: () => import("../pages/docs/index.js") },
];

/** An entry is current on the routes that have its title. An icon is an SVG path on a 16 by 16 grid. */
export const NAVIGATION = [
  { title: "Overview", href: "#/", icon: "M1.5 8h3l2-5 3 10 2-5h3" },
  { title: "Tables", href: "#/tables", icon: "M2 3h12v10H2zM2 6.5h12M6 6.5V13" },
  { title: "PartiQL", href: "#/partiql", icon: "M2.5 4l4 4-4 4M8.5 12h5" },
  { title: "Backups", href: "#/backups", icon: "M2 3h12v3H2zM3 6v7h10V6M6.5 9h3" },
  { title: "Nodes", href: "#/nodes", icon: "M2 2h12v5H2zM2 9h12v5H2zM4.5 4.5H5M4.5 11.5H5" },
  { title: "Events", href: "#/events", icon: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 5v3l2 1.5" },
  { title: "Requests", href: "#/requests", icon: "M2 4h7M5 8h6M8 12h6" },
  { title: "Access", href: "#/access", icon: "M3 7h10v7H3zM5 7V5a3 3 0 0 1 6 0v2M8 10v1" },
];
