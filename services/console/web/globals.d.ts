// The libraries that index.html and lib/library.js load as classic scripts, and the types that most modules use.
declare const m: import("mithril").Static;
declare const Chart: typeof import("chart.js").Chart;
declare const marked: { lexer(markdown: string): import("./pages/docs/markdown.js").Token[] };

type Children = import("mithril").Children;
/** A closure component: a function that holds the state and returns the view and the lifecycle methods. */
type Component<Attrs = {}> = import("mithril").FactoryComponent<Attrs>;
type Resource<T> = import("./lib/resource.js").Resource<T>;
type Tone = "ok" | "warn" | "bad" | "info" | "neutral";
