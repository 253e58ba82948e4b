// The form for a Scan or Query.
import { button, checkbox, form, segmented, selectField, textField } from "../../components/form.js";
import { visible } from "../../lib/text.js";
import { newCondition, operandCount, OPERATORS } from "./request.js";
import { TYPE_NAMES, typeOptions } from "./values.js";

/** @typedef {import("./request.js").Condition} Condition */

const SORT_OPERATORS = ["=", "<", "≤", ">", "≥", "between"];
const FILTER_TYPES = typeOptions(["S", "N", "B", "BOOL"]);

/** @param {Condition} condition @param {string} label @param {Record<string, unknown>} [attrs] */
const operandFields = ({ operator, texts }, label, attrs) =>
  texts.slice(0, operandCount(operator)).map((value, i) => textField({ label: i ? "And" : label, value, onchange: (text) => (texts[i] = text), attrs }));

/** @param {Condition} condition @param {string} label @param {string[]} options */
const operatorField = (condition, label, options) =>
  selectField({ label, options, value: condition.operator, onchange: (operator) => (condition.operator = operator) });

/** @param {Condition} key */
function keyFields(key) {
  const name = visible(key.name);
  if (key.role === "HASH") return operandFields(key, `${name} (partition key)`, { required: true, placeholder: TYPE_NAMES[key.type] });
  return [
    operatorField(key, `Condition on ${name}`, key.type === "N" ? SORT_OPERATORS : [...SORT_OPERATORS, "begins with"]),
    operandFields(key, `${name} (sort key)`, { required: false, placeholder: `${TYPE_NAMES[key.type]}, optional` }),
  ];
}

/** @param {Condition} filter @param {number} i @param {Condition[]} filters */
const filterRow = (filter, i, filters) =>
  m(".item-conditions", { role: "group", "aria-label": `Filter ${i + 1}` },
    textField({ label: "Attribute", value: filter.name, onchange: (name) => (filter.name = name), attrs: { required: true } }),
    operatorField(filter, "Condition", Object.keys(OPERATORS)),
    operandCount(filter.operator) > 0 && selectField({ label: "Type", options: FILTER_TYPES, value: filter.type, onchange: (type) => (filter.type = type) }),
    operandFields(filter, "Value"),
    button({ kind: "quiet", onclick: () => filters.splice(i, 1) }, "Remove"));

/** @param {import("./request.js").Search} search @param {import("./schema.js").Source[]} sources @param {() => unknown} onsubmit */
export function searchForm(search, sources, onsubmit) {
  const isQuery = search.operation === "Query";
  return form(onsubmit,
    m(".row",
      segmented({ label: "Operation", options: ["Scan", "Query"], value: search.operation, onchange: (operation) => (search.operation = operation) }),
      sources.length > 1 && selectField({
        label: "Table or index",
        hideLabel: true,
        options: sources.map(({ index }, value) => ({ value, label: index ? `Index ${index}` : "Table" })),
        value: sources.indexOf(search.source),
        onchange: (i) => Object.assign(search, { source: sources[i], keys: sources[i].keys.map(newCondition) }),
      }),
      isQuery && checkbox({ label: "Descending", value: search.descending, onchange: (descending) => (search.descending = descending) })),
    isQuery && m(".item-conditions", search.keys.map(keyFields)),
    search.filters.map(filterRow),
    m(".row",
      button({ type: "submit", kind: "primary" }, "Run"),
      button({ onclick: () => search.filters.push(newCondition({ name: "", type: "S" })) }, "Add filter")));
}
