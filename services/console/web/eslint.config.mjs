import js from "@eslint/js";

const AS_TEXT = "Users' text must stay text; build elements with m().";

/** A directory may not import from the directories above it. */
const layer = (directory, above) => ({
  files: [`${directory}/**`],
  rules: { "no-restricted-imports": ["error", { patterns: above.map((name) => `**/${name}/**`) }] },
});

export default [
  js.configs.recommended,
  {
    rules: {
      "eqeqeq": ["error", "always", { null: "ignore" }],
      "max-len": ["error", 160],
      "max-lines": ["error", 500],
      "max-lines-per-function": ["error", { max: 70, skipBlankLines: true, skipComments: true }],
      "no-eval": "error",
      "no-undef": "off", // the type checker reports these, and knows the browser's globals
      "no-var": "error",
      "prefer-const": "error",
      "no-restricted-properties": ["error", { object: "m", property: "trust", message: AS_TEXT }],
      "no-restricted-syntax": [
        "error",
        { selector: "Identifier[name=/^(innerHTML|outerHTML|insertAdjacentHTML|srcdoc)$/]", message: AS_TEXT },
        { selector: "CallExpression[callee.name='m'] > * > Property[key.name='style'][value.type=/Literal$/]", message: "Use a class or a style object." },
      ],
    },
  },
  layer("lib", ["components", "pages", "shell"]),
  layer("components", ["pages", "shell"]),
  layer("pages", ["shell"]),
];
