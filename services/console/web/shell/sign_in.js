// The sign-in form. It leaves the location unchanged, so a link to a page opens that page afterwards.
import { button, form, textField } from "../components/form.js";
import { card } from "../components/layout.js";
import { errorNotice, notice } from "../components/status.js";
import { ApiError, session, signIn } from "../lib/api.js";
import { action } from "../lib/resource.js";
import { literal } from "../lib/text.js";

/** The API describes a mistyped key in terms of signatures and security tokens. @param {Error | null} error */
function reworded(error) {
  const mistyped = error instanceof ApiError && (error.type === "UnrecognizedClientException" || error.message.includes("does not match"));
  return mistyped ? new Error("Check the access key ID and the secret, and that the key is active. A temporary key also needs its token.") : error;
}

const endedNotice = () =>
  notice({}, "Your session has ended. ",
    session.identity ? ["To keep your unsaved changes, sign in again as ", literal(session.identity.arn), "."] : "Sign in again to continue.");

/** @type {Component} */
export const SignIn = () => {
  const credentials = { accessKeyId: "", secretAccessKey: "", sessionToken: "" };
  // Pasted keys often have spaces around them.
  const submit = action(() => signIn({
    accessKeyId: credentials.accessKeyId.trim(),
    secretAccessKey: credentials.secretAccessKey.trim(),
    sessionToken: credentials.sessionToken.trim() || undefined,
  }));

  /** @param {keyof typeof credentials} name @param {string} label @param {Record<string, unknown>} attrs */
  const field = (name, label, attrs) => textField({ label, attrs, value: credentials[name], onchange: (value) => (credentials[name] = value) });

  return {
    oncreate({ dom }) {
      if (!session.identity) document.title = "Sign in · Tercet";
      dom.querySelector("input")?.focus();
    },
    view: () =>
      m(".stack",
        m("header", m("img", { src: "/logo.svg", alt: "", width: 44, height: 44 }), m("h1", "Sign in to Tercet"),
          m("p.muted", "Your policies decide what you can see and change.")),
        card({}, form(submit.run,
          session.expired && endedNotice(),
          field("accessKeyId", "Access key ID", { required: true, autocomplete: "username" }),
          field("secretAccessKey", "Secret access key", { required: true, type: "password", autocomplete: "current-password" }),
          m("details", m("summary", "Temporary credentials"), field("sessionToken", "Session token", { type: "password" })),
          errorNotice(reworded(submit.error), { title: "Sign-in failed" }),
          button({ type: "submit", kind: "primary", busy: submit.busy }, "Sign in"))),
        m("footer.muted.small", "For a local cluster, ", m("code", "tercet local up"), " prints the key.")),
  };
};

/** Covers a page that has unsaved work. Only a modal dialog can cover the page's own dialogs. @type {Component} */
export const SignInAgain = () => {
  const focused = document.activeElement;
  const show = (/** @type {unknown} */ dialog) => /** @type {HTMLDialogElement} */ (dialog).showModal();
  const onclose = (/** @type {Event} */ { target }) => show(target); // for browsers without `closedby`
  return {
    oncreate: ({ dom }) => show(dom),
    onremove: () => queueMicrotask(() => focused instanceof HTMLElement && focused.focus()),
    view: () => m("dialog.sign-in", { "aria-label": "Sign in", closedby: "none", onclose }, m(SignIn)),
  };
};
