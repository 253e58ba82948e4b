// The entry point. It shows the sign-in form or the frame with the current page.
import { loaded } from "../components/status.js";
import { resumeSession, session } from "../lib/api.js";
import { resource } from "../lib/resource.js";
import { Frame } from "./frame.js";
import { SignIn, SignInAgain } from "./sign_in.js";

const resumed = resource(() => resumeSession().then(() => true));

m.mount(document.body, {
  view() {
    const { identity, expired } = session;
    if (!identity) return m("main.sign-in", loaded(resumed, () => m(SignIn)));
    // The key keeps one user's page from passing to another.
    return m("div", [m(Frame, { key: identity.arn, ...identity })], expired && m(SignInAgain));
  },
});
