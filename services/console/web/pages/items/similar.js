// The dialog that searches a vector index with an item's own vector.
import { Dialog } from "../../components/dialog.js";
import { selectField } from "../../components/form.js";
import { empty, loaded } from "../../components/status.js";
import { dynamodb } from "../../lib/api.js";
import { resource } from "../../lib/resource.js";
import { excerpt, itemGrid } from "./grid.js";
import { hasSameKey, keyOf } from "./schema.js";
import { attribute, valueText } from "./values.js";

const COUNTS = [10, 25, 50];
/** @type {Record<string, string>} */
const SCORES = {
  COSINE: "The score is the cosine distance, so lower is more similar.",
  EUCLIDEAN: "The score is the Euclidean distance, so lower is more similar.",
  DOT_PRODUCT: "The score is the dot product, so higher is more similar.",
};

/** @typedef {import("./values.js").Item} Item */
/** @typedef {import("./schema.js").Schema} Schema */
/** @typedef {import("./schema.js").VectorSource} VectorSource */

/** Say why the item cannot start a search, or return null. @param {VectorSource} source @param {Item} item */
function obstacle({ vector, dimensions, hash }, item) {
  if (attribute(item, vector)?.L?.length !== dimensions) return ["It needs a list of ", dimensions, " numbers in ", m("code", excerpt(vector)), "."];
  return hash && !attribute(item, hash) ? ["It needs the attribute ", m("code", excerpt(hash)), "."] : null;
}

/**
 * Return the nearest other items, in order, with their scores.
 * @param {Schema} schema @param {Item} item @param {{source: VectorSource, count: number}} choice
 */
async function search(schema, item, { source: { index, vector, hash }, count }) {
  /** @type {{SearchResults: {Item: Item, Score: number}[]}} */
  const { SearchResults } = await dynamodb("SearchVectors", {
    TableName: schema.name,
    IndexName: index,
    SearchVector: item[vector].L,
    TopK: count + 1,
    ...(hash && { SearchConditionExpression: "#h = :h", ExpressionAttributeNames: { "#h": hash }, ExpressionAttributeValues: { ":h": item[hash] } }),
  });
  const others = SearchResults.filter((hit) => !hasSameKey(schema, item, hit.Item));
  return new Map(others.slice(0, count).map((hit) => [hit.Item, hit.Score]));
}

/** Needs a table with a vector index. @type {Component<{schema: Schema, item: Item, onopen: (item: Item) => unknown, onclose: () => unknown}>} */
export const SimilarItems = ({ attrs: { schema, item, onopen, onclose } }) => {
  const { vectors } = schema;
  const options = vectors.map(({ index }) => index);
  const choice = { source: vectors.find((source) => !obstacle(source, item)) ?? vectors[0], count: COUNTS[0] };
  const hits = resource(async () => (obstacle(choice.source, item) ? new Map() : search(schema, item, choice)));

  /** @param {Partial<typeof choice>} change */
  function choose(change) {
    Object.assign(choice, change);
    hits.reset();
  }

  /** @param {Map<Item, number>} scores */
  function results(scores) {
    const { hash, distance } = choice.source;
    const score = { title: "Score", numeric: true, cell: (/** @type {Item} */ row) => m(".mono", scores.get(row)?.toPrecision(4)) };
    return [
      scores.size ? itemGrid([...scores.keys()], schema.keys, onopen, [score]) : empty({ title: "No other items found" }),
      m("p.muted.small", SCORES[distance],
        hash && [" The search covers the items whose ", m("code", excerpt(hash)), " is ", m("code", excerpt(valueText(item[hash]))), "."]),
    ];
  }

  return {
    onremove: hits.stop,
    view() {
      const { source, count } = choice;
      const reason = obstacle(source, item);
      return m(Dialog, { title: "Similar items", wide: true, onclose },
        m("p", "The items nearest to ", m("code", excerpt(valueText({ M: keyOf(schema, item) })))),
        m(".fields",
          selectField({ label: "Vector index", options, value: source.index, onchange: (name) => choose({ source: vectors[options.indexOf(name)] }) }),
          selectField({ label: "Results", options: COUNTS, value: count, onchange: (value) => choose({ count: value }) })),
        reason ? empty({ title: "This item is not in the index" }, reason) : loaded(hits, results));
    },
  };
};
